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
    private static final int RESTING = -1;

    /// The pool is taking the handle away: a matter of a few instructions.
    private static final int LEAVING = -2;

    /// Closed by its owner. Those who are still counted lower it no further than a few.
    private static final int ENDED = Integer.MIN_VALUE / 2;

    /// No write has this number, and each flush of everything covers it.
    private static final int CLEAN = -1;

    private final FilePool pool;
    private final Path openedAs;
    private final Function<PooledFile, DiskFile> reopen;

    /// Those who use the handle now, or one of the states above.
    private final AtomicInteger users = new AtomicInteger();

    // Published by the count of users.
    private @Nullable DiskFile handle;

    /// The pool's number of the last write since a flush of this file began, or [#CLEAN].
    private volatile int dirtyWrite = CLEAN;

    private volatile long restingBytes;

    /// The pool's time of the last use. A race costs a place in a row.
    private int lastUse;

    /// The pool's, under its lock: `null` once the name is another file's or nobody's.
    FilePool.@Nullable Name name;

    /// @param opened counted by the pool
    /// @param reopen opens it by its present name, counted by the pool
    PooledFile(FilePool pool, Path path, DiskFile opened, Function<PooledFile, DiskFile> reopen) {
        this.pool = pool;
        this.openedAs = path;
        this.handle = opened;
        this.reopen = reopen;
        this.lastUse = pool.now();
        pool.add(this, path);
    }

    /// The handle, until [#done].
    DiskFile use() {
        for (var count = users.get(); ; count = users.get()) {
            if (count >= 0) {
                if (users.compareAndSet(count, count + 1)) {
                    break;
                }
            } else if (count == RESTING) {
                wake();
            } else if (count == LEAVING) {
                Thread.onSpinWait();
            } else {
                throw new LogException.LogClosedException(openedAs);
            }
        }
        var now = pool.now();
        if (lastUse != now) {
            lastUse = now;
        }
        return held();
    }

    private DiskFile held() {
        var current = handle;
        if (current == null) {
            throw new IllegalStateException("used while it rests: " + openedAs);
        }
        return current;
    }

    /// Whether something was written that no flush covers.
    private boolean isDirty() {
        return !pool.isFlushed(dirtyWrite);
    }

    void done() {
        users.decrementAndGet();
    }

    private synchronized void wake() {
        if (users.get() == RESTING) {
            handle = reopen.apply(this);
            pool.isOpen(this);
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
    boolean tryRest() {
        if (isDirty() || !users.compareAndSet(0, LEAVING)) {
            return false;
        }
        var current = held();
        if (isDirty() || !pool.isNamed(this)) {
            users.set(0);
            return false;
        }
        restingBytes = current.sizeBytes();
        handle = null;
        users.set(RESTING);
        pool.close(this, current);
        return true;
    }

    /// The same, after a flush.
    boolean tryFlushAndRest() {
        if (!users.compareAndSet(0, 1)) {
            return false;
        }
        try {
            flush(held());
        } catch (LogException.DiskFailedException _) {
            // The disk behind has stopped: nothing that was written here will be believed, and what
            // can be read does not depend on this handle.
            dirtyWrite = CLEAN;
        } finally {
            done();
        }
        return tryRest();
    }

    private void flush(DiskFile current) {
        // First: what is written from now on may not be covered.
        dirtyWrite = CLEAN;
        var isFlushed = false;
        try {
            current.flush();
            isFlushed = true;
        } finally {
            if (!isFlushed) {
                dirtyWrite = pool.writes();
            }
        }
    }

    private void wrote() {
        // Asked for after the write returned: a flush of everything that began before covers it.
        var write = pool.writes();
        if (dirtyWrite != write) {
            dirtyWrite = write;
        }
        done();
    }

    @Override
    public Path path() {
        return openedAs;
    }

    @Override
    public long sizeBytes() {
        if (users.get() == RESTING) {
            return restingBytes;
        }
        var current = use();
        try {
            return current.sizeBytes();
        } finally {
            done();
        }
    }

    @Override
    public void allocate(long fromBytes, long toBytes) {
        var current = use();
        try {
            current.allocate(fromBytes, toBytes);
        } finally {
            wrote();
        }
    }

    @Override
    public void write(long position, ByteBuffer... sources) {
        var current = use();
        try {
            current.write(position, sources);
        } finally {
            wrote();
        }
    }

    @Override
    public int read(long position, ByteBuffer destination) {
        var current = use();
        try {
            return current.read(position, destination);
        } finally {
            done();
        }
    }

    @Override
    public int read(long position, ByteBuffer destination, LongConsumer onUnreadable) {
        var current = use();
        try {
            return current.read(position, destination, onUnreadable);
        } finally {
            done();
        }
    }

    @Override
    public void flush() {
        var current = use();
        try {
            flush(current);
        } finally {
            done();
        }
    }

    @Override
    public void trimTo(long sizeBytes) {
        var current = use();
        try {
            current.trimTo(sizeBytes);
        } finally {
            wrote();
        }
    }

    @Override
    public MappedBytes map(long bytes) {
        var current = use();
        try {
            return current.map(bytes);
        } finally {
            done();
        }
    }

    @Override
    public synchronized void close() {
        var count = users.get();
        while (count == LEAVING
                || (count >= RESTING && !users.compareAndSet(count, ENDED + count))) {
            Thread.onSpinWait();
            count = users.get();
        }
        if (count < RESTING) {
            return;
        }
        pool.remove(this);
        if (count >= 0) {
            pool.close(this, held());
        }
    }
}
