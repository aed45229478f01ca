// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Checks that a generated page under `docs/` is up to date.
public final class GeneratedDocChecker {

    private GeneratedDocChecker() {}

    /// Asserts that the page has the given text. With `-Dweir.docs.write=true`, writes the page
    /// first.
    ///
    /// @param name the page's path relative to `docs/`
    public static void check(String name, String text) throws IOException {
        var page = Path.of("..", "docs", name);
        if (Boolean.getBoolean("weir.docs.write")) {
            Files.writeString(page, text);
        }
        assertThat(Files.exists(page) ? Files.readString(page) : "")
                .as("docs/%s; regenerate it with -Dweir.docs.write=true", name)
                .isEqualTo(text);
    }
}
