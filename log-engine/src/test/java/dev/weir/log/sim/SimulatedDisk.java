// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.sim;

import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/// An in-memory [Disk] that simulates power loss and injected faults. It models a volatile cache in
/// front of stable storage, and tracks durability per 512-byte sector, per file size and per
/// directory change.
///
/// [#crashed] returns the state after a power loss without changing this disk, so a test can check
/// a crash after every operation of a single run. Paths must be absolute.
///
/// Thread-safe: all calls are serialized. Deterministic if all calls come from one thread.
public final class SimulatedDisk implements Disk {

    private volatile boolean isVolumeBusy;

    /// The number of open files, updated by [SimulatedFile]. Guarded by `this`.
    int openFiles;

    private Predicate<Path> failsToOpen = _ -> false;

    private final SimulatedNamespace namespace;
    private final Set<Path> locks = new HashSet<>();

    /// The paths that [#list] has returned, by directory and name. Logs list their directory at
    /// every roll, and parsing the same names again is expensive.
    private final Map<Path, Map<String, Path>> listedPaths = new HashMap<>();

    private long operations;
    private long crashAt = Long.MAX_VALUE;
    private boolean isCrashed;
    private long capacityBytes = Long.MAX_VALUE;
    private Function<DiskOperation, DiskFault> faults = _ -> new DiskFault.None();
    private Consumer<DiskOperation> observer = _ -> {};

    /// Creates an empty disk.
    public SimulatedDisk() {
        this(new SimulatedNamespace());
    }

    private SimulatedDisk(SimulatedNamespace namespace) {
        this.namespace = namespace;
    }

    /// Returns a copy of this disk as it would be after a power loss now. The copy has no unsynced
    /// changes, injected faults or locks, and its operation count is zero. This disk is unchanged.
    public synchronized SimulatedDisk crashed(CrashPolicy policy) {
        var random = new SplittableRandom(policy.seed());
        return new SimulatedDisk(namespace.crashed(policy, random));
    }

    /// Returns a copy of this disk as it would be after a process crash: all changes are visible,
    /// and unsynced changes remain unsynced. Otherwise like [#crashed].
    public synchronized SimulatedDisk restarted() {
        return new SimulatedDisk(namespace.copy());
    }

    /// Returns the number of operations so far, including failed ones.
    public synchronized long operations() {
        return operations;
    }

    /// Makes the operation with this number, and all later ones, throw [SimulatedCrash] instead of
    /// taking effect.
    public synchronized void crashAt(long operation) {
        crashAt = operation;
    }

    /// Makes opening the matching files fail as if the process had run out of file descriptors.
    public synchronized void failOpensOf(Predicate<Path> files) {
        failsToOpen = files;
    }

    /// Returns the number of open files.
    public synchronized int openFiles() {
        return openFiles;
    }

    /// Limits the total size of all files to `bytes`.
    public synchronized void limitTo(long bytes) {
        capacityBytes = bytes;
    }

    /// Sets the function that chooses the fault for each operation.
    public synchronized void inject(Function<DiskOperation, DiskFault> plan) {
        faults = plan;
    }

    /// Flips bits on stable storage. This does not count as an operation.
    ///
    /// @param mask the bits to flip in the byte at `position`
    /// @return `false`, with nothing changed, if the byte is not yet on stable storage
    public synchronized boolean corrupt(Path file, int position, int mask) {
        return node(file) instanceof FileInode node && node.corrupt(position, mask);
    }

    /// Makes reads and partial writes of the page at `position` fail, as a bad sector does, until
    /// the whole page is overwritten.
    public synchronized void makeUnreadable(Path file, int position) {
        ((FileInode) node(file)).unreadablePages.set(position / DiskFile.PAGE_BYTES);
    }

    /// Makes mappings report the page at `position` as not cached, until it is read.
    public synchronized void evict(Path file, int position) {
        ((FileInode) node(file)).evictedPages.set(position / DiskFile.PAGE_BYTES);
    }

    /// Flips bits in the cache only. This does not count as an operation. A test can use it to read
    /// the data as it was before [#corrupt], and then flip the bits back.
    public synchronized void corruptCache(Path file, int position, int mask) {
        if (node(file) instanceof FileInode node) {
            node.corruptCache(position, mask);
        }
    }

    /// Sets a callback that runs after each successful operation. The callback may call [#crashed].
    public synchronized void observe(Consumer<DiskOperation> afterOperation) {
        observer = afterOperation;
    }

    @Override
    public synchronized DiskFile create(Path file) {
        var name = name(file);
        if (name.directory().entries.containsKey(name.text())) {
            throw new IllegalStateException(
                    "create failed because the file already exists: " + file);
        }
        var node = new FileInode();
        perform(DiskOperation.Kind.CREATE, file, () -> namespace.link(name, node));
        return new SimulatedFile(this, file, node);
    }

    @Override
    public synchronized DiskFile open(Path file) {
        checkNotCrashed();
        if (failsToOpen.test(file)) {
            throw new LogException.ResourcesExhaustedException(
                    file, "OPEN", new IOException("Too many open files"));
        }
        return switch (node(file)) {
            case FileInode node -> new SimulatedFile(this, file, node);
            case DirectoryInode _ ->
                    throw new LogException.DiskFailedException(
                            file, "open", new IOException("Is a directory"));
        };
    }

    @Override
    public synchronized boolean exists(Path path) {
        checkNotCrashed();
        return find(path).isPresent();
    }

    @Override
    public synchronized boolean isDirectory(Path path) {
        return exists(path) && node(path) instanceof DirectoryInode;
    }

    @Override
    public synchronized Optional<FileStatus> status(Path file) {
        return exists(file) && node(file) instanceof FileInode node
                ? Optional.of(new FileStatus(node, node.size()))
                : Optional.empty();
    }

    @Override
    public synchronized List<Path> list(Path directory) {
        checkNotCrashed();
        var paths = listedPaths.computeIfAbsent(directory, _ -> new HashMap<>());
        return directory(directory).entries.keySet().stream()
                .map(name -> paths.computeIfAbsent(name, directory::resolve))
                .toList();
    }

    @Override
    public synchronized void createDirectories(Path directory) {
        var at = directory.getRoot();
        for (var part : directory) {
            at = at.resolve(part);
            if (!exists(at)) {
                var name = name(at);
                perform(
                        DiskOperation.Kind.CREATE_DIRECTORY,
                        at,
                        () -> namespace.link(name, new DirectoryInode()));
            }
        }
        directory(directory);
    }

    @Override
    public synchronized void rename(Path from, Path to) {
        var source = node(from);
        var target = name(to);
        if (target.directory().entries.get(target.text()) instanceof DirectoryInode replaced
                && replaced != source
                && !replaced.entries.isEmpty()) {
            throw new IllegalStateException(
                    "rename failed because the directory is not empty: " + to);
        }
        perform(DiskOperation.Kind.RENAME, from, () -> namespace.rename(name(from), target));
    }

    @Override
    public synchronized void delete(Path path) {
        if (node(path) instanceof DirectoryInode directory && !directory.entries.isEmpty()) {
            throw new IllegalStateException(
                    "delete failed because the directory is not empty: " + path);
        }
        perform(DiskOperation.Kind.DELETE, path, () -> namespace.unlink(name(path)));
    }

    @Override
    public synchronized void syncDirectory(Path directory) {
        var node = directory(directory);
        perform(DiskOperation.Kind.SYNC_DIRECTORY, directory, () -> namespace.sync(node));
    }

    @Override
    public synchronized long usableBytes(Path directory) {
        directory(directory);
        return Math.max(0, capacityBytes - SimulatedNamespace.bytesBelow(namespace.root));
    }

    @Override
    public Optional<Volume> volume(Path directory) {
        return Optional.of(
                new Volume() {
                    @Override
                    public void flush() {
                        perform(DiskOperation.Kind.SYNC_ALL, directory, namespace::syncAll);
                    }

                    @Override
                    public void close() {}

                    @Override
                    public boolean isBusy() {
                        return isVolumeBusy;
                    }
                });
    }

    @Override
    public synchronized Lock lock(Path directory) {
        directory(directory);
        if (!locks.add(directory)) {
            throw new LogException.DirectoryLockedException(directory);
        }
        return () -> unlock(directory);
    }

    private synchronized void unlock(Path directory) {
        locks.remove(directory);
    }

    private synchronized boolean isLimited() {
        return capacityBytes != Long.MAX_VALUE;
    }

    /// Throws `DiskFullException` if growing a file by `growthBytes` would exceed the capacity.
    void checkCapacity(Path file, long growthBytes) {
        // Skip the check on an unlimited disk: summing all file sizes on each write costs a
        // fifteenth of a simulation's run time.
        if (isLimited() && growthBytes > 0 && growthBytes > usableBytes(file.getRoot())) {
            throw new LogException.DiskFullException(file, growthBytes, null);
        }
    }

    /// Performs an operation that transfers no data, unless an injected fault prevents it.
    private void perform(DiskOperation.Kind kind, Path path, Runnable effect) {
        perform(
                kind,
                path,
                0,
                0,
                fault -> {
                    switch (fault) {
                        case DiskFault.None _ -> effect.run();
                        case DiskFault.IoError _, DiskFault.TornWrite _ ->
                                throw ioError(path, kind);
                        case DiskFault.LostWrite _, DiskFault.MisdirectedWrite _ -> {}
                    }
                });
    }

    /// Counts an operation, runs `effect` with the injected fault, and notifies the observer.
    synchronized void perform(
            DiskOperation.Kind kind,
            Path path,
            long position,
            long bytes,
            Consumer<DiskFault> effect) {
        checkNotCrashed();
        if (operations + 1 >= crashAt) {
            isCrashed = true;
            checkNotCrashed();
        }
        operations++;
        var operation = new DiskOperation(operations, kind, path, position, bytes);
        effect.accept(faults.apply(operation));
        observer.accept(operation);
    }

    void checkNotCrashed() {
        if (isCrashed) {
            throw new SimulatedCrash(operations + 1);
        }
    }

    static LogException.DiskFailedException ioError(Path path, DiskOperation.Kind kind) {
        return new LogException.DiskFailedException(
                path, kind.toString(), new IOException("Input/output error"));
    }

    private DirectoryInode directory(Path path) {
        if (node(path) instanceof DirectoryInode directory) {
            return directory;
        }
        throw new LogException.DiskFailedException(
                path, "directory", new IOException("Not a directory"));
    }

    private SimulatedNamespace.DirectoryEntry name(Path path) {
        var parent = path.getParent();
        var last = path.getFileName();
        if (parent == null || last == null) {
            throw new IllegalArgumentException("the path has no file name: " + path);
        }
        return new SimulatedNamespace.DirectoryEntry(directory(parent), last.toString());
    }

    private Inode node(Path path) {
        return find(path).orElseThrow(() -> new LogException.MissingFileException(path));
    }

    private Optional<Inode> find(Path path) {
        if (!path.isAbsolute()) {
            throw new IllegalArgumentException("the path is not absolute: " + path);
        }
        Inode at = namespace.root;
        for (var part : path.normalize()) {
            var next = at instanceof DirectoryInode d ? d.entries.get(part.toString()) : null;
            if (next == null) {
                return Optional.empty();
            }
            at = next;
        }
        return Optional.of(at);
    }

    /// Sets the result of [Volume#isBusy].
    public void setVolumeBusy(boolean isBusy) {
        isVolumeBusy = isBusy;
    }
}
