// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.timing.PauseDetector;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// A background watchdog for this node's own member of the metadata quorum. It halts the node if
/// Ratis (the Raft library) has stopped, and makes the node step down if it stalls as leader. It
/// also takes periodic snapshots and logs process pauses.
///
/// Ratis can close its division (this node's member of the Raft group) while the server keeps
/// running and keeps reporting the last leader and commit index. Only the division's lifecycle
/// state reveals this.
final class QuorumMemberWatchdog implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(QuorumMemberWatchdog.class);
    private static final long CHECK_MS = 1_000;
    private static final long CHECK_LEADER_MS = 250;

    /// A check that is later than this is logged, because voters and brokers expect responses
    /// within two seconds.
    private static final long PAUSE_WARN_MS = 1_000;

    /// The delay between two attempts to transfer the controller role. The quorum accepts no writes
    /// during an attempt.
    private static final long HAND_OVER_RETRY_MS = 10_000;

    private final RatisMetadataLog log;
    private final HaltCallback halt;
    private final ScheduledExecutorService timer;

    /// Separate from `timer`, which blocks when it queries the free space of a hung disk.
    private final ScheduledExecutorService leaderTimer;

    /// Separate from `timer`, so that a slow snapshot does not delay the checks.
    private final ScheduledExecutorService snapshotExecutor;

    /// Accessed only on `leaderTimer`.
    private final LeaderStallDetector stallDetector = new LeaderStallDetector();

    private final PauseDetector pauses = PauseDetector.instance();
    private final List<Runnable> otherChecks = new CopyOnWriteArrayList<>();
    private volatile LongSupplier workAgeMs = () -> 0;
    private volatile LongSupplier toleratedWorkMs = () -> 0;

    private volatile Supplier<Set<Integer>> successors = Set::of;

    /// Accessed only on `leaderTimer`.
    private long handOverAtMs = Long.MIN_VALUE;

    /// When the last check ended. Accessed only on `timer`.
    private long checkedNs = System.nanoTime();

    private QuorumMemberWatchdog(RatisMetadataLog log, HaltCallback halt) {
        this.log = log;
        this.halt = halt;
        var threads = Thread.ofPlatform().daemon().name("weir-quorum-watch-", 0).factory();
        this.timer = Executors.newSingleThreadScheduledExecutor(threads);
        this.leaderTimer = Executors.newSingleThreadScheduledExecutor(threads);
        this.snapshotExecutor = Executors.newSingleThreadScheduledExecutor(threads);
    }

    static QuorumMemberWatchdog start(RatisMetadataLog log, long snapshotMs, HaltCallback halt) {
        var monitor = new QuorumMemberWatchdog(log, halt);
        monitor.schedulePeriodic(monitor.timer, CHECK_MS, monitor::check);
        monitor.leaderTimer.execute(monitor::runLeaderCheck);
        monitor.schedulePeriodic(monitor.snapshotExecutor, snapshotMs, log::snapshot);
        return monitor;
    }

    /// Sets the inputs for detecting stalls in the node's other work. The suppliers are called by
    /// one thread.
    ///
    /// @param newWorkAgeMs how long the oldest work outside the quorum has been waiting
    /// @param newToleratedWorkMs the age that is normal, compared with the other nodes
    void setWorkAgeSuppliers(LongSupplier newWorkAgeMs, LongSupplier newToleratedWorkMs) {
        workAgeMs = newWorkAgeMs;
        toleratedWorkMs = newToleratedWorkMs;
    }

    /// Runs `check` once per second until the watchdog is closed. It may block only on the disk.
    void addCheck(Runnable check) {
        otherChecks.add(check);
    }

    /// Sets the source of the node ids that should replace this node as the leader.
    void setSuccessorSupplier(Supplier<Set<Integer>> newSuccessors) {
        successors = newSuccessors;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // runOrHalt handles failures.
    private void schedulePeriodic(ScheduledExecutorService threads, long ms, Runnable work) {
        threads.scheduleWithFixedDelay(() -> runOrHalt(work), ms, ms, TimeUnit.MILLISECONDS);
    }

    /// Checks the leader and schedules the next check, sooner if this node is the leader or no
    /// leader is known.
    private void runLeaderCheck() {
        runOrHalt(this::checkLeader);
        try {
            var _ =
                    leaderTimer.schedule(
                            this::runLeaderCheck,
                            stallDetector.wasLeader() || log.leaderHint().isEmpty()
                                    ? CHECK_LEADER_MS
                                    : CHECK_MS,
                            TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException _) {
            // The monitor has been closed.
        }
    }

    private void runOrHalt(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException | Error e) {
            if (!timer.isShutdown()) {
                halt.halt("a periodic task of the metadata quorum failed", e);
            }
        }
    }

    private void check() {
        if (timer.isShutdown()) {
            return;
        }
        var lateMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - checkedNs) - CHECK_MS;
        if (lateMs > PAUSE_WARN_MS) {
            // The pause may have begun at any time since the previous check.
            LOG.warn(
                    "This process or its machine was paused for {} to {} ms",
                    lateMs,
                    lateMs + CHECK_MS);
        }
        if (!log.isHealthy()) {
            halt.onMemberStopped(MetadataStateMachine.STOPPED);
        }
        otherChecks.forEach(this::runOrHalt);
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
            stallDetector.setPauseExtensionMs(pauses.timeoutExtensionMs());
            var stall = log.checkForStall(stallDetector, ageMs, toleratedMs, nowMs);
            if (stall.isPresent()) {
                // Resign before logging, because blocked log output may be the cause of the stall.
                log.resign();
                LOG.atWarn()
                        .addKeyValue("state", stall.get())
                        .log(
                                "This node is stepping down as the controller because it is not"
                                    + " making progress; check whether its disk hangs or the other"
                                    + " voters are unreachable");
            } else if (nowMs >= handOverAtMs && !successors.get().isEmpty()) {
                handOverAtMs = nowMs + HAND_OVER_RETRY_MS;
                log.transferLeadershipToHealthy(successors.get());
            }
        } catch (RuntimeException e) {
            // Queries fail while the division is closing. check() reports that case.
            LOG.debug("Failed to check the quorum leader", e);
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        leaderTimer.shutdownNow();
        snapshotExecutor.shutdownNow();
    }
}
