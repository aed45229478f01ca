// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/// A disk with any number of files open to its callers, and a bounded number open to the system.
///
/// A file that nobody uses just now may be closed, the one unused for longest first, and is opened
/// again by its next use. Its owner does not notice, whatever happened to its name meanwhile:
///
/// - What was written through a file is flushed before it is closed. So an error that the system
///   would have told to this file, and to no later one of its name, stops the disk behind this one,
///   which must be a [FailStopDisk] where that matters.
/// - A file that is renamed is found by its new name.
/// - A file whose name is deleted, or given to another file, stays open until its owner closes it.
///
/// All changes of names go through this instance.
///
/// **Threading:** any thread.
public final class PooledDisk implements Disk {

    private final Disk disk;
    private final FileDescriptorPool pool;

    /// Opening a file by its name and changing that name exclude each other.
    private final ReentrantReadWriteLock nameLock = new ReentrantReadWriteLock();

    /// @param disk what does the work
    /// @param maxOpenFiles most files that are open at a time, at least 1
    public PooledDisk(Disk disk, int maxOpenFiles) {
        this.disk = disk;
        this.pool = new FileDescriptorPool(maxOpenFiles);
    }

    /// Files that are open to the system now.
    public int openFiles() {
        return pool.openFiles();
    }

    /// Closes what was not used during the last [FileDescriptorPool#UNUSED_ROUNDS] calls. To be
    /// called about once a second; may wait for the disk.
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
    public boolean exists(Path path) {
        return disk.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return disk.isDirectory(path);
    }

    @Override
    public Optional<FileStatus> status(Path file) {
        return disk.status(file);
    }

    @Override
    public List<Path> list(Path directory) {
        return pool.withDescriptor(() -> disk.list(directory));
    }

    @Override
    public void createDirectories(Path directory) {
        disk.createDirectories(directory);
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

    /// @param replacedPath name that the files which have it lose
    private void changeName(Path replacedPath, Runnable change, Runnable afterwards) {
        // Open from here on: nobody could open them again.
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
        pool.withDescriptor(
                () -> {
                    disk.syncDirectory(directory);
                    return true;
                });
    }

    @Override
    public long usableBytes(Path directory) {
        return disk.usableBytes(directory);
    }

    @Override
    public Optional<Volume> volume(Path directory) {
        return disk.volume(directory).map(PooledVolume::new);
    }

    /// What it flushes may be closed without another flush.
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
        public void close() {
            volume.close();
        }
    }

    @Override
    public Lock lock(Path directory) {
        return disk.lock(directory);
    }
}
