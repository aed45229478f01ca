// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.timing.PauseDetector;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Looks after a running quorum: free disk space, the library's division, a leader that does not
/// get done with its work, snapshots by time. Says in the log when the process stood still.
///
/// The division can be closed while its server and this process live on, and the last leader and
/// commit index it reports stay as they were: only its life cycle tells.
final class QuorumHealthMonitor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(QuorumHealthMonitor.class);
    private static final long CHECK_MS = 1_000;
    private static final long CHECK_LEADER_MS = 250;

    /// A check that comes later than this is worth a line: voters and brokers count on answers
    /// within two seconds.
    private static final long PAUSE_WARN_MS = 1_000;

    /// The pause between two attempts to hand over the controller role. The quorum takes no writes
    /// during an attempt.
    private static final long HAND_OVER_RETRY_MS = 10_000;

    private final RatisMetadataLog log;
    private final MetadataDiskReserve reserve;
    private final HaltCallback halt;
    private final ScheduledExecutorService timer;

    /// Whoever asks a disk that hangs for its free space waits as long as it hangs.
    private final ScheduledExecutorService leaderTimer;

    /// A snapshot may take longer than a check may wait.
    private final ScheduledExecutorService snapshotExecutor;

    /// Owned by the check of the leader.
    private final LeaderStallDetector stallDetector = new LeaderStallDetector();

    private final PauseDetector pauses = PauseDetector.instance();
    private volatile LongSupplier workAgeMs = () -> 0;
    private volatile LongSupplier toleratedWorkMs = () -> 0;

    private volatile Supplier<Set<Integer>> successors = Set::of;

    /// Owned by the check of the leader.
    private long handOverAtMs = Long.MIN_VALUE;

    /// When the last check ended; owned by the check.
    private long checkedNs = System.nanoTime();

    private QuorumHealthMonitor(
            RatisMetadataLog log, MetadataDiskReserve reserve, HaltCallback halt) {
        this.log = log;
        this.reserve = reserve;
        this.halt = halt;
        var threads = Thread.ofPlatform().daemon().name("weir-quorum-watch-", 0).factory();
        this.timer = Executors.newSingleThreadScheduledExecutor(threads);
        this.leaderTimer = Executors.newSingleThreadScheduledExecutor(threads);
        this.snapshotExecutor = Executors.newSingleThreadScheduledExecutor(threads);
    }

    static QuorumHealthMonitor start(
            RatisMetadataLog log, MetadataDiskReserve reserve, long snapshotMs, HaltCallback halt) {
        var monitor = new QuorumHealthMonitor(log, reserve, halt);
        monitor.schedulePeriodic(monitor.timer, CHECK_MS, monitor::check);
        monitor.leaderTimer.execute(monitor::runLeaderCheck);
        monitor.schedulePeriodic(monitor.snapshotExecutor, snapshotMs, log::snapshot);
        return monitor;
    }

    /// How long the node's oldest work beside the quorum's has been waiting. Called by one thread.
    ///
    /// @param newToleratedWorkMs the age that is normal, judging by the other nodes
    void setWorkAgeSuppliers(LongSupplier newWorkAgeMs, LongSupplier newToleratedWorkMs) {
        workAgeMs = newWorkAgeMs;
        toleratedWorkMs = newToleratedWorkMs;
    }

    /// Sets the source of the node ids that should replace this node as the leader.
    void setSuccessorSupplier(Supplier<Set<Integer>> newSuccessors) {
        successors = newSuccessors;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a failure is handled inside
    private void schedulePeriodic(ScheduledExecutorService threads, long ms, Runnable work) {
        threads.scheduleWithFixedDelay(() -> runOrHalt(work), ms, ms, TimeUnit.MILLISECONDS);
    }

    /// Often while this node leads or knows no leader, and else just to notice when it does.
    private void runLeaderCheck() {
        runOrHalt(this::checkLeader);
        try {
            var _ =
                    leaderTimer.schedule(
                            this::runLeaderCheck,
                            stallDetector.isWatching() || log.leaderHint().isEmpty()
                                    ? CHECK_LEADER_MS
                                    : CHECK_MS,
                            TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException _) {
            // The watch is over.
        }
    }

    private void runOrHalt(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException | Error e) {
            if (!timer.isShutdown()) {
                halt.halt("cannot look after the metadata quorum", e);
            }
        }
    }

    private void check() {
        if (timer.isShutdown()) {
            return;
        }
        var lateMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - checkedNs) - CHECK_MS;
        if (lateMs > PAUSE_WARN_MS) {
            LOG.warn("this process, or its machine, stood still for {} ms", lateMs);
        }
        if (reserve.isExhausted()) {
            halt.halt("the metadata disk is nearly full; free some space, then start again", null);
        }
        if (!log.isHealthy()) {
            halt.halt(MetadataStateMachine.STOPPED, null);
        }
        checkedNs = System.nanoTime();
    }

    private void checkLeader() {
        try {
            long nowMs = pauses.runningMs();
            long ageMs = workAgeMs.getAsLong();
            log.timeouts().update(ageMs);
            long toleratedMs =
                    Math.max(
                            toleratedWorkMs.getAsLong(),
                            LeaderStallDetector.MIN_TIMEOUT_MS + pauses.timeoutExtensionMs());
            if (log.isStalled(stallDetector, ageMs, toleratedMs, nowMs)) {
                // Act before logging: a blocked log may be the cause of the stall.
                log.resign();
                LOG.warn(
                        "this node is the controller and does not get done with its work: it makes"
                            + " way for another one; does its disk hang, or are the other voters"
                            + " away?");
            } else if (nowMs >= handOverAtMs && !successors.get().isEmpty()) {
                handOverAtMs = nowMs + HAND_OVER_RETRY_MS;
                log.transferLeadershipToHealthy(successors.get());
            }
        } catch (RuntimeException e) {
            // A division that is being closed answers no questions. The other check says why.
            LOG.debug("could not look after the leader", e);
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        leaderTimer.shutdownNow();
        snapshotExecutor.shutdownNow();
    }
}
