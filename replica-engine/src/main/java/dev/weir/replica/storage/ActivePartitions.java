// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.replica.shell.LocalPartition;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/// Divides the open partitions of a data directory into *active* and *idle* ones. Periodic tasks
/// visit only the active ones, so their cost does not grow with the number of idle partitions (ADR
/// 0051).
///
/// The data directory periodically writes its checkpoint files, and then calls [#onCheckpoint]. At
/// that point, a partition becomes idle if all of the following hold:
///
/// - It has processed no event during the last [#QUIET_CHECKPOINTS] checkpoint intervals.
/// - It is not waiting for anything and has no problem to report ([LocalPartition#isQuiescent]).
/// - It has nothing to checkpoint, and neither retention nor compaction is due.
///
/// A partition becomes active again with its next event, when retention or compaction is due, or
/// through [#activate].
///
/// Thread-safe. [#onCheckpoint] and [#activateDue] must be called by one thread.
final class ActivePartitions {
    /// Long enough for every task that runs each few seconds to see a partition's final state.
    static final int QUIET_CHECKPOINTS = 10;

    private static final int IDLE = -1;

    private final Predicate<LocalPartition> isRegistered;
    private final Runnable onActivated;
    private final Map<LocalPartition, Activity> all = new ConcurrentHashMap<>();

    /// Sorted, so that a simulation is deterministic. Unlike a hash table, it also shrinks.
    private final Set<Activity> active =
            new ConcurrentSkipListSet<>(Comparator.comparingLong(each -> each.sequence));

    /// Includes all that want ticks. Usually these are few, even if thousands are being written.
    private final Set<Activity> ticking =
            new ConcurrentSkipListSet<>(Comparator.comparingLong(each -> each.sequence));

    private final AtomicLong nextSequence = new AtomicLong();
    private final AtomicLong checkpoints = new AtomicLong();

    /// A lower bound of the `cleanupMs` of all idle partitions.
    private long earliestCleanupMs = Long.MAX_VALUE;

    /// @param isRegistered returns whether lookups find this instance of its partition
    /// @param onActivated called whenever a partition becomes active; must not block
    ActivePartitions(Predicate<LocalPartition> isRegistered, Runnable onActivated) {
        this.isRegistered = isRegistered;
        this.onActivated = onActivated;
    }

    /// Tracks a partition until it is closed. Call it before the first turn.
    void add(LocalPartition partition) {
        var activity = new Activity(partition, nextSequence.getAndIncrement());
        all.put(partition, activity);
        partition.setTurnListener(activity::activate);
        activity.activate();
    }

    /// Makes a partition active after a change that happened outside its turns.
    void activate(LocalPartition partition) {
        var activity = all.get(partition);
        if (activity != null) {
            activity.activate();
        }
    }

    boolean isEmpty() {
        return active.isEmpty();
    }

    boolean isIdle(LocalPartition partition) {
        var activity = all.get(partition);
        return activity != null && activity.quietCheckpoints.get() == IDLE;
    }

    /// Returns the active partitions.
    List<LocalPartition> list() {
        return matching(_ -> true);
    }

    /// Returns the active partitions that satisfy a condition.
    List<LocalPartition> matching(Predicate<LocalPartition> condition) {
        var partitions = new ArrayList<LocalPartition>();
        for (var each : active) {
            if (condition.test(each.partition) && isRegistered.test(each.partition)) {
                partitions.add(each.partition);
            }
        }
        return partitions;
    }

    /// Returns the partitions that [want ticks][LocalPartition#wantsTicks]. Must be called by one
    /// thread.
    List<LocalPartition> wantingTicks() {
        var partitions = new ArrayList<LocalPartition>();
        for (var each : List.copyOf(ticking)) {
            if (!each.partition.wantsTicks() || !all.containsKey(each.partition)) {
                ticking.remove(each);
                each.isTicking = false;
                // A turn may have ended since the check.
                each.startTicksIfWanted();
            } else if (isRegistered.test(each.partition)) {
                partitions.add(each.partition);
            }
        }
        return partitions;
    }

    /// Returns the number of calls of [#onCheckpoint] so far.
    long checkpointCount() {
        return checkpoints.get();
    }

    /// Returns the partitions that have been active at any time since [#checkpointCount] had this
    /// value.
    List<LocalPartition> activeSince(long checkpointCount) {
        return all.values().stream()
                .filter(each -> each.idleSinceCheckpoint >= checkpointCount)
                .sorted(Comparator.comparingLong(each -> each.sequence))
                .map(each -> each.partition)
                .filter(isRegistered)
                .toList();
    }

    /// Lets partitions become idle, and forgets the closed ones. Call it after each checkpoint.
    ///
    /// @param isComplete whether all checkpoint files were written; if not, no partition becomes
    ///   idle
    void onCheckpoint(boolean isComplete, long wallMs) {
        checkpoints.incrementAndGet();
        for (var each : List.copyOf(active)) {
            if (each.partition.isClosed() && !isRegistered.test(each.partition)) {
                all.remove(each.partition);
                active.remove(each);
            } else if (isComplete && each.tryDeactivate(wallMs)) {
                earliestCleanupMs = Math.min(earliestCleanupMs, each.cleanupMs);
            }
        }
    }

    /// Activates the idle partitions whose retention or compaction is due.
    void activateDue(long wallMs) {
        if (wallMs < earliestCleanupMs) {
            return;
        }
        earliestCleanupMs = Long.MAX_VALUE;
        for (var each : all.values()) {
            if (each.cleanupMs <= wallMs) {
                each.cleanupMs = Long.MAX_VALUE;
                each.activate();
            }
            earliestCleanupMs = Math.min(earliestCleanupMs, each.cleanupMs);
        }
    }

    /// The state of one partition. Its monitor orders the partition's insertions and removals.
    private final class Activity {
        final LocalPartition partition;
        final long sequence;

        /// The checkpoints since the last turn, or [#IDLE].
        final AtomicInteger quietCheckpoints = new AtomicInteger(IDLE);

        volatile long idleSinceCheckpoint;
        volatile boolean isTicking;

        /// The wall-clock time at which the idle partition needs a cleanup.
        long cleanupMs = Long.MAX_VALUE;

        Activity(LocalPartition partition, long sequence) {
            this.partition = partition;
            this.sequence = sequence;
        }

        void startTicksIfWanted() {
            if (!isTicking && partition.wantsTicks() && all.containsKey(partition)) {
                isTicking = true;
                ticking.add(this);
            }
        }

        /// Marks the partition active, and starts its ticks if it needs them.
        void activate() {
            startTicksIfWanted();
            if (quietCheckpoints.get() != 0 && quietCheckpoints.getAndSet(0) == IDLE) {
                synchronized (this) {
                    idleSinceCheckpoint = Long.MAX_VALUE;
                    active.add(this);
                }
                onActivated.run();
            }
        }

        boolean tryDeactivate(long wallMs) {
            int quiet =
                    quietCheckpoints.updateAndGet(count -> Math.min(count + 1, QUIET_CHECKPOINTS));
            if (quiet < QUIET_CHECKPOINTS
                    || partition.isClosed()
                    || !isRegistered.test(partition)
                    || !partition.log().isCheckpointed()
                    || !partition.isQuiescent()) {
                return false;
            }
            long dueMs = partition.nextCleanupMs(wallMs);
            synchronized (this) {
                // A turn that has ended during the checks above has reset the counter.
                if (dueMs <= wallMs || !quietCheckpoints.compareAndSet(quiet, IDLE)) {
                    return false;
                }
                cleanupMs = dueMs;
                idleSinceCheckpoint = checkpoints.get();
                active.remove(this);
                return true;
            }
        }
    }
}
