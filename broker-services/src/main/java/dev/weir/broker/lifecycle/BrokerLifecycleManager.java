// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle;

import dev.weir.broker.lifecycle.core.BrokerLifecycle;
import dev.weir.broker.lifecycle.core.LifecycleEffect;
import dev.weir.broker.lifecycle.core.LifecycleEvent;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogException;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.controller.core.GcPressure;
import dev.weir.metadata.controller.core.Heartbeat;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.core.AlterIsrOutcome;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.storage.PartitionRegistry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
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

/// Makes this process a broker of the cluster and keeps it one: carries out what [BrokerLifecycle]
/// decides.
///
/// **Threading:** one thread of its own owns the state; every other thread only enqueues.
///
/// **Bound:** of what waits: by the partitions, which ask again only when they were answered or a
/// pause is over, and by the calls on their way.
public final class BrokerLifecycleManager implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerLifecycleManager.class);

    /// How exactly time is known while something is waited for.
    private static final long TICK_MS = 25;

    private static final long FAULT_CHECK_INTERVAL_MS = 500;

    /// A flush that takes longer counts as one that does not end: those who wait for this node's
    /// acknowledgements are to go on without it long before it would count as behind.
    private static final long STALL_THRESHOLD_MS = 2_000;

    private final BrokerLifecycle lifecycle;
    private final BrokerContext node;
    private final ScheduledThreadPoolExecutor executor;
    private final CompletableFuture<Void> live = new CompletableFuture<>();
    private final CompletableFuture<Integer> leadersMoved = new CompletableFuture<>();
    private @Nullable BrokerSession session;
    private SortedMap<TopicIdPartition, ReplicaFault> faults = new TreeMap<>();
    private @Nullable Future<?> nextTick;
    private @Nullable Thread noticeThread;
    private long nextTickMs;

    /// As it was last said.
    private boolean isStalled;

    private long lastFaultCheckNs = System.nanoTime();
    private boolean isClosing;

    /// What the membership stands on.
    ///
    /// @param nodeId this node
    /// @param incarnation this process
    /// @param gateway the way to the controller
    /// @param partitions this node's replicas
    /// @param appliedOffset offset of the image that the replicas follow
    /// @param oldestWorkMs age of the oldest unfinished work, in milliseconds
    /// @param eventLoopStallMs for how long some of its connections have been standing still
    /// @param isClockUnreliable whether the node's clock cannot be right
    /// @param gcPressure the state of its garbage collection
    /// @param onRegistered told, once, that the registration counts: the replicas follow images
    ///   from that offset on
    /// @param quorumDescription what is known of the quorum, in words; may block
    /// @param onFatalError told, once, why this process can be no broker any longer
    public record BrokerContext(
            int nodeId,
            UUID incarnation,
            ControllerGateway gateway,
            PartitionRegistry partitions,
            LongSupplier appliedOffset,
            LongSupplier oldestWorkMs,
            LongSupplier eventLoopStallMs,
            BooleanSupplier isClockUnreliable,
            Supplier<GcPressure> gcPressure,
            LongConsumer onRegistered,
            Supplier<String> quorumDescription,
            Consumer<String> onFatalError) {}

    /// @param lifecycle decides; this thread's from now on
    /// @param node what it is about
    public BrokerLifecycleManager(BrokerLifecycle lifecycle, BrokerContext node) {
        this.lifecycle = lifecycle;
        this.node = node;
        executor = new ScheduledThreadPoolExecutor(1, new NamedThreadFactory("membership"));
        executor.setContinueExistingPeriodicTasksAfterShutdownPolicy(false);
        executor.setRemoveOnCancelPolicy(true);
    }

    /// Begins to register; returns at once. Once.
    ///
    /// @param requests what partitions and directories want to tell the controller
    public void start(ControllerRequestRelay requests) {
        post(new LifecycleEvent.Started());
        requests.connect(this::post);
    }

    /// Completes when the cluster first counts on this broker; exceptionally, with a
    /// [RegistrationException], when it never will.
    public CompletableFuture<Void> live() {
        return live;
    }

    /// The replicas are what this image says. The thread that follows.
    public void onImageApplied(ClusterImage image) {
        post(new LifecycleEvent.ImageApplied(image));
    }

    /// Announces the stop: leaders move.
    ///
    /// @param timeoutMs how long they may take
    /// @return completes by then, with the number of partitions that nobody else can lead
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
                LOG.warn("the membership's thread did not end");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        var currentSession = session;
        if (currentSession != null) {
            currentSession.close();
        }
        live.completeExceptionally(new RegistrationException("the node stops"));
        leadersMoved.complete(0);
    }

    private void post(LifecycleEvent event) {
        enqueue(() -> step(event));
    }

    private void enqueue(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("the membership takes no more events: the node stops", e);
        }
    }

    private void step(LifecycleEvent event) {
        try {
            var nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
            for (var effect : lifecycle.handle(event, nowMs)) {
                execute(effect);
            }
        } catch (LogException e) {
            fail(
                    "a data directory failed in an earlier run and is still not writable; check and"
                            + " remount its file system: "
                            + e.getMessage());
        } catch (Throwable e) {
            // A broker whose membership is in doubt must not go on as if it were in order. An error
            // of the process would end the ticks, and nothing else.
            LOG.error("the membership broke an invariant", e);
            fail("the membership broke an invariant: " + e);
        }
        scheduleTick();
    }

    private void tick() {
        nextTick = null;
        step(new LifecycleEvent.Tick());
        try {
            checkFaults();
        } catch (RuntimeException | Error e) {
            LOG.error("the look for replicas that cannot be used failed", e);
        }
    }

    /// Sees to it that a tick comes when time brings something. One that comes earlier does no
    /// harm, and plans the next.
    private void scheduleTick() {
        var nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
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
            LOG.debug("no more ticks of the membership: the node stops", e);
        }
    }

    private void stopTicks() {
        isClosing = true;
        if (nextTick != null) {
            nextTick.cancel(false);
        }
    }

    /// A look at each now and then, with the next tick: whatever took one offline, and whatever
    /// brought it back.
    private void checkFaults() {
        var nowNs = System.nanoTime();
        if (nowNs - lastFaultCheckNs < TimeUnit.MILLISECONDS.toNanos(FAULT_CHECK_INTERVAL_MS)) {
            return;
        }
        lastFaultCheckNs = nowNs;
        var current = new TreeMap<TopicIdPartition, ReplicaFault>();
        var stalled = updateStalled();
        for (var partition : node.partitions().all()) {
            var status = partition.status();
            var fault = partition.fault();
            if (fault.isPresent()) {
                current.put(status.id(), toReplicaFault(fault.get()));
            } else if (stalled && status.durableEndOffset() < status.logEndOffset()) {
                current.put(status.id(), ReplicaFault.SLOW);
            }
        }
        if (!current.equals(faults)) {
            faults = current;
            step(new LifecycleEvent.FaultyReplicas(current));
        }
    }

    private boolean updateStalled() {
        long ageMs = node.oldestWorkMs().getAsLong();
        if (isStalled != ageMs > STALL_THRESHOLD_MS) {
            isStalled = !isStalled;
            if (isStalled) {
                LOG.warn(
                        "work has been waiting for {} ms: a disk hangs, or the machine is far too"
                                + " busy",
                        ageMs);
            } else {
                LOG.info("work gets done again");
            }
        }
        return isStalled;
    }

    private static ReplicaFault toReplicaFault(PartitionStatus.Fault fault) {
        return switch (fault) {
            case OFFLINE -> ReplicaFault.OFFLINE;
            case LOST -> ReplicaFault.LOST;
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
                LOG.info(isLive ? "the cluster counts on this node" : "this node is fenced");
                if (isLive) {
                    live.complete(null);
                }
            }
            case LifecycleEffect.LogWaiting(var reason, var sinceMs) -> logWaiting(reason, sinceMs);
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
                                                "not ready after {} s: {}; {}",
                                                sinceMs / 1_000,
                                                reason,
                                                quorum);
                                    }
                                });
    }

    /// A start fails; a node that was live ends.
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
                            node.oldestWorkMs().getAsLong(),
                            node.isClockUnreliable().getAsBoolean(),
                            node.eventLoopStallMs().getAsLong(),
                            node.gcPressure().get()));
        }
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
