// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.error.LogException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/// Limits the number of file descriptors of a [PooledDisk] by closing the least recently used
/// files. It also tracks the current name of every file, so that an evicted file can be reopened
/// after a rename.
///
/// Thread-safe. No disk I/O is performed while the lock is held.
final class FileDescriptorPool {

    /// A file that stays unused for this many calls of [#closeUnused] is closed even if the pool is
    /// not full.
    static final int UNUSED_ROUNDS = 60;

    /// One eviction closes about 1/16 of the open files, to amortize the cost of sorting them.
    private static final int EVICTION_DIVISOR = 16;

    /// The maximum number of flushes in one call of [#closeUnused].
    private static final int MAX_FLUSHES = 16;

    /// The pause between attempts while all files are in use or are being closed by another thread.
    private static final long PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(500);

    private static final int PAUSES_BEFORE_FLUSH = 50;
    private static final int MAX_PAUSES = 1_000;

    private final int maxOpenFiles;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final TreeMap<Name, PooledFile> files = new TreeMap<>();

    /// The inverse of `files`. A file has no entry once it was deleted or replaced.
    @GuardedBy("lock")
    private final IdentityHashMap<PooledFile, Name> names = new IdentityHashMap<>();

    @GuardedBy("lock")
    private final Set<PooledFile> open = new LinkedHashSet<>();

    /// The clock at the recent calls of [#closeUnused].
    @GuardedBy("this")
    private final ArrayDeque<Integer> rounds = new ArrayDeque<>();

    /// A lower bound of the last use of all open files, so that most calls of [#closeUnused] visit
    /// no file.
    @GuardedBy("this")
    private int oldestUse;

    @GuardedBy("lock")
    private long nextId;

    /// The number of descriptors that are open, opening or closing; at most `maxOpenFiles`.
    @GuardedBy("lock")
    private int descriptors;

    /// The logical clock for LRU order. It advances with each open and each call of [#closeUnused].
    private final AtomicInteger clock = new AtomicInteger();

    /// The number of the next volume flush, which will cover a write that completes now.
    private final AtomicInteger writeEpoch = new AtomicInteger();

    /// The number of the latest completed volume flush, which also covers all lower numbers.
    private final AtomicInteger flushedEpoch = new AtomicInteger(-1);

    private volatile Disk.@Nullable Volume sharedVolume;

    FileDescriptorPool(int maxOpenFiles) {
        if (maxOpenFiles < 1) {
            throw new IllegalArgumentException(
                    "maxOpenFiles must be at least 1, but is " + maxOpenFiles);
        }
        this.maxOpenFiles = maxOpenFiles;
    }

    /// The current name of a file.
    ///
    /// @param id distinguishes several handles with the same path
    private record Name(Path path, long id) implements Comparable<Name> {

        @Override
        public int compareTo(Name other) {
            var order = path.compareTo(other.path);
            return order != 0 ? order : Long.compare(id, other.id);
        }
    }

    int clock() {
        return clock.get();
    }

    int openFiles() {
        synchronized (lock) {
            return descriptors;
        }
    }

    /// See [PooledDisk#openSharedVolume].
    Disk.@Nullable Volume sharedVolume() {
        return sharedVolume;
    }

    void setSharedVolume(Disk.Volume volume) {
        sharedVolume = volume;
    }

    /// Returns the epoch of a write that has just completed, for [#isFlushed].
    int writeEpoch() {
        return writeEpoch.get();
    }

    /// Returns whether a volume flush has covered the writes of this epoch.
    boolean isFlushed(int epoch) {
        return epoch <= flushedEpoch.get();
    }

    /// Starts a new write epoch, just before a volume flush.
    ///
    /// @return the epoch to pass to [#onFlushed] when the flush has succeeded
    int advanceWriteEpoch() {
        return writeEpoch.getAndIncrement();
    }

    void onFlushed(int coveredEpoch) {
        flushedEpoch.accumulateAndGet(coveredEpoch, Math::max);
    }

    // File names

    void add(PooledFile file, Path path) {
        synchronized (lock) {
            assignName(file, path);
            open.add(file);
        }
    }

    @GuardedBy("lock")
    private void assignName(PooledFile file, Path path) {
        var name = new Name(path, nextId++);
        names.put(file, name);
        files.put(name, file);
    }

    void remove(PooledFile file) {
        clearName(file);
    }

    void clearName(PooledFile file) {
        synchronized (lock) {
            var name = names.remove(file);
            if (name != null) {
                files.remove(name);
            }
        }
    }

    boolean isNamed(PooledFile file) {
        synchronized (lock) {
            return names.containsKey(file);
        }
    }

    /// Returns the current path of a file.
    ///
    /// @throws IllegalStateException if the file was deleted or replaced; such a file is never
    ///   evicted, so it is never reopened
    Path nameOf(PooledFile file) {
        synchronized (lock) {
            var name = names.get(file);
            if (name == null) {
                throw new IllegalStateException(
                        "cannot reopen a file that was deleted or replaced: " + file.path());
            }
            return name.path();
        }
    }

    /// Returns whether the pool has a file at or below this path.
    boolean isKnown(Path path) {
        return !filesUnder(path).isEmpty();
    }

    private List<PooledFile> filesUnder(Path path) {
        synchronized (lock) {
            var exact = files.subMap(new Name(path, 0), new Name(path, Long.MAX_VALUE));
            var found = new ArrayList<>(exact.values());
            // Other names can sort between a directory and its files, so search for those
            // separately.
            for (var entry : files.tailMap(new Name(path.resolve(" "), 0)).entrySet()) {
                if (!entry.getKey().path().startsWith(path)) {
                    break;
                }
                found.add(entry.getValue());
            }
            return found;
        }
    }

    /// Opens and pins all files at or below this path. The caller must call [PooledFile#release] on
    /// each.
    List<PooledFile> acquireAll(Path path) {
        var acquired = new ArrayList<PooledFile>();
        for (var file : filesUnder(path)) {
            try {
                var _ = file.acquire();
                acquired.add(file);
            } catch (LogException.LogClosedException _) {
                // The file's owner closed it concurrently.
            }
        }
        return acquired;
    }

    /// Updates the names of the affected files after a file or directory was renamed.
    void onRenamed(Path from, Path to) {
        for (var file : filesUnder(from)) {
            synchronized (lock) {
                var name = names.get(file);
                if (name != null) {
                    files.remove(name);
                    var rest = from.relativize(name.path());
                    assignName(file, rest.toString().isEmpty() ? to : to.resolve(rest));
                }
            }
        }
    }

    // File descriptors

    /// Reserves a descriptor, evicting other files if necessary, and opens a file with it.
    DiskFile openCounted(Supplier<DiskFile> opener) {
        reserve();
        var isOpened = false;
        try {
            var file = withDescriptor(opener);
            isOpened = true;
            return file;
        } finally {
            if (!isOpened) {
                synchronized (lock) {
                    descriptors--;
                }
            }
        }
    }

    /// Runs a call that needs a file descriptor. If the operating system has none left, evicts some
    /// files and retries once.
    <T> T withDescriptor(Supplier<T> call) {
        try {
            return call.get();
        } catch (LogException.ResourcesExhaustedException e) {
            if (!evictSome()) {
                throw e;
            }
            return call.get();
        }
    }

    /// Records that an evicted file is open again.
    void onReopened(PooledFile file) {
        synchronized (lock) {
            open.add(file);
        }
    }

    void close(PooledFile file, DiskFile handle) {
        try {
            handle.close();
        } finally {
            synchronized (lock) {
                open.remove(file);
                descriptors--;
            }
        }
    }

    private void reserve() {
        for (var pauses = 0; !tryReserve(); pauses++) {
            var candidates = leastRecentlyUsed();
            if (evictClean(candidates)) {
                continue;
            }
            // A file that is in use may be being flushed, in which case it can soon be evicted
            // without another flush.
            var mayBecomeClean =
                    pauses < PAUSES_BEFORE_FLUSH
                            && candidates.stream().anyMatch(PooledFile::isInUse);
            if (!mayBecomeClean && evictDirty(candidates)) {
                continue;
            }
            if (pauses >= MAX_PAUSES) {
                throw new LogException.ResourcesExhaustedException(
                        Path.of(""),
                        "open",
                        new IOException(
                                "all "
                                        + maxOpenFiles
                                        + " file descriptors of the pool are in use"));
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    private boolean tryReserve() {
        synchronized (lock) {
            if (descriptors >= maxOpenFiles) {
                return false;
            }
            descriptors++;
            clock.incrementAndGet();
            return true;
        }
    }

    private record LastUse(PooledFile file, int time) {}

    /// Returns the open files, least recently used first.
    private List<PooledFile> leastRecentlyUsed() {
        List<LastUse> uses;
        synchronized (lock) {
            uses = open.stream().map(file -> new LastUse(file, file.lastUse())).toList();
        }
        var latest = clock.get();
        return uses.stream()
                .sorted(Comparator.comparingInt(use -> use.time() - latest))
                .map(LastUse::file)
                .toList();
    }

    /// Evicts the least recently used files. Evicts a file that needs a flush only if there is no
    /// clean one.
    private boolean evictSome() {
        var candidates = leastRecentlyUsed();
        return evictClean(candidates) || evictDirty(candidates);
    }

    private static boolean evictClean(List<PooledFile> candidates) {
        var wanted = 1 + candidates.size() / EVICTION_DIVISOR;
        var closed = 0;
        for (var file : candidates) {
            if (closed < wanted && file.tryEvict()) {
                closed++;
            }
        }
        return closed > 0;
    }

    private static boolean evictDirty(List<PooledFile> candidates) {
        return candidates.stream().anyMatch(PooledFile::tryFlushAndEvict);
    }

    /// Closes the files that were not used during the last [#UNUSED_ROUNDS] calls.
    synchronized void closeUnused() {
        rounds.add(clock.getAndIncrement());
        if (rounds.size() <= UNUSED_ROUNDS) {
            return;
        }
        int since = rounds.remove();
        if (oldestUse - since > 0) {
            return;
        }
        // A file that is being opened is not listed yet, but was used within the last round.
        int oldest = rounds.getLast();
        var flushes = 0;
        for (var file : listOpen()) {
            int lastUse = file.lastUse();
            boolean isClosed =
                    lastUse - since <= 0
                            && (file.tryEvict()
                                    || (flushes++ < MAX_FLUSHES && file.tryFlushAndEvict()));
            if (!isClosed && lastUse - oldest < 0) {
                oldest = lastUse;
            }
        }
        oldestUse = oldest;
    }

    private List<PooledFile> listOpen() {
        synchronized (lock) {
            return List.copyOf(open);
        }
    }
}
