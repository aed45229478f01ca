// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import dev.weir.log.LogException;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongConsumer;

/// A file of a [PooledDisk]: open to its owner, and to the system while it is used.
///
/// **Threading:** any thread. A use counts itself in and out; only while nobody is counted the file
/// is closed.
final class PooledFile implements DiskFile {

    /// Closed by the pool, to be opened by the next use.
    private static final int EVICTED = -1;

    /// The pool is taking the handle away: a matter of a few instructions.
    private static final int EVICTING = -2;

    /// Closed by its owner. Those who are still counted lower it no further than a few.
    private static final int CLOSED = Integer.MIN_VALUE / 2;

    /// No write has this number, and each flush of everything covers it.
    private static final int CLEAN = -1;

    private final FileDescriptorPool pool;
    private final Path originalPath;
    private final Function<PooledFile, DiskFile> reopen;

    /// Those who use the handle now, or one of the states above.
    private final AtomicInteger users = new AtomicInteger();

    // Published by the count of users.
    private @Nullable DiskFile handle;

    /// The pool's number of the last write since a flush of this file began, or [#CLEAN].
    private volatile int dirtyEpoch = CLEAN;

    private volatile long evictedSizeBytes;

    /// The pool's time of the last use. A race costs a place in a row.
    private int lastUse;

    /// The pool's, under its lock: `null` once the name is another file's or nobody's.
    FileDescriptorPool.@Nullable Name name;

    /// @param opened counted by the pool
    /// @param reopen opens it by its present name, counted by the pool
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
        pool.add(this, path);
    }

    /// The handle, until [#release].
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
            throw new IllegalStateException("used while it rests: " + originalPath);
        }
        return current;
    }

    /// Whether something was written that no flush covers.
    private boolean isDirty() {
        return !pool.isFlushed(dirtyEpoch);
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

    /// Closes it for now, if nobody uses it and nothing is to be flushed.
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

    /// The same, after a flush.
    boolean tryFlushAndEvict() {
        if (!users.compareAndSet(0, 1)) {
            return false;
        }
        try {
            flush(currentHandle());
        } catch (LogException.DiskFailedException _) {
            // The disk behind has stopped: nothing that was written here will be believed, and what
            // can be read does not depend on this handle.
            dirtyEpoch = CLEAN;
        } finally {
            release();
        }
        return tryEvict();
    }

    private void flush(DiskFile current) {
        // First: what is written from now on may not be covered.
        dirtyEpoch = CLEAN;
        var isFlushed = false;
        try {
            current.flush();
            isFlushed = true;
        } finally {
            if (!isFlushed) {
                dirtyEpoch = pool.writeEpoch();
            }
        }
    }

    private void releaseAfterWrite() {
        // Asked for after the write returned: a flush of everything that began before covers it.
        var epoch = pool.writeEpoch();
        if (dirtyEpoch != epoch) {
            dirtyEpoch = epoch;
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
