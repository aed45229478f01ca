// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import dev.weir.log.error.LogException;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// A [Disk] decorator that permanently rejects writes and flushes after the first I/O error in a
/// data directory.
///
/// After the first [LogException.DiskFailedException], every call that modifies or flushes anything
/// throws. A flush that succeeds after a failed one does not guarantee durability, because the
/// kernel has marked the lost pages clean. Reads, listings and mappings continue to work. A full
/// disk, a missing file or a lack of file descriptors or memory does not stop the disk.
///
/// A failed read of file contents loses no writes, so it does not stop the disk either, until the
/// limits of [UnreadablePageTracker] are reached. The caller gets filler bytes that fail its
/// checksums.
///
/// Flushes of the same file are serialized. The kernel reports an error only once, so one of two
/// concurrent flushes could otherwise succeed wrongly.
///
/// Thread-safe.
public final class FailStopDisk implements Disk {

    private final Disk disk;
    private final UnreadablePageTracker unreadable;
    private final Consumer<LogException.DiskFailedException> onFailure;
    private final AtomicReference<LogException.@Nullable DiskFailedException> failure =
            new AtomicReference<>();

    /// @param disk the underlying disk
    /// @param onFailure called once with the first failure, on the thread that encountered it; must
    ///   not block
    public FailStopDisk(Disk disk, Consumer<LogException.DiskFailedException> onFailure) {
        this(disk, onFailure, _ -> {});
    }

    /// @param onUnreadable receives the first failed read of each file; must not block
    public FailStopDisk(
            Disk disk,
            Consumer<LogException.DiskFailedException> onFailure,
            Consumer<LogException> onUnreadable) {
        this.unreadable = new UnreadablePageTracker(onUnreadable);
        this.disk = disk;
        this.onFailure = onFailure;
    }

    /// Returns the failure that stopped this disk, if any.
    public Optional<LogException.DiskFailedException> failure() {
        return Optional.ofNullable(failure.get());
    }

    @Override
    public DiskFile create(Path file) {
        return new FailStopFile(mutate(file, "create", () -> disk.create(file)));
    }

    @Override
    public DiskFile open(Path file) {
        return new FailStopFile(recordFailure(() -> disk.open(file)));
    }

    @Override
    public boolean exists(Path path) {
        return disk.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return disk.isDirectory(path);
    }

    @Override
    public Optional<FileStatus> status(Path file) {
        return recordFailure(() -> disk.status(file));
    }

    @Override
    public List<Path> list(Path directory) {
        return recordFailure(() -> disk.list(directory));
    }

    @Override
    public void createDirectories(Path directory) {
        mutate(directory, "createDirectories", () -> disk.createDirectories(directory));
    }

    @Override
    public void rename(Path from, Path to) {
        mutate(from, "rename", () -> disk.rename(from, to));
        unreadable.removeAll(from);
        unreadable.removeAll(to);
    }

    @Override
    public boolean tryLink(Path file, Path link) {
        return failure().isEmpty() && disk.tryLink(file, link);
    }

    @Override
    public void delete(Path path) {
        mutate(path, "delete", () -> disk.delete(path));
        unreadable.removeAll(path);
    }

    @Override
    public void syncDirectory(Path directory) {
        mutate(directory, "syncDirectory", () -> disk.syncDirectory(directory));
    }

    @Override
    public long headroomBytes(WritePriority priority) {
        return disk.headroomBytes(priority);
    }

    @Override
    public long grownBytes() {
        return disk.grownBytes();
    }

    @Override
    public void runWithReservedSpace(Runnable task) {
        disk.runWithReservedSpace(task);
    }

    @Override
    public long usableBytes(Path directory) {
        return recordFailure(() -> disk.usableBytes(directory));
    }

    @Override
    public long usableBytesForQuarantine(Path directory) {
        return recordFailure(() -> disk.usableBytesForQuarantine(directory));
    }

    @Override
    public Optional<Volume> volume(Path directory) {
        return recordFailure(() -> disk.volume(directory))
                .map(volume -> new FailStopVolume(directory, volume));
    }

    @Override
    public Optional<Watcher> watcher(Path directory) {
        return disk.watcher(directory);
    }

    @Override
    public Lock lock(Path directory) {
        return mutate(directory, "lock", () -> disk.lock(directory));
    }

    private <T> T recordFailure(Supplier<T> call) {
        try {
            return call.get();
        } catch (LogException.DiskFailedException e) {
            throw stop(e);
        }
    }

    private LogException stop(LogException.DiskFailedException e) {
        if (failure.compareAndSet(null, e)) {
            onFailure.accept(e);
        }
        return e;
    }

    private <T> T mutate(Path path, String operation, Supplier<T> call) {
        checkNotFailed(path, operation);
        var result = recordFailure(call);
        // Do not trust a success if another thread has failed in the meantime.
        checkNotFailed(path, operation);
        return result;
    }

    private void mutate(Path path, String operation, Runnable call) {
        var _ =
                mutate(
                        path,
                        operation,
                        () -> {
                            call.run();
                            return true;
                        });
    }

    private void checkNotFailed(Path path, String operation) {
        var first = failure.get();
        if (first != null) {
            throw new LogException.DiskFailedException(path, operation, first);
        }
    }

    private final class FailStopVolume implements Volume {

        private final Path directory;
        private final Volume volume;

        FailStopVolume(Path directory, Volume volume) {
            this.directory = directory;
            this.volume = volume;
        }

        /// Synchronized, because the kernel reports an error to only one of two concurrent callers.
        @Override
        public synchronized void flush() {
            mutate(directory, "flush", volume::flush);
        }

        @Override
        public boolean isBusy() {
            return volume.isBusy();
        }

        @Override
        public void close() {
            volume.close();
        }
    }

    private final class FailStopFile implements DiskFile {

        private final DiskFile file;
        private final ReentrantLock flushLock = new ReentrantLock();

        FailStopFile(DiskFile file) {
            this.file = file;
        }

        @Override
        public Path path() {
            return file.path();
        }

        @Override
        public long sizeBytes() {
            return recordFailure(file::sizeBytes);
        }

        @Override
        public void allocate(long fromBytes, long toBytes) {
            mutate(path(), "allocate", () -> file.allocate(fromBytes, toBytes));
        }

        @Override
        public void write(long position, ByteBuffer... sources) {
            mutate(path(), "write", () -> file.write(position, sources));
        }

        @Override
        public boolean writeBehind(long position, byte[] bytes) {
            // The same as mutate(), whose lambda would be allocated for every small append.
            var path = path();
            checkNotFailed(path, "write");
            boolean isBuffered;
            try {
                isBuffered = file.writeBehind(position, bytes);
            } catch (LogException.DiskFailedException e) {
                throw stop(e);
            }
            checkNotFailed(path, "write");
            return isBuffered;
        }

        /// Allowed after a failure, because reads need it.
        @Override
        public void drain() {
            try {
                file.drain();
            } catch (LogException.DiskFailedException e) {
                throw stop(e);
            }
        }

        @Override
        public int read(long position, ByteBuffer destination) {
            return read(position, destination, _ -> {});
        }

        @Override
        public int read(long position, ByteBuffer destination, LongConsumer onUnreadable) {
            return recordFailure(() -> unreadable.read(file, position, destination, onUnreadable));
        }

        @Override
        public void flush() {
            flushLock.lock();
            try {
                mutate(path(), "flush", file::flush);
            } finally {
                flushLock.unlock();
            }
        }

        @Override
        public void trimTo(long sizeBytes) {
            mutate(path(), "trimTo", () -> file.trimTo(sizeBytes));
        }

        @Override
        public MappedBytes map(long bytes) {
            return recordFailure(() -> file.map(bytes));
        }

        @Override
        public void close() {
            recordFailure(
                    () -> {
                        file.close();
                        return true;
                    });
        }
    }
}
