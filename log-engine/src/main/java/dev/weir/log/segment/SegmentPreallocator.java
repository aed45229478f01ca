// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.LogException;
import dev.weir.log.disk.DiskFile;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

/// The zero-filled space ahead of a head, made in growing steps by a background thread.
///
/// Writing into it finds its pages in memory, in larger pieces than batches would make. Where it is
/// synced too, a flush of what is written there changes no file-system structure, which is 2 to 4
/// times cheaper, and the disk has written everything twice.
///
/// It is only ever a help: a writer that needs more than there is takes over and grows the file
/// itself, and the step under way stops. The two never write to one place: each chunk of zeros goes
/// behind the end of the file under the lock, and only while the writer has not taken over.
///
/// **Threading:** [#beforeWrite], [#afterWrite], [#stop] by the log's writer; one background task
/// at a time.
final class SegmentPreallocator {

    private static final int CHUNK_BYTES = 1 << 20;

    /// No space is made for a head that holds less than this part of a step: it is one of many that
    /// take a record now and then, and the space would be most of what it takes.
    private static final int MIN_FILL_DIVISOR = 128;

    private static final int BACK_OFF_STEPS = 4;
    private static final int FLUSH_EVERY_BYTES = 4 * CHUNK_BYTES;

    /// A write of this size makes pages as large as zeros would: where no flush gains by them, they
    /// would only be written over.
    static final int LARGE_WRITE_BYTES = 128 << 10;

    private final DiskFile file;
    private final long limitBytes;
    private final int maxStepBytes;
    private final PreallocationBudget budget;
    private final Executor background;
    private final Runnable onGrown;
    private final ReentrantLock lock = new ReentrantLock();
    // Reserved from the budget and not yet written over.
    private final AtomicLong reserved = new AtomicLong();
    private volatile long allocatedBytes;
    private volatile boolean taskPending;
    private volatile int stepBytes;
    private volatile boolean synced;
    // No step begins before the head is here: after one that did not help, the next would not.
    private volatile long resumePosition;
    private boolean takenOver; // guarded by lock
    private boolean stopped; // guarded by lock

    /// @param limitBytes never allocates above this size
    /// @param onGrown told by the background thread after each step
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

    /// @param initialBytes the next step
    /// @param maxBytes where doubling ends
    /// @param synced whether steps are flushed
    record StepConfig(int initialBytes, int maxBytes, boolean synced) {}

    /// Whether steps are flushed from now on.
    void setSynced(boolean enabled) {
        synced = enabled;
    }

    /// The size of the next step: a following segment begins with it.
    int stepBytes() {
        return stepBytes;
    }

    /// Counts space that came with the file.
    void adopt(long bytes) {
        reserved.addAndGet(bytes);
    }

    /// To be called before a write that ends here.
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

    /// To be called after a write; may start the next step.
    ///
    /// @param writtenBytes how many were written
    /// @param endPosition where they ended
    void afterWrite(long writtenBytes, long endPosition) {
        var consumed = Math.min(writtenBytes, reserved.get());
        if (consumed > 0) {
            releaseReserved(consumed);
        }
        if (endPosition > allocatedBytes) {
            allocatedBytes = endPosition;
        }
        if (!taskPending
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
            taskPending = false; // The directory is closing.
        }
    }

    /// Stops for good. On return no zeros will be written any more.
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
                // The writer is faster than zeros can be made.
                resumePosition = allocatedBytes + BACK_OFF_STEPS * (long) stepBytes;
                releaseReserved(step - grown);
            }
            if (grown > 0) {
                stepBytes = (int) Math.min(maxStepBytes, 2L * stepBytes);
                onGrown.run();
            }
        } catch (LogException e) {
            // Full or failed: the writer will meet it itself if it matters.
            resumePosition = allocatedBytes + stepBytes;
            releaseReserved(reserved.get());
        } finally {
            taskPending = false;
        }
    }

    /// @return bytes allocated; fewer than asked for if the writer took over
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
            // Now and then, because a flush of the batches waits for all the zeros there are.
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
