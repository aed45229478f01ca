// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import dev.weir.log.error.LogException;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongConsumer;

/// A file of a [PooledDisk]. Its file descriptor can be closed while the file is idle and is
/// reopened on the next use.
///
/// Thread-safe. Each operation increments a usage count, and the pool evicts the file only while
/// that count is zero.
final class PooledFile implements DiskFile {

    /// The pool has closed the descriptor; the next use reopens it.
    private static final int EVICTED = -1;

    /// The pool is removing the descriptor. This state is brief, so other threads spin.
    private static final int EVICTING = -2;

    /// The owner has closed the file. The value is far from the other states, so that releases by
    /// remaining users cannot reach them.
    private static final int CLOSED = Integer.MIN_VALUE / 2;

    /// The epoch of a file without unflushed writes. It is lower than that of any write, so it
    /// always counts as flushed.
    private static final int CLEAN = -1;

    private final FileDescriptorPool pool;
    private final Path originalPath;
    private final Function<PooledFile, DiskFile> reopen;

    /// The number of operations that are using the descriptor, or one of the negative states above.
    private final AtomicInteger users = new AtomicInteger();

    // Published through `users`.
    private @Nullable DiskFile handle;

    /// The pool's write epoch of the last write since a flush of this file began, or [#CLEAN].
    private final AtomicInteger dirtyEpoch = new AtomicInteger(CLEAN);

    /// The volume that reports the errors of all writes through this object, if there is one.
    private final Disk.@Nullable Volume volume;

    private volatile long evictedSizeBytes;

    /// The pool's clock at the last use. Not volatile, because a race affects only the LRU order.
    private int lastUse;

    /// @param opened the open file, whose descriptor the pool has already counted
    /// @param reopen reopens the file under its current name, with a descriptor that the pool
    ///   counts
    PooledFile(
            FileDescriptorPool pool,
            Path path,
            DiskFile opened,
            Function<PooledFile, DiskFile> reopen) {
        this.pool = pool;
        this.originalPath = path;
        this.handle = opened;
        this.reopen = reopen;
        this.lastUse = pool.clock();
        this.volume = pool.sharedVolume();
        pool.add(this, path);
    }

    /// Returns the underlying file, reopening it if necessary. It is not evicted until [#release].
    DiskFile acquire() {
        for (var count = users.get(); ; count = users.get()) {
            if (count >= 0) {
                if (users.compareAndSet(count, count + 1)) {
                    break;
                }
            } else if (count == EVICTED) {
                reopenIfEvicted();
            } else if (count == EVICTING) {
                Thread.onSpinWait();
            } else {
                throw new LogException.LogClosedException(originalPath);
            }
        }
        var now = pool.clock();
        if (lastUse != now) {
            lastUse = now;
        }
        return currentHandle();
    }

    private DiskFile currentHandle() {
        var current = handle;
        if (current == null) {
            throw new IllegalStateException(
                    "the file was used while its descriptor was evicted: " + originalPath);
        }
        return current;
    }

    /// Returns whether the file has writes that no flush covers.
    private boolean isDirty() {
        return !pool.isFlushed(dirtyEpoch.get());
    }

    void release() {
        users.decrementAndGet();
    }

    private synchronized void reopenIfEvicted() {
        if (users.get() == EVICTED) {
            handle = reopen.apply(this);
            pool.onReopened(this);
            users.set(0);
        }
    }

    int lastUse() {
        return lastUse;
    }

    boolean isInUse() {
        return users.get() > 0;
    }

    /// Closes the descriptor if the file is idle, has no unflushed writes and can be reopened by
    /// name. Returns whether it did.
    boolean tryEvict() {
        if (isDirty() || !users.compareAndSet(0, EVICTING)) {
            return false;
        }
        var current = currentHandle();
        if (isDirty() || !pool.isNamed(this)) {
            users.set(0);
            return false;
        }
        evictedSizeBytes = current.sizeBytes();
        handle = null;
        users.set(EVICTED);
        pool.close(this, current);
        return true;
    }

    /// Like [#tryEvict], but flushes an idle file first.
    boolean tryFlushAndEvict() {
        if (!users.compareAndSet(0, 1)) {
            return false;
        }
        try {
            flush(currentHandle());
        } catch (LogException.DiskFailedException _) {
            // The underlying disk has stopped, so these writes will never count as durable, and
            // reads do not depend on this descriptor.
            dirtyEpoch.set(CLEAN);
        } finally {
            release();
        }
        return tryEvict();
    }

    private void flush(DiskFile current) {
        // Reset before the flush, because it may not cover writes that complete from now on.
        dirtyEpoch.set(CLEAN);
        var isFlushed = false;
        try {
            current.flush();
            isFlushed = true;
        } finally {
            if (!isFlushed) {
                dirtyEpoch.accumulateAndGet(pool.writeEpoch(), Math::max);
            }
        }
    }

    private void releaseAfterWrite() {
        // Read the epoch after the write has returned, so that only a volume flush that begins
        // later counts as covering it.
        var epoch = pool.writeEpoch();
        if (dirtyEpoch.get() != epoch) {
            dirtyEpoch.accumulateAndGet(epoch, Math::max);
        }
        release();
    }

    @Override
    public Path path() {
        return originalPath;
    }

    @Override
    public long sizeBytes() {
        if (users.get() == EVICTED) {
            return evictedSizeBytes;
        }
        var current = acquire();
        try {
            return current.sizeBytes();
        } finally {
            release();
        }
    }

    @Override
    public void allocate(long fromBytes, long toBytes) {
        var current = acquire();
        try {
            current.allocate(fromBytes, toBytes);
        } finally {
            releaseAfterWrite();
        }
    }

    @Override
    public void write(long position, ByteBuffer... sources) {
        var current = acquire();
        try {
            current.write(position, sources);
        } finally {
            releaseAfterWrite();
        }
    }

    /// Counts as a write, so the descriptor stays open until a flush has drained the buffer.
    @Override
    public boolean writeBehind(long position, byte[] bytes) {
        var current = acquire();
        try {
            return current.writeBehind(position, bytes);
        } finally {
            releaseAfterWrite();
        }
    }

    @Override
    public void drain() {
        if (users.get() == EVICTED) {
            return;
        }
        var current = acquire();
        try {
            current.drain();
        } finally {
            release();
        }
    }

    @Override
    public int read(long position, ByteBuffer destination) {
        var current = acquire();
        try {
            return current.read(position, destination);
        } finally {
            release();
        }
    }

    @Override
    public int read(long position, ByteBuffer destination, LongConsumer onUnreadable) {
        var current = acquire();
        try {
            return current.read(position, destination, onUnreadable);
        } finally {
            release();
        }
    }

    @Override
    public void flush() {
        if (FlushGroup.isRunningOn(volume)) {
            int epoch = dirtyEpoch.get();
            // A file is also marked as clean while another thread is still flushing it.
            if (epoch == CLEAN || !pool.isFlushed(epoch)) {
                FlushGroup.awaitFlush();
            }
            return;
        }
        var current = acquire();
        try {
            flush(current);
        } finally {
            release();
        }
    }

    @Override
    public void trimTo(long sizeBytes) {
        var current = acquire();
        try {
            current.trimTo(sizeBytes);
        } finally {
            releaseAfterWrite();
        }
    }

    @Override
    public MappedBytes map(long bytes) {
        var current = acquire();
        try {
            return current.map(bytes);
        } finally {
            release();
        }
    }

    @Override
    public synchronized void close() {
        var count = users.get();
        while (count == EVICTING
                || (count >= EVICTED && !users.compareAndSet(count, CLOSED + count))) {
            Thread.onSpinWait();
            count = users.get();
        }
        if (count < EVICTED) {
            return;
        }
        pool.remove(this);
        if (count >= 0) {
            pool.close(this, currentHandle());
        }
    }
}
