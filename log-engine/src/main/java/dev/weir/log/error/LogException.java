// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.error;

import dev.weir.common.ExpectedFailure;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.OptionalLong;

/// The base class of storage failures: the disk is full or has failed, stored data is corrupt or
/// missing, or the log or its directory is closed or locked.
///
/// These exceptions are unchecked because only the code that owns the partition can handle them.
/// Conditions that are normal in a healthy cluster, such as a stale epoch, an offset out of range
/// or a duplicate batch, are returned as results instead.
public abstract sealed class LogException extends RuntimeException implements ExpectedFailure {

    private static final long serialVersionUID = 1L;

    private final transient Path path;

    private LogException(Path path, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.path = path;
    }

    /// Returns the file or directory that is affected.
    public final Path path() {
        return path;
    }

    /// The disk has insufficient free space. Acknowledged data is not affected, reads continue, and
    /// a retry may succeed. The contents of the range that was being written are undefined.
    public static final class DiskFullException extends LogException {

        private static final long serialVersionUID = 1L;

        private final long requestedBytes;
        private final String detail;
        private final boolean isFileUnchanged;

        /// @param path the file that could not grow, or the directory to which no entry could be
        ///   added
        /// @param requestedBytes the space that was needed, or 0 for a directory entry
        /// @param cause the operating system's error, if any
        public DiskFullException(Path path, long requestedBytes, @Nullable Throwable cause) {
            this(
                    path,
                    requestedBytes,
                    requestedBytes == 0
                            ? "the disk is full"
                            : "the disk is full: cannot allocate " + requestedBytes + " bytes",
                    false,
                    cause);
        }

        private DiskFullException(
                Path path,
                long requestedBytes,
                String detail,
                boolean isFileUnchanged,
                @Nullable Throwable cause) {
            super(path, path + ": " + detail, cause);
            this.requestedBytes = requestedBytes;
            this.isFileUnchanged = isFileUnchanged;
            this.detail = detail;
        }

        /// Reports that a write of records would use the space that is reserved for metadata.
        ///
        /// @param freeBytes the current free space
        /// @param reservedBytes the space that must remain free
        public static DiskFullException nearlyFull(
                Path path, long requestedBytes, long freeBytes, long reservedBytes) {
            return new DiskFullException(
                    path,
                    requestedBytes,
                    "the disk is nearly full: %d MiB must stay free, %.1f MiB are free, and the write needs %.1f MiB"
                            .formatted(reservedBytes >> 20, mib(freeBytes), mib(requestedBytes)),
                    true,
                    null);
        }

        /// Reports that a new segment would use the inodes that are reserved for metadata.
        public static DiskFullException outOfInodes(
                Path path, long freeInodes, long reservedInodes) {
            return new DiskFullException(
                    path,
                    0,
                    "the disk is nearly out of inodes: %d must stay free, and %d are free"
                            .formatted(reservedInodes, freeInodes),
                    true,
                    null);
        }

        /// Reports that the remaining space is kept for owners that hold less of the disk.
        public static DiskFullException aboveShare(Path path, long requestedBytes) {
            return new DiskFullException(
                    path,
                    requestedBytes,
                    "the disk is nearly full, and the topic's owner has used up its share",
                    true,
                    null);
        }

        /// Returns whether the write was refused before any of it could reach the file.
        public boolean isFileUnchanged() {
            return isFileUnchanged;
        }

        private static double mib(long bytes) {
            return bytes / (double) (1 << 20);
        }

        /// Returns the message without the path.
        public String detail() {
            return detail;
        }

        /// Returns the space that was needed, in bytes.
        public long requestedBytes() {
            return requestedBytes;
        }
    }

    /// A read, write, flush or directory operation failed with an I/O error, or the directory had
    /// already failed. After the first such error, no write to that directory may be acknowledged,
    /// because a retried flush can report success although the data was lost ("fsyncgate").
    public static final class DiskFailedException extends LogException {

        private static final long serialVersionUID = 1L;

        /// @param path the file or directory of the operation
        /// @param operation the name of the disk operation, for example `flush`
        /// @param cause the operating system's error or the directory's first failure, if any
        public DiskFailedException(Path path, String operation, @Nullable Throwable cause) {
            super(path, operation + " failed: " + path + reason(cause), cause);
        }

        private static String reason(@Nullable Throwable cause) {
            return cause == null ? "" : ": " + cause;
        }
    }

    /// The process or the machine ran out of file descriptors, memory or memory mappings.
    /// Acknowledged data is not affected, and a retry may succeed. The contents of a range that was
    /// being written are undefined. An error of the fsync itself is never reported as this type.
    public static final class ResourcesExhaustedException extends LogException {

        private static final long serialVersionUID = 1L;

        /// @param path the file or directory of the operation
        /// @param operation the name of the disk operation, for example `open`
        /// @param cause the operating system's error
        public ResourcesExhaustedException(Path path, String operation, Throwable cause) {
            super(
                    path,
                    operation
                            + " failed for lack of file descriptors or memory: "
                            + path
                            + ": "
                            + cause,
                    cause);
        }
    }

    /// Stored data is corrupt. Corrupt bytes are never served or replicated.
    public static final class CorruptLogException extends LogException {

        private static final long serialVersionUID = 1L;

        private final long position;
        private final String expected;
        private final String actual;
        private final OptionalLong nextOffset;

        /// @param path the corrupt file
        /// @param position the byte position of the corruption in the file
        /// @param expected a noun phrase that describes the expected content
        /// @param actual a description of what was found
        public CorruptLogException(Path path, long position, String expected, String actual) {
            this(path, position, expected, actual, OptionalLong.empty());
        }

        /// Reports that no segment holds the offsets from `startOffset`, inclusive, to `endOffset`,
        /// exclusive, although they had been durable.
        ///
        /// @param directory the partition's directory
        public static CorruptLogException missingSegment(
                Path directory, long startOffset, long endOffset) {
            return new CorruptLogException(
                    directory, "offsets " + startOffset + " to " + (endOffset - 1));
        }

        private CorruptLogException(Path directory, String offsets) {
            super(
                    directory,
                    directory + ": no segment holds " + offsets + " (DURABLE_SEGMENT_MISSING)",
                    null);
            this.position = 0;
            this.expected = offsets;
            this.actual = "no segment";
            this.nextOffset = OptionalLong.empty();
        }

        private CorruptLogException(
                Path path, long position, String expected, String actual, OptionalLong nextOffset) {
            super(
                    path,
                    "corrupt data in "
                            + path
                            + " at position "
                            + position
                            + ": expected "
                            + expected
                            + ", found "
                            + actual,
                    null);
            this.position = position;
            this.expected = expected;
            this.actual = actual;
            this.nextOffset = nextOffset;
        }

        /// Returns a copy that includes the offset at which reading can resume after the
        /// corruption.
        public CorruptLogException withNextOffset(long offset) {
            return new CorruptLogException(
                    path(), position, expected, actual, OptionalLong.of(offset));
        }

        /// Returns the offset at which reading can resume after the corruption, or empty if it was
        /// not determined.
        public OptionalLong nextOffset() {
            return nextOffset;
        }

        /// Returns the byte position of the corruption in the file.
        public long position() {
            return position;
        }

        /// Returns a description of what was found.
        public String actual() {
            return actual;
        }
    }

    /// A required file or directory does not exist.
    public static final class MissingFileException extends LogException {

        private static final long serialVersionUID = 1L;

        public MissingFileException(Path path) {
            super(path, "no such file: " + path, null);
        }
    }

    /// The log or file has been closed.
    public static final class LogClosedException extends LogException {

        private static final long serialVersionUID = 1L;

        /// @param path the log's directory, or the closed file
        public LogClosedException(Path path) {
            super(path, "the log or file is closed: " + path, null);
        }
    }

    /// The directory had an I/O error in an earlier run, and an operator has not yet removed its
    /// failure marker.
    public static final class PreviousFailureException extends LogException {

        private static final long serialVersionUID = 1L;

        /// @param marker the failure marker file
        /// @param reason the error recorded in that file
        public PreviousFailureException(Path marker, String reason) {
            super(
                    marker,
                    marker.getParent()
                            + " failed in an earlier run ("
                            + reason
                            + "): repair or replace the disk, then remove "
                            + marker
                            + " to accept that records written since the last recovery point may be"
                            + " lost",
                    null);
        }
    }

    /// Another process has locked the directory.
    public static final class DirectoryLockedException extends LogException {

        private static final long serialVersionUID = 1L;

        public DirectoryLockedException(Path path) {
            super(path, "the directory is in use by another process: " + path, null);
        }
    }
}
