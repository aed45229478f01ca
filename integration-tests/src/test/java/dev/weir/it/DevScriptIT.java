// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// `./weir-dev`, with which one looks at a change.
@Tag("long")
class DevScriptIT {

    private static final Path SOURCES = Path.of("..").toAbsolutePath().normalize();

    @TempDir Path directory;

    @Test
    void compilesAndRunsChangedSourceFiles() throws IOException {
        // Given the sources of the build, older than it, in a tree of their own
        Files.createDirectories(directory.resolve("broker-node/target"));
        copy("broker-node/target/weir.jar", "broker-node/target");
        copy("broker-node/target/lib", "broker-node/target");
        copy("weir-dev", "");
        copy(".mvn", "");
        copy("broker-node/src", "broker-node");
        assertThat(run()).contains("--help").doesNotContain("compiling");

        // When
        var changed = directory.resolve("broker-node/src/main/java/dev/weir/cli/ProtoCommand.java");
        var text = Files.readString(changed);
        Files.writeString(changed, text.replace("Made if it is not there.", "Seen at once."));

        // Then
        assertThat(run()).containsPattern("compiling [23] files").contains("Seen at once.");
        assertThat(run()).doesNotContain("compiling").contains("Seen at once.");
    }

    private String run() {
        return ShellCommand.run(directory.resolve("weir-dev").toString(), "proto", "--help");
    }

    private void copy(String from, String into) {
        ShellCommand.run(
                "cp", "-a", SOURCES.resolve(from).toString(), directory.resolve(into).toString());
    }
}
