// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.util.stream.Collectors.joining;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests the release artifacts that `./mvnw package` writes to `packaging/target/dist`.
class DistributionIT {

    private static final Path DIST = Path.of("../packaging/target/dist").toAbsolutePath();

    @TempDir Path directory;

    @Test
    void containsBinaryClientAndProtosWithValidChecksums() throws IOException {
        assertThat(Files.mismatch(DIST.resolve("weir"), WeirBinary.FILE)).isEqualTo(-1);
        assertThat(names(DIST))
                .contains("weir.service", "SHA256SUMS")
                .containsPattern("\\bapi-proto-.*\\.jar")
                .containsPattern("\\bclient-.*\\.jar")
                .containsPattern("\\brecord-format-.*\\.jar");

        ShellCommand.run("sh", "-c", "cd " + DIST + " && sha256sum --check --strict SHA256SUMS");
    }

    @Test
    void protoArchiveMatchesOutputOfProtoCommand() throws IOException {
        var archived = Files.createDirectory(directory.resolve("archived")).toString();
        var written = directory.resolve("written").toString();

        ShellCommand.run("sh", "-c", "tar -xzf " + DIST + "/weir-protos-*.tar.gz -C " + archived);
        CliRunner.run("proto", written).assertSucceeded();

        assertThat(ShellCommand.output("diff", "-r", archived, written)).isEmpty();
    }

    private static String names(Path parent) throws IOException {
        try (var files = Files.list(parent)) {
            return files.map(file -> file.getFileName().toString()).collect(joining("\n"));
        }
    }
}
