// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests the advice that [PermissionDiagnostics] gives when access to a file is denied.
class PermissionDiagnosticsTest {

    @TempDir private Path directory;

    @Test
    void namesOwnerUserAndChownForAnotherUsersDirectory() throws IOException {
        var owner = Files.getOwner(directory).getName();

        assertThat(PermissionDiagnostics.describe(directory.resolve("new/file"), "service"))
                .contains(
                        directory + " belongs to " + owner, "runs as service", "chown -R service");
    }

    @Test
    void suggestsChmodToTheOwner() throws IOException {
        assertThat(PermissionDiagnostics.describe(directory, Files.getOwner(directory).getName()))
                .contains("chmod u+rwX " + directory);
    }

    @Test
    void recognizesDeniedAccessAmongTheCausesAndNothingElse() {
        var nio =
                IoExceptionMapper.of(
                        directory, "lock", new AccessDeniedException(directory.toString()));
        var stream = new IOException(new FileNotFoundException(directory + " (Permission denied)"));

        assertThat(PermissionDiagnostics.explain(nio))
                .isPresent()
                .isEqualTo(PermissionDiagnostics.explain(stream));
        assertThat(PermissionDiagnostics.explain(new IOException("Input/output error"))).isEmpty();
    }
}
