// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Ensures that only one log per data directory is compacted at a time. A compaction pass needs
/// memory for its keys and competes with other I/O on the disk.
///
/// Waiting logs are served in rounds, and within a round the largest backlog comes first. A log
/// that starts to wait during a round joins the next one, so large logs cannot starve a small one.
/// An urgent log, whose appends depend on the compaction, precedes all others.
///
/// The bytes that compaction reads grow with the size of the log times the number of passes. A
/// topic with many times more keys than a pass can hold therefore needs a larger heap, or more
/// partitions (ADR 0017).
///
/// Thread-safe. The queues are bounded because each partition waits at most once.
public final class CompactionScheduler {

    /// A smaller backlog is normal, because evenly loaded partitions become due together.
    private static final long LARGE_BACKLOG_BYTES = 256 << 20;

    private record Waiter(long backlogBytes, BooleanSupplier isUrgent, Runnable onAcquired) {}

    private final Executor executor;
    private final ArrayDeque<Waiter> currentRound = new ArrayDeque<>();
    private final List<Waiter> nextRound = new ArrayList<>();
    private boolean isBusy;

    /// @param executor runs the compaction passes; must never reject a task
    public CompactionScheduler(Executor executor) {
        this.executor = executor;
    }

    /// Acquires the directory's compaction permit and returns `true`, or queues the caller and
    /// returns `false` if the permit is in use.
    ///
    /// @param backlogBytes the size of the segments that the log has to compact
    /// @param isUrgent called on any thread while the caller waits; must not block
    /// @param onAcquired runs once when a queued caller is granted the permit; the caller must
    ///   [#release] it even if it no longer needs it
    public synchronized boolean tryAcquire(
            long backlogBytes, BooleanSupplier isUrgent, Runnable onAcquired) {
        if (isBusy) {
            nextRound.add(new Waiter(backlogBytes, isUrgent, onAcquired));
            return false;
        }
        isBusy = true;
        return true;
    }

    /// Releases the permit and grants it to the next caller, whose callback runs on this thread.
    public void release() {
        takeNext().ifPresent(next -> next.onAcquired().run());
    }

    private synchronized Optional<Waiter> takeNext() {
        if (currentRound.isEmpty()) {
            nextRound.sort(Comparator.comparingLong(Waiter::backlogBytes).reversed());
            currentRound.addAll(nextRound);
            nextRound.clear();
        }
        var next = firstUrgent().or(() -> waiters().findFirst());
        isBusy = next.isPresent();
        if (isBusy && !currentRound.remove(next.get())) {
            nextRound.remove(next.get());
        }
        return next;
    }

    /// Returns whether an urgent log or a large backlog is waiting for the running pass.
    public synchronized boolean isCongested() {
        return firstUrgent().isPresent()
                || waiters().mapToLong(Waiter::backlogBytes).sum() >= LARGE_BACKLOG_BYTES;
    }

    private Optional<Waiter> firstUrgent() {
        return waiters().filter(each -> each.isUrgent().getAsBoolean()).findFirst();
    }

    private Stream<Waiter> waiters() {
        return Stream.concat(currentRound.stream(), nextRound.stream());
    }

    public void execute(Runnable task) {
        executor.execute(task);
    }
}
