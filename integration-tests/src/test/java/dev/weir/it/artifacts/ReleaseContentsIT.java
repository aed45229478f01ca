// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.ShellCommand;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;

/// Checks that a release has all its files, and that its Maven repository contains only the
/// libraries meant for applications.
@Tag("artifacts")
class ReleaseContentsIT {

    private static final Path GROUP = ReleaseFiles.REPOSITORY.resolve("dev/weir");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "weir",
                "weir-image-*.tar",
                "weir-protos-*.tar.gz",
                "*.whl",
                "*.cdx.json",
                "client-*-sources.jar",
                "client-*-javadoc.jar",
                "test-server-*{[0-9],SNAPSHOT}.jar"
            })
    void fileIsReadableByAllAndHasItsChecksum(String glob) throws IOException {
        var file = ReleaseFiles.find(glob);
        var checksum = ShellCommand.run("sha256sum", file.toString()).substring(0, 64);

        assertThat(Files.readAllLines(ReleaseFiles.find("SHA256SUMS")))
                .contains(checksum + "  " + file.getFileName());
        assertThat(Files.getPosixFilePermissions(file)).contains(PosixFilePermission.OTHERS_READ);
    }

    @Test
    void repositoryHasOnlyLibrariesForApplicationsAndTheirParentWithLicense() {
        assertThat(GROUP.toFile().list())
                .containsOnly("weir", "api-proto", "record-format", "client", "test-server");
        ShellCommand.run("grep", "-r", "<name>Apache-2.0</name>", GROUP + "/weir");
    }

    @ParameterizedTest
    @ValueSource(strings = {"client", "test-server"})
    void repositoryHasSourcesAndJavadoc(String artifact) {
        assertThat(GROUP.resolve(artifact))
                .isDirectoryRecursivelyContaining("glob:**-sources.jar")
                .isDirectoryRecursivelyContaining("glob:**-javadoc.jar");
    }
}
