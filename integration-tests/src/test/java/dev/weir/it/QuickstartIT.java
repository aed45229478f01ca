// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests `weir quickstart` with a given file and with its built-in text.
class QuickstartIT {

    @Test
    void verifiesEveryLineAfterKillingLeader(@TempDir Path directory) throws IOException {
        var file = directory.resolve("text");
        Files.write(file, SampleText.ofLines(12_345));

        var result = CliRunner.run("quickstart", file.toString()).assertSucceeded();

        assertThat(result.outText().lines())
                .satisfiesExactly(
                        line -> assertThat(line).isEqualTo("produced 12345"),
                        line -> assertThat(line).isEqualTo("consumed 12345"),
                        line -> assertThat(line).startsWith("verified 12345"),
                        line -> assertThat(line).matches("killed node [123], the leader .*"),
                        line -> assertThat(line).matches("unavailable for [1-9]\\d* ms"));
    }

    @Test
    @Tag("commands")
    void runsWithBuiltInText() {
        CliRunner.run("quickstart").assertSucceeded();
    }
}
