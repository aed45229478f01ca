// SPDX-License-Identifier: Apache-2.0
package dev.weir.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/// Creates directories and files that other users of the host cannot read. On a file system that is
/// not POSIX, as on Windows, they inherit their parent's permissions instead.
public final class PrivateDirectories {

    private PrivateDirectories() {}

    /// Creates `directory` and its missing parents with mode 0700. Existing directories keep their
    /// mode.
    public static void create(Path directory) throws IOException {
        Files.createDirectories(directory, permissions(directory, "rwx------"));
    }

    /// Returns the attributes with which to create `file` with mode 0600.
    public static FileAttribute<?>[] fileAttributes(Path file) {
        return permissions(file, "rw-------");
    }

    static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    private static FileAttribute<?>[] permissions(Path path, String mode) {
        if (!isPosix(path)) {
            return new FileAttribute<?>[0];
        }
        return new FileAttribute<?>[] {
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
        };
    }
}
