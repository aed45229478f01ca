// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.log.error.LogException;
import dev.weir.log.quarantine.ReplacedLog;
import dev.weir.replica.core.ReplicaStateMachine;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.status.ReplicaStateSnapshot;
import dev.weir.replica.quarantine.RecordDisposer;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Determines when a replica that is replacing its log with a fresh copy from the leader no longer
/// needs the old log ([ReplacedLog]). The old log stays on disk during the copy, in case the
/// leader's records turn out to be damaged.
///
/// - When the copy is complete, the monitor passes the old log to [RecordDisposer], which decides
///   whether to delete it or keep it.
/// - After an unclean election, the monitor passes it on without waiting for the copy. The new
///   leader may lack some of the old records, so waiting might never bring them back.
/// - If the copy stalls, the monitor marks the old log as overdue, to alert the operator.
///
/// Used only on the partition's serial executor, except for [#reload]. Disk I/O runs on other
/// threads.
final class ReplacedLogMonitor {

    /// How long a copy may make no progress before its old log is reported to the operator.
    static final long STALL_MS = TimeUnit.MINUTES.toMillis(5);

    /// The minimum interval between two tasks, which delays the retry of one that failed.
    private static final long RETRY_MS = 1_000;

    private final PartitionLog log;
    private final PartitionContext context;
    private volatile List<ReplacedLog> replaced = List.of();
    private volatile boolean isRunning;
    private long nextTaskMs = Long.MIN_VALUE;

    /// The log end offset at the time `progressMs`, or -1 if no copy is being watched.
    private long copiedEnd = -1;

    private long progressMs;

    /// Blocks on the disk.
    ReplacedLogMonitor(PartitionLog log, PartitionContext context) {
        this.log = log;
        this.context = context;
        reload();
    }

    /// Reads the partition's replaced logs. Thread-safe; blocks on the disk.
    synchronized void reload() {
        replaced = log.directory().quarantine().replaced(log.partition());
    }

    /// Returns whether [#check] must be called regularly.
    boolean wantsTicks() {
        return !replaced.isEmpty();
    }

    /// Starts the work that is due. Must not be called during a reset, when the state machine still
    /// describes the old log.
    ///
    /// @param view the current state of `replica`
    void check(ReplicaStateMachine replica, ReplicaStateSnapshot view) {
        var current = replaced;
        if (current.isEmpty()) {
            copiedEnd = -1;
            return;
        }
        long nowMs = context.clocks().monotonicMs();
        boolean isCopying = replica.matchesLeader() && view.role() instanceof ReplicaRole.Follower;
        if (copiedEnd < 0 || (isCopying && view.logEndOffset() != copiedEnd)) {
            copiedEnd = view.logEndOffset();
            progressMs = nowMs;
        }
        if (isRunning || nowMs < nextTaskMs) {
            return;
        }
        int uncleanEpoch = replica.uncleanEpoch();
        var steps = new ArrayList<Runnable>();
        for (var old : current) {
            var origin = old.origin();
            // The old log may end in uncommitted records, which a later leader lacks.
            boolean isCopied =
                    (isCopying && view.logEndOffset() >= origin.endOffset())
                            || (!origin.wasElectable() && view.isr().contains(view.nodeId()));
            // Without a leader, a salvage may still need the old log.
            if (replica.matchesLeader() && (isCopied || uncleanEpoch > origin.reconciledEpoch())) {
                steps.add(() -> RecordDisposer.onCopyEnded(log.directory(), old, uncleanEpoch));
            } else if (!old.isOverdue() && nowMs - progressMs >= STALL_MS) {
                steps.add(() -> log.directory().quarantine().markOverdue(old));
            }
        }
        if (!steps.isEmpty()) {
            isRunning = true;
            nextTaskMs = nowMs + RETRY_MS;
            context.threads().blockingIo().execute(() -> run(steps));
        }
    }

    private void run(List<Runnable> steps) {
        try {
            steps.forEach(Runnable::run);
            reload();
        } catch (LogException e) {
            context.onLogFailure().accept(e);
        } finally {
            isRunning = false;
        }
    }
}
