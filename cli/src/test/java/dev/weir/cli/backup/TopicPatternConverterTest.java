// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.cli.migrate.MigrateCommand;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import picocli.CommandLine;

import java.util.List;

/// Tests the validation of topic patterns on the command line.
class TopicPatternConverterTest {
    @ParameterizedTest
    @ValueSource(strings = {"--topic", "--exclude"})
    void rejectsAMalformedPattern(String option) {
        for (var command : List.of(new BackupOptions(), new MigrateCommand())) {
            assertThatThrownBy(
                            () ->
                                    new CommandLine(command)
                                            .parseArgs(option, "ok-*", option, "tmp-["))
                    .hasMessageContaining("'tmp-[' is not a valid pattern");
        }
    }
}
