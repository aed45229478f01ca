// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests that `./weir-dev` compiles changed source files and runs the result without a Maven build.
@Tag("commands")
class DevScriptIT {

    private static final Path SOURCES = Path.of("..").toAbsolutePath().normalize();

    @TempDir Path directory;

    @Test
    void compilesAndRunsChangedSourceFiles() throws IOException {
        // Given a copy of the build output and of its sources, which are older than the output
        Files.createDirectories(directory.resolve("broker-node/target"));
        copy("broker-node/target/weir.jar", "broker-node/target");
        copy("broker-node/target/lib", "broker-node/target");
        copy("weir-dev", "");
        copy(".mvn", "");
        copy("broker-node/src", "broker-node");
        Files.createDirectories(directory.resolve("cli"));
        copy("cli/src", "cli");
        assertThat(run()).contains("--help").doesNotContain("compiling");

        // When
        var changed = directory.resolve("cli/src/main/java/dev/weir/cli/proto/ProtoCommand.java");
        var text = Files.readString(changed);
        Files.writeString(
                changed,
                text.replace("The output directory, created if necessary.", "Edited help text."));

        // Then
        assertThat(run()).containsPattern("compiling [23] files").contains("Edited help text.");
        assertThat(run()).doesNotContain("compiling").contains("Edited help text.");
    }

    private String run() {
        return ShellCommand.run(directory.resolve("weir-dev").toString(), "proto", "--help");
    }

    private void copy(String from, String into) {
        ShellCommand.run(
                "cp", "-a", SOURCES.resolve(from).toString(), directory.resolve(into).toString());
    }
}
