// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import dev.weir.log.LogException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/// Which files of a [PooledDisk] are open to the system, and what all of them are called now.
///
/// **Threading:** any thread. No call to the disk is made under the lock.
final class FileDescriptorPool {

    /// After so many calls of [#closeUnused] without a use a file is closed, room or not.
    static final int UNUSED_ROUNDS = 60;

    /// Of those that are open: so many are closed at once, for one look at all of them.
    private static final int EVICTION_DIVISOR = 16;

    /// Flushes in one call of [#closeUnused].
    private static final int MAX_FLUSHES = 16;

    /// While every file is in use, or about to be closed by another thread.
    private static final long PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(500);

    private static final int PAUSES_BEFORE_FLUSH = 50;
    private static final int MAX_PAUSES = 1_000;

    private final int maxOpenFiles;
    private final ReentrantLock lock = new ReentrantLock();
    private final TreeMap<Name, PooledFile> files = new TreeMap<>(); // guarded by lock
    private final Set<PooledFile> open = new LinkedHashSet<>(); // guarded by lock
    private final ArrayDeque<Integer> rounds = new ArrayDeque<>(); // of closeUnused
    private long nextId; // guarded by lock

    /// Open, being opened or being closed: at most `filesMax`. Guarded by lock.
    private int descriptors;

    /// Moves with each opening and each round.
    private final AtomicInteger clock = new AtomicInteger();

    /// Which flush of everything covers a write that ends now.
    private final AtomicInteger writeEpoch = new AtomicInteger();

    /// The last one that returned, and with it all before it.
    private final AtomicInteger flushedEpoch = new AtomicInteger(-1);

    FileDescriptorPool(int maxOpenFiles) {
        if (maxOpenFiles < 1) {
            throw new IllegalArgumentException("filesMax " + maxOpenFiles + " < 1");
        }
        this.maxOpenFiles = maxOpenFiles;
    }

    /// What a file is called now.
    ///
    /// @param id tells files of one name apart
    record Name(Path path, long id) implements Comparable<Name> {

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
        return withLock(() -> descriptors);
    }

    /// The number of a write that has just returned, for [#isFlushed].
    int writeEpoch() {
        return writeEpoch.get();
    }

    /// Whether everything was flushed since a write of this number.
    boolean isFlushed(int epoch) {
        return epoch <= flushedEpoch.get();
    }

    /// A flush of everything is about to begin.
    ///
    /// @return for [#onFlushed], when it has returned
    int advanceWriteEpoch() {
        return writeEpoch.getAndIncrement();
    }

    void onFlushed(int coveredEpoch) {
        flushedEpoch.accumulateAndGet(coveredEpoch, Math::max);
    }

    private <T> T withLock(Supplier<T> body) {
        lock.lock();
        try {
            return body.get();
        } finally {
            lock.unlock();
        }
    }

    // ---- names

    void add(PooledFile file, Path path) {
        withLock(
                () -> {
                    assignName(file, path);
                    return open.add(file);
                });
    }

    private void assignName(PooledFile file, Path path) {
        var name = new Name(path, nextId++);
        file.name = name;
        files.put(name, file);
    }

    void remove(PooledFile file) {
        clearName(file);
    }

    void clearName(PooledFile file) {
        withLock(
                () -> {
                    var name = file.name;
                    file.name = null;
                    return name == null || files.remove(name, file);
                });
    }

    boolean isNamed(PooledFile file) {
        return withLock(() -> file.name != null);
    }

    /// @throws IllegalStateException if it has none: such a file does not rest
    Path nameOf(PooledFile file) {
        return withLock(
                () -> {
                    var name = file.name;
                    if (name == null) {
                        throw new IllegalStateException("without a name: " + file.path());
                    }
                    return name.path();
                });
    }

    /// Whether a file of this name, or below it, is open to somebody.
    boolean isKnown(Path path) {
        return !filesUnder(path).isEmpty();
    }

    private List<PooledFile> filesUnder(Path path) {
        return withLock(
                () -> {
                    var found =
                            new ArrayList<>(
                                    files.subMap(new Name(path, 0), new Name(path, Long.MAX_VALUE))
                                            .values());
                    // Names of other files may lie between a directory's and those of its files.
                    for (var entry : files.tailMap(new Name(path.resolve(" "), 0)).entrySet()) {
                        if (!entry.getKey().path().startsWith(path)) {
                            break;
                        }
                        found.add(entry.getValue());
                    }
                    return found;
                });
    }

    /// The files of this name, each in use until its [PooledFile#release].
    List<PooledFile> acquireAll(Path path) {
        var acquired = new ArrayList<PooledFile>();
        for (var file : filesUnder(path)) {
            try {
                var _ = file.acquire();
                acquired.add(file);
            } catch (LogException.LogClosedException _) {
                // Its owner was faster.
            }
        }
        return acquired;
    }

    /// A file or directory has another name.
    void onRenamed(Path from, Path to) {
        for (var file : filesUnder(from)) {
            withLock(
                    () -> {
                        var name = file.name;
                        if (name != null) {
                            files.remove(name);
                            var rest = from.relativize(name.path());
                            assignName(file, rest.toString().isEmpty() ? to : to.resolve(rest));
                        }
                        return true;
                    });
        }
    }

    // ---- descriptors

    /// Opens a file, with one descriptor that is counted.
    DiskFile openCounted(Supplier<DiskFile> opener) {
        reserve();
        var isOpened = false;
        try {
            var file = withDescriptor(opener);
            isOpened = true;
            return file;
        } finally {
            if (!isOpened) {
                withLock(() -> descriptors--);
            }
        }
    }

    /// Does what needs a descriptor for a moment. Where the system has none, some files are closed.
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

    /// A file that rested is open again.
    void onReopened(PooledFile file) {
        withLock(() -> open.add(file));
    }

    void close(PooledFile file, DiskFile handle) {
        try {
            handle.close();
        } finally {
            withLock(
                    () -> {
                        open.remove(file);
                        return descriptors--;
                    });
        }
    }

    private void reserve() {
        for (var pauses = 0; !tryReserve(); pauses++) {
            var candidates = leastRecentlyUsed();
            if (evictClean(candidates)) {
                continue;
            }
            // Whoever uses one may be flushing what was written: then there is one to close soon.
            var mayBecomeClean =
                    pauses < PAUSES_BEFORE_FLUSH
                            && candidates.stream().anyMatch(PooledFile::isInUse);
            if (!mayBecomeClean && evictDirty(candidates)) {
                continue;
            }
            if (pauses >= MAX_PAUSES) {
                throw new LogException.ResourcesExhaustedException(
                        Path.of(""), "open", new IOException(maxOpenFiles + " files are in use"));
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    private boolean tryReserve() {
        lock.lock();
        try {
            if (descriptors >= maxOpenFiles) {
                return false;
            }
            descriptors++;
            clock.incrementAndGet();
            return true;
        } finally {
            lock.unlock();
        }
    }

    private record LastUse(PooledFile file, int time) {}

    /// The open ones, longest unused first.
    private List<PooledFile> leastRecentlyUsed() {
        var uses =
                withLock(
                        () ->
                                open.stream()
                                        .map(file -> new LastUse(file, file.lastUse()))
                                        .toList());
        var latest = clock.get();
        return uses.stream()
                .sorted(Comparator.comparingInt(use -> use.time() - latest))
                .map(LastUse::file)
                .toList();
    }

    /// Closes those that were not used for longest. One that has to be flushed only if there is no
    /// other.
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

    /// Closes what no round has seen in use for long. One call at a time.
    synchronized void closeUnused() {
        rounds.add(clock.getAndIncrement());
        if (rounds.size() <= UNUSED_ROUNDS) {
            return;
        }
        int since = rounds.remove();
        var flushes = 0;
        for (var file : leastRecentlyUsed()) {
            if (file.lastUse() - since > 0) {
                return;
            }
            if (!file.tryEvict() && flushes++ < MAX_FLUSHES) {
                var _ = file.tryFlushAndEvict();
            }
        }
    }
}
