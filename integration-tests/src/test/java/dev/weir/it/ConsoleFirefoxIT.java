// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.junit.jupiter.api.Tag;

/// Runs the tests of [ConsoleDialogsIT] in Firefox.
@Tag("console-dialogs")
class ConsoleFirefoxIT extends ConsoleDialogsIT {

    @Override
    HeadlessBrowser startBrowser() {
        return HeadlessBrowser.start(HeadlessBrowser.Kind.FIREFOX);
    }
}
