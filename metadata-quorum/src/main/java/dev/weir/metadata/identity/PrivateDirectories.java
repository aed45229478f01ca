// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.identity;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/// Creates directories that other users of the host cannot read.
public final class PrivateDirectories {

    private PrivateDirectories() {}

    /// Creates `directory` and its missing parents with mode 0700. Existing directories keep their
    /// mode.
    public static void create(Path directory) throws IOException {
        Files.createDirectories(
                directory,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
}
