// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.UUID;

/// Tests that every example command in the CLI's `--help` output has valid arguments and is printed
/// on one line. The commands are not executed here; [HelpExamplesIT] runs them against a cluster.
class HelpExamplesTest {

    @Test
    @Tag("long")
    void everyExampleHasValidArgumentsAndIsPrintedOnOneLine() {
        var pages = HelpPage.all();

        assertThat(pages).flatMap(HelpPage::examples).hasSizeGreaterThan(200);
        for (var page : pages) {
            for (var example : page.examples()) {
                assertThat(page.text()).contains(example);
                var line = example.replace("UUID", UUID.randomUUID().toString());
                HelpExampleShell.arguments(line).ifPresent(HelpExampleShell::parse);
            }
        }
    }
}
