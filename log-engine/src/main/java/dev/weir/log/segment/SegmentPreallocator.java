// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

/// Preallocates zero-filled space at the end of an active segment's file, on a background thread
/// and in steps that double in size.
///
/// Appends then write to pages that are already in the page cache, in larger units than small
/// batches would create. If the zeros are also flushed, a flush of appended data changes no file
/// system metadata and is 2 to 4 times cheaper, at the cost of writing everything to disk twice.
///
/// Preallocation is only an optimization. If an append needs more space than is available, the
/// writer takes over and extends the file itself, and the current step stops. The two never write
/// to the same range: each chunk of zeros is appended under the lock, and only if the writer has
/// not taken over.
///
/// The log's writer calls [#beforeWrite], [#afterWrite] and [#stop]. At most one background task
/// runs at a time.
///
/// The steps double from 64 KiB up to 2 MiB (ADR 0012). For a topic with `durability=replicated`,
/// the zeros are not flushed, which saves 6 to 11% of the CPU time and over 40% of the bytes
/// written. Such a topic also skips preallocation for appends of [#LARGE_WRITE_BYTES] or more,
/// because preallocating lowered the throughput of 256 KiB batches from 902 to 612 MB/s.
final class SegmentPreallocator {

    private static final int CHUNK_BYTES = 1 << 20;

    /// Nothing is preallocated until the segment holds 1/128 of a step. Otherwise preallocated
    /// space would dominate the disk usage of many nearly idle partitions.
    private static final int MIN_FILL_DIVISOR = 128;

    private static final int BACK_OFF_STEPS = 4;
    private static final int FLUSH_EVERY_BYTES = 4 * CHUNK_BYTES;

    /// A write of at least this size allocates page cache in units as large as preallocation would.
    /// It does not trigger a step unless the zeros are flushed.
    static final int LARGE_WRITE_BYTES = 128 << 10;

    private final DiskFile file;
    private final long limitBytes;
    private final int maxStepBytes;
    private final PreallocationBudget budget;
    private final Executor background;
    private final Runnable onGrown;
    private final ReentrantLock lock = new ReentrantLock();
    // The bytes reserved from the budget that appends have not yet overwritten.
    private final AtomicLong reserved = new AtomicLong();
    private volatile long allocatedBytes;
    private volatile boolean taskPending;
    private volatile int stepBytes;
    private volatile boolean synced;
    // No step starts before appends reach this position. It is the backoff after an unsuccessful
    // step.
    private volatile long resumePosition;

    @GuardedBy("lock")
    private boolean takenOver;

    @GuardedBy("lock")
    private boolean stopped;

    /// @param limitBytes the file size beyond which nothing is preallocated
    /// @param onGrown called on the background thread after each step that extended the file
    SegmentPreallocator(
            DiskFile file,
            long limitBytes,
            StepConfig steps,
            PreallocationBudget budget,
            Executor background,
            Runnable onGrown) {
        this.file = file;
        this.limitBytes = limitBytes;
        this.stepBytes = steps.initialBytes();
        this.maxStepBytes = steps.maxBytes();
        this.synced = steps.synced();
        this.budget = budget;
        this.background = background;
        this.onGrown = onGrown;
        this.allocatedBytes = file.sizeBytes();
    }

    /// The sizes of the preallocation steps.
    ///
    /// @param initialBytes the size of the first step
    /// @param maxBytes the size at which steps stop doubling
    /// @param synced whether the zeros are flushed
    record StepConfig(int initialBytes, int maxBytes, boolean synced) {}

    /// Sets whether future steps are flushed.
    void setSynced(boolean enabled) {
        synced = enabled;
    }

    /// Returns the size of the next step, which the next segment uses as its first.
    int stepBytes() {
        return stepBytes;
    }

    /// Returns the size of the file, including preallocated space. Thread-safe.
    long allocatedBytes() {
        return allocatedBytes;
    }

    /// Takes over the budget reservation of a file that was preallocated before the segment was
    /// created.
    void adopt(long bytes) {
        reserved.addAndGet(bytes);
    }

    /// Must be called before a write that ends at `endPosition`. Stops the current step if the
    /// write extends the file.
    void beforeWrite(long endPosition) {
        if (endPosition <= allocatedBytes) {
            return;
        }
        lock.lock();
        try {
            takenOver = true;
        } finally {
            lock.unlock();
        }
    }

    /// Must be called after each write. May start the next step.
    ///
    /// @param writtenBytes the size of the write
    /// @param endPosition the position at which it ended
    /// @param mayStartStep whether the file will be flushed soon, so that zeros pay off
    void afterWrite(long writtenBytes, long endPosition, boolean mayStartStep) {
        var consumed = Math.min(writtenBytes, reserved.get());
        if (consumed > 0) {
            releaseReserved(consumed);
        }
        if (endPosition > allocatedBytes) {
            allocatedBytes = endPosition;
        }
        if (mayStartStep
                && !taskPending
                && (synced || writtenBytes < LARGE_WRITE_BYTES)
                && endPosition >= resumePosition
                && endPosition >= stepBytes / MIN_FILL_DIVISOR
                && allocatedBytes < limitBytes
                && allocatedBytes - endPosition < stepBytes / 4) {
            startStep();
        }
    }

    private void startStep() {
        lock.lock();
        try {
            if (stopped) {
                return;
            }
            takenOver = false;
        } finally {
            lock.unlock();
        }
        taskPending = true;
        try {
            background.execute(this::allocateStep);
        } catch (RejectedExecutionException e) {
            taskPending = false; // The executor is shutting down.
        }
    }

    /// Stops preallocation permanently. No zeros are written after this returns.
    void stop() {
        lock.lock();
        try {
            stopped = true;
        } finally {
            lock.unlock();
        }
        releaseReserved(reserved.get());
    }

    private void allocateStep() {
        try {
            var step = Math.min(stepBytes, limitBytes - allocatedBytes);
            if (step <= 0) {
                return;
            }
            if (!budget.tryReserve(step)) {
                resumePosition = allocatedBytes + stepBytes;
                return;
            }
            reserved.addAndGet(step);
            var grown = grow(step);
            if (grown < step) {
                // Appends are outpacing preallocation, so back off.
                resumePosition = allocatedBytes + BACK_OFF_STEPS * (long) stepBytes;
                releaseReserved(step - grown);
            }
            if (grown > 0) {
                stepBytes = (int) Math.min(maxStepBytes, 2L * stepBytes);
                onGrown.run();
            }
        } catch (LogException e) {
            // The disk is full or has failed. Appends report that themselves if it affects them.
            resumePosition = allocatedBytes + stepBytes;
            releaseReserved(reserved.get());
        } finally {
            taskPending = false;
        }
    }

    /// Extends the file and returns the number of bytes added, which is less than `step` if the
    /// writer took over or preallocation was stopped.
    private long grow(long step) {
        var grown = 0L;
        while (grown < step) {
            lock.lock();
            try {
                if (stopped || takenOver) {
                    return grown;
                }
                var from = file.sizeBytes();
                var chunk = Math.min(CHUNK_BYTES, step - grown);
                file.allocate(from, from + chunk);
                allocatedBytes = from + chunk;
                grown += chunk;
            } finally {
                lock.unlock();
            }
            // Flush in small amounts, because a flush of appended batches also waits for all
            // unflushed zeros.
            if (synced && (grown % FLUSH_EVERY_BYTES == 0 || grown == step)) {
                file.flush();
            }
        }
        return grown;
    }

    private void releaseReserved(long bytes) {
        for (var remaining = reserved.get(); remaining > 0; remaining = reserved.get()) {
            var part = Math.min(remaining, bytes);
            if (part <= 0) {
                return;
            }
            if (reserved.compareAndSet(remaining, remaining - part)) {
                budget.free(part);
                return;
            }
        }
    }
}
