// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// A base for [Disk] decorators. Each call that a subclass does not override is passed to the
/// underlying disk.
public abstract class ForwardingDisk implements Disk {

    /// The underlying disk.
    protected final Disk disk;

    /// @param disk the underlying disk
    protected ForwardingDisk(Disk disk) {
        this.disk = disk;
    }

    @Override
    public DiskFile open(Path file) {
        return disk.open(file);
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
        return disk.list(directory);
    }

    @Override
    public void createDirectories(Path directory) {
        disk.createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) {
        disk.rename(from, to);
    }

    @Override
    public boolean tryLink(Path file, Path link) {
        return disk.tryLink(file, link);
    }

    @Override
    public void delete(Path path) {
        disk.delete(path);
    }

    @Override
    public void syncDirectory(Path directory) {
        disk.syncDirectory(directory);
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
        return disk.usableBytes(directory);
    }

    @Override
    public long usableBytesForQuarantine(Path directory) {
        return disk.usableBytesForQuarantine(directory);
    }

    @Override
    public Optional<Volume> volume(Path directory) {
        return disk.volume(directory);
    }

    @Override
    public Optional<Watcher> watcher(Path directory) {
        return disk.watcher(directory);
    }

    @Override
    public Lock lock(Path directory) {
        return disk.lock(directory);
    }
}
