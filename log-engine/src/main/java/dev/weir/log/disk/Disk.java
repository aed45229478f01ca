// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/// The file system operations that logs use, with explicit durability guarantees. Implemented for
/// real file systems and for the simulator.
///
/// | change | survives a power loss once |
/// |---|---|
/// | bytes written to a file | [DiskFile#flush] of that file has returned |
/// | size of a file (growth and trim) | [DiskFile#flush] of that file has returned |
/// | a created, renamed or deleted entry | [#syncDirectory] of its parent has returned |
///
/// Until then, each 512-byte sector, file size and directory entry may survive or be lost
/// independently, in any order. A rename is atomic: either the old or the new name exists, and a
/// replaced name refers to either the old or the new file. A rename across directories requires
/// syncing both parents. A process crash alone loses no completed operation.
///
/// Thread-safe; calls on different files run in parallel. A calling thread must never be
/// interrupted, because that would close the file channel for all threads.
///
/// Methods throw [dev.weir.log.error.LogException.DiskFullException] if disk space runs out,
/// [dev.weir.log.error.LogException.ResourcesExhaustedException] if file descriptors or memory run
/// out, [dev.weir.log.error.LogException.MissingFileException] if a file or directory does not
/// exist, and [dev.weir.log.error.LogException.DiskFailedException] for every other I/O error.
public interface Disk {

    /// Creates an empty file and opens it for reading and writing.
    ///
    /// @param file a new path in an existing directory
    /// @throws IllegalStateException if the file exists
    DiskFile create(Path file);

    /// Opens an existing file for reading and writing. A file can be open more than once.
    DiskFile open(Path file);

    /// Returns whether a file or directory exists at this path.
    boolean exists(Path path);

    /// Returns whether a directory exists at this path.
    boolean isDirectory(Path path);

    /// The identity and size of a file.
    ///
    /// @param key identifies the file independently of its name (device and inode)
    record FileStatus(Object key, long sizeBytes) {}

    /// Returns the status of a file, or empty if there is no such file.
    Optional<FileStatus> status(Path file);

    /// Returns the entries of a directory as full paths, sorted by name. More than
    /// [#MAX_LIST_ENTRIES] entries are reported as a disk failure.
    List<Path> list(Path directory);

    /// The maximum number of entries in a directory.
    int MAX_LIST_ENTRIES = 1_000_000;

    /// Creates a directory and any missing parents. Does nothing if it exists. Each new directory
    /// is durable after [#syncDirectory] of its parent.
    void createDirectories(Path directory);

    /// Atomically renames a file or directory, replacing any file named `to`. Open handles remain
    /// valid. Durable after [#syncDirectory] of both parents.
    void rename(Path from, Path to);

    /// Gives a file a second name (a hard link). Durable after [#syncDirectory] of its parent.
    ///
    /// @param link a new path in an existing directory
    /// @return `false` if the link was not created, for any reason; the caller then copies the file
    default boolean tryLink(Path file, Path link) {
        return false;
    }

    /// Removes a file or an empty directory. Open handles and mappings of the file stay valid.
    /// Durable after [#syncDirectory] of its parent.
    void delete(Path path);

    /// Makes all completed creations, renames and deletions in this directory durable. Does not
    /// cover the contents of the files, or the directory's own entry in its parent.
    void syncDirectory(Path directory);

    /// Runs independent tasks that write and flush files, and blocks until they have ended. Their
    /// flushes may be served together by flushes of the file system, on other threads. A task must
    /// not rely on a flush to report the failure of a write that an earlier process made.
    default void runSharingFlushes(List<? extends Runnable> tasks) {
        runSharingFlushes(tasks, Runnable::run);
    }

    /// Like [#runSharingFlushes(List)], but if flushes cannot be shared now, passes each task to
    /// `fallback` and does not wait for it.
    default void runSharingFlushes(List<? extends Runnable> tasks, Executor fallback) {
        tasks.forEach(fallback::execute);
    }

    /// Returns the number of bytes that can still be allocated in this directory's file system.
    long usableBytes(Path directory);

    /// Returns the total growth of the files that a [ReservedSpaceDisk] restricts, in bytes. It
    /// never decreases, and is 0 without such a disk. Does not block.
    default long grownBytes() {
        return 0;
    }

    /// Like [#usableBytes], for a copy of records whose original is about to be removed. Such a
    /// copy may use a part of the space that a [ReservedSpaceDisk] keeps free.
    default long usableBytesForQuarantine(Path directory) {
        return usableBytes(directory);
    }

    /// Returns the bytes that writes of a priority may still add to a [ReservedSpaceDisk], as of
    /// the last write or call of [#usableBytes]. Negative if other writes have taken more, and very
    /// large if unknown. Does not block.
    default long headroomBytes(WritePriority priority) {
        return Long.MAX_VALUE;
    }

    /// Runs a task whose writes may use the space that a [ReservedSpaceDisk] keeps free. No other
    /// thread may use this disk meanwhile.
    default void runWithReservedSpace(Runnable task) {
        task.run();
    }

    /// Opens a handle to the directory's file system, for flushing many files with one call.
    ///
    /// @return empty if that is not supported, or would not report every error
    default Optional<Volume> volume(Path directory) {
        return Optional.empty();
    }

    /// A handle that flushes a whole file system at once. Thread-safe.
    interface Volume extends AutoCloseable {

        /// Makes all writes, size changes and directory operations that completed before this call
        /// durable. Also waits for the files of other processes on the same file system.
        ///
        /// Throws if any file has had a write error since this volume was opened.
        void flush();

        /// Returns whether [#flush] may have to write so much that it takes seconds, for example
        /// beside a backup.
        default boolean isBusy() {
            return false;
        }

        /// Closes the handle. Idempotent.
        @Override
        void close();
    }

    /// Starts to watch the subdirectories of a directory.
    ///
    /// @return empty if that is not supported, or would not report the changes of other hosts
    default Optional<Watcher> watcher(Path directory) {
        return Optional.empty();
    }

    /// Reports the subdirectories in which a file was written, truncated, created, renamed or
    /// deleted, and those that were renamed or deleted themselves. Not thread-safe.
    interface Watcher extends AutoCloseable {
        /// Watches a subdirectory until its first change. Blocks if the disk hangs.
        ///
        /// @return `false` if that failed, for example at the limit of watches
        boolean tryWatch(Path subdirectory);

        /// Does nothing if the subdirectory is not watched.
        void unwatch(Path subdirectory);

        /// Returns the subdirectories that may have changed. They are no longer watched.
        List<Path> takeChanged();

        @Override
        void close();
    }

    /// Locks the directory for this process, using a lock file that is created if necessary. The
    /// operating system releases the lock when the process exits.
    ///
    /// @throws dev.weir.log.error.LogException.DirectoryLockedException if the directory is already
    ///   locked
    Lock lock(Path directory);

    /// An exclusive lock on a directory.
    interface Lock extends AutoCloseable {

        /// Releases the lock. Idempotent.
        @Override
        void close();
    }
}
