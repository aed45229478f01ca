// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.ExpectedFailure;

import java.nio.file.Path;

/// Thrown when a data directory cannot be used or formatted because of its contents, for example
/// because it belongs to another node. I/O errors and a directory locked by another process are
/// reported as [dev.weir.log.error.LogException] instead.
public abstract sealed class StorageException extends RuntimeException implements ExpectedFailure {

    private static final long serialVersionUID = 1L;

    private StorageException(String message) {
        super(message);
    }

    /// The directory has no identity: it was never formatted, or was wiped.
    public static final class NotFormatted extends StorageException {

        private static final long serialVersionUID = 1L;

        public NotFormatted(Path path) {
            super(
                    path
                            + " is not formatted: run 'weir format --config FILE' for a new node,"
                            + " or mount the disk that holds this node's data");
        }
    }

    /// The directory belongs to another cluster or node.
    public static final class ForeignDirectory extends StorageException {

        private static final long serialVersionUID = 1L;

        ForeignDirectory(String reason) {
            super(
                    reason
                            + ": correct cluster.id or node.id, or give this node its own"
                            + " data.dir");
        }
    }

    /// The directory's identity file is corrupt.
    public static final class CorruptIdentity extends StorageException {

        private static final long serialVersionUID = 1L;

        CorruptIdentity(Path path, String reason) {
            super(
                    path
                            + "/meta.properties is corrupt: "
                            + reason
                            + ": restore the file, or format an empty data.dir");
        }
    }

    /// The directory to be formatted already has an identity.
    public static final class AlreadyFormatted extends StorageException {

        private static final long serialVersionUID = 1L;

        AlreadyFormatted(Path path) {
            super(
                    path
                            + " is already formatted: start the node with 'weir server', or set"
                            + " data.dir to an empty directory");
        }
    }

    /// The directory to be formatted has no identity but is not empty.
    public static final class NotEmpty extends StorageException {

        private static final long serialVersionUID = 1L;

        NotEmpty(Path path, String found) {
            super(
                    path
                            + " is not empty ("
                            + found
                            + "): set data.dir to an empty directory, or mount the disk that"
                            + " belongs there");
        }
    }

    /// The `log-dirs` file, which lists the extra directories, is corrupt.
    public static final class CorruptLogDirs extends StorageException {

        private static final long serialVersionUID = 1L;

        CorruptLogDirs(Path file, String line) {
            super(
                    file
                            + " is corrupt at line '"
                            + line
                            + "': mount all disks in data.extra.dirs and then delete the file; a"
                            + " directory that is not mounted at that point is treated as lost");
        }
    }

    /// Two directories have the same identity.
    public static final class CopiedDirectory extends StorageException {

        private static final long serialVersionUID = 1L;

        CopiedDirectory(Path path, Path original) {
            super(
                    path
                            + " is a copy of "
                            + original
                            + ": empty one of them, or remove it from data.extra.dirs");
        }
    }

    /// A previously known extra directory is empty.
    public static final class EmptyLogDir extends StorageException {

        private static final long serialVersionUID = 1L;

        EmptyLogDir(Path path) {
            super(path + " is empty, but previously held partitions of this node: mount its disk");
        }
    }
}
