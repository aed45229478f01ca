// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle;

import dev.weir.broker.cluster.lifecycle.core.BrokerLifecycle;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEffect;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEvent;
import dev.weir.broker.cluster.lifecycle.core.RecentWrites;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.error.LogException;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.mailbox.ScanPacer;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.controller.core.GcPressure;
import dev.weir.metadata.controller.core.Heartbeat;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.storage.PartitionRegistry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Registers this process with the controller as a broker, sends its heartbeats and reports, and
/// runs the controlled shutdown. It executes the effects that the [BrokerLifecycle] state machine
/// produces.
///
/// Thread-safe: a dedicated thread owns the state, and other threads only enqueue events.
///
/// The queue is bounded by the number of in-flight calls and of partitions, since a partition
/// resends a request only after a response or a backoff.
public final class BrokerLifecycleManager implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerLifecycleManager.class);

    /// The timer resolution while the state machine is waiting for something.
    private static final long TICK_MS = 25;

    private static final long SCAN_INTERVAL_MS = 500;

    /// A flush that takes longer counts as hung. Leaders that wait for this node's acknowledgements
    /// should proceed without it long before it would count as lagging.
    private static final long STALL_THRESHOLD_MS = 2_000;

    private final BrokerLifecycle lifecycle;
    private final BrokerContext node;
    private final RecentWrites recentWrites = new RecentWrites();

    private final ScheduledThreadPoolExecutor executor;
    private final CompletableFuture<Void> live = new CompletableFuture<>();
    private final CompletableFuture<Integer> leadersMoved = new CompletableFuture<>();
    private @Nullable BrokerSession session;
    private SortedMap<TopicIdPartition, ReplicaFault> faults = new TreeMap<>();
    private List<TopicIdPartition> writtenPartitions = List.of();
    private @Nullable Future<?> nextTick;
    private @Nullable Thread noticeThread;
    private long nextTickMs;

    /// The stall state that was last logged.
    private boolean isStalled;

    private ScanPacer scanPacer = new ScanPacer();
    private long lastScanMs = nowMs();
    private boolean hasAppliedImage;
    private boolean isClosing;

    /// The parts of the node that the lifecycle manager reads and notifies.
    ///
    /// @param nodeId this node's id
    /// @param incarnation this process's incarnation id
    /// @param gateway sends requests to the controller
    /// @param partitions this node's replicas
    /// @param appliedOffset the offset of the last metadata image applied to the replicas
    /// @param stallMs the node's longest stall time, in milliseconds; see `StallMonitor`
    /// @param eventLoopStallMs how long an event loop has been blocked, in milliseconds
    /// @param isClockUnreliable whether the node's wall clock is unreliable
    /// @param gcPressure the node's garbage collection pressure
    /// @param onRegistered called once with the metadata offset of the registration; replicas apply
    ///   images from that offset on
    /// @param quorumDescription describes the state of the quorum for a log message; may block
    /// @param onFatalError called once with the reason why this process can no longer be a broker
    public record BrokerContext(
            int nodeId,
            UUID incarnation,
            ControllerGateway gateway,
            PartitionRegistry partitions,
            LongSupplier appliedOffset,
            LongSupplier stallMs,
            LongSupplier eventLoopStallMs,
            BooleanSupplier isClockUnreliable,
            Supplier<GcPressure> gcPressure,
            LongConsumer onRegistered,
            Supplier<String> quorumDescription,
            Consumer<String> onFatalError) {}

    /// @param lifecycle the state machine, which only this manager's thread may use from now on
    public BrokerLifecycleManager(BrokerLifecycle lifecycle, BrokerContext node) {
        this.lifecycle = lifecycle;
        this.node = node;
        executor = new ScheduledThreadPoolExecutor(1, new NamedThreadFactory("membership"));
        executor.setContinueExistingPeriodicTasksAfterShutdownPolicy(false);
        executor.setRemoveOnCancelPolicy(true);
    }

    /// Starts the registration and returns immediately. Must be called only once.
    ///
    /// @param requests the source of the requests that replicas and data directories send to the
    ///   controller
    public void start(ControllerRequestRelay requests) {
        post(new LifecycleEvent.Started());
        requests.connect(this::post);
    }

    /// Returns a future that completes when the broker is first unfenced, or fails with a
    /// [RegistrationException] if it never will be.
    public CompletableFuture<Void> live() {
        return live;
    }

    /// Reports that `image` has been applied to the replicas. Called on the thread that applies
    /// images.
    public void onImageApplied(ClusterImage image) {
        enqueue(
                () -> {
                    if (!hasAppliedImage) {
                        // The controller must know the faults of the opened logs before this node
                        // is live.
                        hasAppliedImage = true;
                        scanPacer = new ScanPacer();
                        scanPartitions();
                    }
                    step(new LifecycleEvent.ImageApplied(image));
                });
    }

    /// Fails [#live], because the node must not open its replicas. Thread-safe.
    ///
    /// @param reason the cause and the remedy, in one line
    public void refuseStart(String reason) {
        live.completeExceptionally(new RegistrationException(reason));
    }

    /// Starts a controlled shutdown, which moves leaderships to other nodes.
    ///
    /// @param timeoutMs how long to wait for the leaderships to move
    /// @return completes within the timeout, with the number of partitions that no other node could
    ///   take over
    public CompletableFuture<Integer> stop(long timeoutMs) {
        post(new LifecycleEvent.ShutdownRequested(timeoutMs));
        return leadersMoved;
    }

    /// Ends the heartbeat stream, so that the controller fences the broker. Idempotent.
    @Override
    public void close() {
        enqueue(this::stopTicks);
        executor.shutdown();
        try {
            if (!executor.awaitTermination(5, TimeUnit.SECONDS)) {
                LOG.warn("The broker lifecycle thread did not stop within 5 s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        var currentSession = session;
        if (currentSession != null) {
            currentSession.close();
        }
        live.completeExceptionally(new RegistrationException("the node is shutting down"));
        leadersMoved.complete(0);
    }

    private void post(LifecycleEvent event) {
        enqueue(() -> step(event));
    }

    private void enqueue(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a broker lifecycle event because the node is shutting down", e);
        }
    }

    private void step(LifecycleEvent event) {
        try {
            var nowMs = nowMs();
            for (var effect : lifecycle.handle(event, nowMs)) {
                execute(effect);
            }
        } catch (LogException e) {
            fail(
                    "a data directory failed in an earlier run and is still not writable; check and"
                            + " remount its file system: "
                            + e.getMessage());
        } catch (Throwable e) {
            // A broker in an unknown membership state must not keep serving. Errors are caught too,
            // because they would otherwise only stop the ticks.
            LOG.error("Unexpected error in the broker lifecycle", e);
            fail("unexpected error in the broker lifecycle: " + e);
        }
        scheduleTick();
    }

    private void tick() {
        nextTick = null;
        if (nowMs() - lastScanMs >= SCAN_INTERVAL_MS) {
            scanPartitions();
        }
        step(new LifecycleEvent.Tick());
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /// Finds the faulty and the recently written partitions among the active ones.
    private void scanPartitions() {
        lastScanMs = nowMs();
        try {
            boolean wasStalled = isStalled;
            updateStalled();
            // A hung disk delays the writes of other nodes, so its report does not wait.
            if (isStalled == wasStalled && !scanPacer.isDue(lastScanMs)) {
                return;
            }
            var active = node.partitions().active();
            pollFaults(active);
            sampleWrites(active);
            scanPacer.onScanned(active.size(), lastScanMs, nowMs());
        } catch (RuntimeException | Error e) {
            LOG.error("Failed to check for faulty replicas", e);
        }
    }

    /// Schedules a tick for the next deadline. An earlier tick is harmless and schedules the next
    /// one.
    private void scheduleTick() {
        var nowMs = nowMs();
        var atMs = lifecycle.idleUntilMs().orElse(nowMs + TICK_MS);
        if (isClosing || (nextTick != null && nextTickMs <= atMs)) {
            return;
        }
        if (nextTick != null) {
            nextTick.cancel(false);
        }
        try {
            nextTick =
                    executor.schedule(this::tick, Math.max(0, atMs - nowMs), TimeUnit.MILLISECONDS);
            nextTickMs = atMs;
        } catch (RejectedExecutionException e) {
            LOG.debug("Stopped the broker lifecycle timer because the node is shutting down", e);
        }
    }

    private void stopTicks() {
        isClosing = true;
        if (nextTick != null) {
            nextTick.cancel(false);
        }
    }

    /// Polls the active replicas for faults, which detects every failure and recovery regardless of
    /// its cause.
    private void pollFaults(Collection<Partition> active) {
        var current = new TreeMap<TopicIdPartition, ReplicaFault>();
        for (var partition : active) {
            var fault = partition.fault();
            if (fault.isPresent()) {
                current.put(partition.id(), toReplicaFault(fault.get()));
            } else if (isStalled && awaitsFlush(partition.status())) {
                current.put(partition.id(), ReplicaFault.SLOW);
            }
        }
        if (!current.equals(faults)) {
            faults = current;
            step(new LifecycleEvent.FaultyReplicas(current));
        }
    }

    private static boolean awaitsFlush(PartitionStatus status) {
        return status.durableEndOffset() < status.logEndOffset();
    }

    private void updateStalled() {
        long ageMs = node.stallMs().getAsLong();
        if (isStalled != ageMs > STALL_THRESHOLD_MS) {
            isStalled = !isStalled;
            if (isStalled) {
                LOG.warn(
                        "The node is stalled: a flush or task has been waiting for {} ms. A disk"
                                + " may be hung, or the machine may be overloaded",
                        ageMs);
            } else {
                LOG.info("The node is no longer stalled");
            }
        }
    }

    private static ReplicaFault toReplicaFault(PartitionStatus.Fault fault) {
        return switch (fault) {
            case OFFLINE -> ReplicaFault.OFFLINE;
            case LOST -> ReplicaFault.LOST;
            case TORN_TAIL -> ReplicaFault.TORN_TAIL;
            case REFILLING -> ReplicaFault.REFILLING;
            case FULL -> ReplicaFault.FULL;
            case DAMAGED -> ReplicaFault.DAMAGED;
        };
    }

    private void execute(LifecycleEffect effect) {
        switch (effect) {
            case LifecycleEffect.CallController call -> call(call);
            case LifecycleEffect.MarkUnproven(var id) -> node.partitions().markUnverified(id);
            case LifecycleEffect.StartApplyingMetadata(var offset) ->
                    node.onRegistered().accept(offset);
            case LifecycleEffect.OpenSession _ ->
                    session = node.gateway().openSession(node.nodeId(), node.incarnation());
            case LifecycleEffect.SendHeartbeat _ -> sendHeartbeat();
            case LifecycleEffect.ReadLogEnds(var partitions) ->
                    post(new LifecycleEvent.LogEndsRead(logEnds(partitions)));
            case LifecycleEffect.CompleteIsrProposal(var partition, var number, var outcome) ->
                    completeIsrProposal(partition, number, outcome);
            case LifecycleEffect.LivenessChanged(var isLive) -> {
                LOG.info(
                        isLive
                                ? "This node is unfenced and can lead partitions"
                                : "This node has been fenced by the controller");
                if (isLive) {
                    live.complete(null);
                }
            }
            case LifecycleEffect.LogWaiting(var reason, var sinceMs) -> logWaiting(reason, sinceMs);
            case LifecycleEffect.LogDecommissioned() ->
                    LOG.info("This node has been decommissioned and can be switched off");
            case LifecycleEffect.LeadersMoved(var remaining) -> leadersMoved.complete(remaining);
            case LifecycleEffect.Terminate(var reason) -> fail(reason);
            case LifecycleEffect.RejectedAsDuplicate(var reason) ->
                    live.completeExceptionally(new RegistrationException(reason, true));
        }
    }

    /// Uses another thread, because describing the quorum contacts the voters. Skips the notice if
    /// the previous one is still being prepared.
    private void logWaiting(String reason, long sinceMs) {
        if (noticeThread != null && noticeThread.isAlive()) {
            return;
        }
        noticeThread =
                Thread.ofPlatform()
                        .daemon()
                        .name("weir-start-notice")
                        .start(
                                () -> {
                                    var quorum = node.quorumDescription().get();
                                    if (!executor.isShutdown()) {
                                        LOG.warn(
                                                "The node is not ready after {} s: {}; {}",
                                                sinceMs / 1_000,
                                                reason,
                                                quorum);
                                    }
                                });
    }

    /// Fails the startup or, if the node has already been live, reports a fatal error.
    private void fail(String reason) {
        if (!live.completeExceptionally(new RegistrationException(reason))) {
            node.onFatalError().accept(reason);
        }
    }

    private void call(LifecycleEffect.CallController call) {
        node.gateway()
                .submit(call.command(), Duration.ofMillis(call.timeoutMs()))
                .thenAccept(
                        outcome -> post(new LifecycleEvent.CallCompleted(call.callId(), outcome)));
    }

    private void sendHeartbeat() {
        if (session != null) {
            session.heartbeat(
                    new Heartbeat(
                            node.appliedOffset().getAsLong(),
                            node.stallMs().getAsLong(),
                            node.isClockUnreliable().getAsBoolean(),
                            node.eventLoopStallMs().getAsLong(),
                            node.gcPressure().get(),
                            writtenPartitions));
        }
    }

    private void sampleWrites(Collection<Partition> active) {
        long nowMs = nowMs();
        for (var partition : active) {
            if (partition instanceof LocalPartition open) {
                recentWrites.sample(open.id(), open.log().logEndOffset(), nowMs);
            }
        }
        writtenPartitions = recentWrites.report(nowMs);
    }

    private SortedMap<TopicIdPartition, LogEnd> logEnds(SortedSet<TopicIdPartition> partitions) {
        var ends = new TreeMap<TopicIdPartition, LogEnd>();
        for (var topicPartition : partitions) {
            localReplica(topicPartition)
                    .filter(partition -> partition.status().offlineReason().isEmpty())
                    .map(LocalPartition::log)
                    .ifPresent(
                            log ->
                                    ends.put(
                                            topicPartition,
                                            new LogEnd(log.latestEpoch(), log.logEndOffset())));
        }
        return ends;
    }

    private void completeIsrProposal(
            TopicIdPartition partition, long proposalNumber, AlterIsrOutcome outcome) {
        localReplica(partition)
                .ifPresent(replica -> replica.onIsrResponse(proposalNumber, outcome));
    }

    private Optional<LocalPartition> localReplica(TopicIdPartition partition) {
        Optional<Partition> found = node.partitions().find(partition);
        return found.filter(LocalPartition.class::isInstance).map(LocalPartition.class::cast);
    }
}
