// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/// A [Disk] decorator that lets callers keep any number of files open while it uses a bounded
/// number of file descriptors.
///
/// Idle files are closed in least recently used order and reopened transparently on their next use:
///
/// - A file with unflushed writes is flushed before it is closed. A write error, which the kernel
///   would not report to a later descriptor, therefore reaches the underlying disk. That disk must
///   be a [FailStopDisk] for the error to be remembered.
/// - A renamed file is reopened under its new name.
/// - A file that was deleted or replaced stays open until its owner closes it.
///
/// All renames and deletions must go through this instance. Thread-safe.
public final class PooledDisk extends ForwardingDisk {

    /// Fewer tasks flush their own files, because a flush of the file system also waits for the
    /// writes of all others.
    public static final int MIN_SHARING_TASKS = 8;

    private final FileDescriptorPool pool;

    /// Prevents a rename or deletion while a file is being reopened by name.
    private final ReentrantReadWriteLock nameLock = new ReentrantReadWriteLock();

    /// @param disk the underlying disk
    /// @param maxOpenFiles the maximum number of open file descriptors, at least 1
    public PooledDisk(Disk disk, int maxOpenFiles) {
        super(disk);
        this.pool = new FileDescriptorPool(maxOpenFiles);
    }

    /// Returns the number of open file descriptors.
    public int openFiles() {
        return pool.openFiles();
    }

    /// Closes the files that were not used during the last [FileDescriptorPool#UNUSED_ROUNDS]
    /// calls. Call it about once per second. May block on disk I/O.
    public void closeUnused() {
        pool.closeUnused();
    }

    @Override
    public DiskFile create(Path file) {
        return new PooledFile(pool, file, pool.openCounted(() -> disk.create(file)), this::reopen);
    }

    @Override
    public DiskFile open(Path file) {
        return new PooledFile(pool, file, pool.openCounted(() -> disk.open(file)), this::reopen);
    }

    private DiskFile reopen(PooledFile file) {
        return pool.openCounted(
                () -> {
                    nameLock.readLock().lock();
                    try {
                        return disk.open(pool.nameOf(file));
                    } finally {
                        nameLock.readLock().unlock();
                    }
                });
    }

    @Override
    public List<Path> list(Path directory) {
        return pool.withDescriptor(() -> disk.list(directory));
    }

    @Override
    public void rename(Path from, Path to) {
        if (pool.isKnown(from) || pool.isKnown(to)) {
            changeName(to, () -> disk.rename(from, to), () -> pool.onRenamed(from, to));
        } else {
            disk.rename(from, to);
        }
    }

    @Override
    public void delete(Path path) {
        if (pool.isKnown(path)) {
            changeName(path, () -> disk.delete(path), () -> {});
        } else {
            disk.delete(path);
        }
    }

    /// @param replacedPath the path whose current files the change deletes or replaces
    private void changeName(Path replacedPath, Runnable change, Runnable afterwards) {
        // Open these files now, because they cannot be reopened once they have lost their name.
        var displaced = pool.acquireAll(replacedPath);
        nameLock.writeLock().lock();
        try {
            change.run();
            displaced.forEach(pool::clearName);
            afterwards.run();
        } finally {
            nameLock.writeLock().unlock();
            displaced.forEach(PooledFile::release);
        }
    }

    @Override
    public void syncDirectory(Path directory) {
        if (FlushGroup.isRunningOn(pool.sharedVolume())) {
            FlushGroup.awaitFlush();
            return;
        }
        pool.withDescriptor(
                () -> {
                    disk.syncDirectory(directory);
                    return true;
                });
    }

    @Override
    public Optional<Volume> volume(Path directory) {
        return disk.volume(directory).map(PooledVolume::new);
    }

    /// Like [#volume], and makes [#runSharingFlushes] use the result for the files that are opened
    /// from now on. A volume does not report earlier write errors. Call it once.
    public Optional<Volume> openSharedVolume(Path directory) {
        var opened = volume(directory);
        opened.ifPresent(pool::setSharedVolume);
        return opened;
    }

    @Override
    public void runSharingFlushes(List<? extends Runnable> tasks, Executor fallback) {
        var volume = pool.sharedVolume();
        if (volume == null || tasks.size() < MIN_SHARING_TASKS || volume.isBusy()) {
            tasks.forEach(fallback::execute);
        } else {
            FlushGroup.run(volume, tasks);
        }
    }

    /// Records each volume flush, so that the files it covers can be evicted without another flush.
    private final class PooledVolume implements Volume {

        private final Volume volume;

        PooledVolume(Volume volume) {
            this.volume = volume;
        }

        @Override
        public void flush() {
            var covered = pool.advanceWriteEpoch();
            volume.flush();
            pool.onFlushed(covered);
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
}
