// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle;

import dev.weir.broker.lifecycle.core.BrokerLifecycle;
import dev.weir.broker.lifecycle.core.LifecycleEffect;
import dev.weir.broker.lifecycle.core.LifecycleEvent;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogException;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.controller.core.GcPressure;
import dev.weir.metadata.controller.core.Heartbeat;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.core.IsrOutcome;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.turns.NamedThreads;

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
public final class ClusterMembership implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterMembership.class);

    /// How exactly time is known while something is waited for.
    private static final long TICK_MS = 25;

    private static final long FAULTS_MS = 500;

    /// A flush that takes longer counts as one that does not end: those who wait for this node's
    /// acknowledgements are to go on without it long before it would count as behind.
    private static final long HANGS_MS = 2_000;

    private final BrokerLifecycle lifecycle;
    private final Node node;
    private final ScheduledThreadPoolExecutor turns;
    private final CompletableFuture<Void> live = new CompletableFuture<>();
    private final CompletableFuture<Integer> leadersMoved = new CompletableFuture<>();
    private @Nullable BrokerSession session;
    private SortedMap<TopicIdPartition, ReplicaFault> faults = new TreeMap<>();
    private @Nullable Future<?> nextTick;
    private @Nullable Thread notice;
    private long nextTickMs;

    /// As it was last said.
    private boolean isHanging;

    private long lookedAtNs = System.nanoTime();
    private boolean isClosing;

    /// What the membership stands on.
    ///
    /// @param nodeId this node
    /// @param incarnation this process
    /// @param gateway the way to the controller
    /// @param partitions this node's replicas
    /// @param followedOffset offset of the image that the replicas follow
    /// @param workAge age of the oldest unfinished work, in milliseconds
    /// @param deafMs for how long some of its connections have been standing still
    /// @param isClockDoubted whether the node's clock cannot be right
    /// @param gcPressure the state of its garbage collection
    /// @param follow told, once, that the registration counts: the replicas follow images from that
    ///   offset on
    /// @param quorum what is known of the quorum, in words; may block
    /// @param expelled told, once, why this process can be no broker any longer
    public record Node(
            int nodeId,
            UUID incarnation,
            ControllerGateway gateway,
            PartitionRegistry partitions,
            LongSupplier followedOffset,
            LongSupplier workAge,
            LongSupplier deafMs,
            BooleanSupplier isClockDoubted,
            Supplier<GcPressure> gcPressure,
            LongConsumer follow,
            Supplier<String> quorum,
            Consumer<String> expelled) {}

    /// @param lifecycle decides; this thread's from now on
    /// @param node what it is about
    public ClusterMembership(BrokerLifecycle lifecycle, Node node) {
        this.lifecycle = lifecycle;
        this.node = node;
        turns = new ScheduledThreadPoolExecutor(1, new NamedThreads("membership"));
        turns.setContinueExistingPeriodicTasksAfterShutdownPolicy(false);
        turns.setRemoveOnCancelPolicy(true);
    }

    /// Begins to register; returns at once. Once.
    ///
    /// @param requests what partitions and directories want to tell the controller
    public void start(ControllerRequests requests) {
        on(new LifecycleEvent.Started());
        requests.connect(this::on);
    }

    /// Completes when the cluster first counts on this broker; exceptionally, with a
    /// [RegistrationException], when it never will.
    public CompletableFuture<Void> live() {
        return live;
    }

    /// The replicas are what this image says. The thread that follows.
    public void followed(ClusterImage image) {
        on(new LifecycleEvent.ImageFollowed(image));
    }

    /// Announces the stop: leaders move.
    ///
    /// @param waitMs how long they may take
    /// @return completes by then, with the number of partitions that nobody else can lead
    public CompletableFuture<Integer> stop(long waitMs) {
        on(new LifecycleEvent.StopWanted(waitMs));
        return leadersMoved;
    }

    /// Ends the heartbeat stream, so that the controller fences the broker. Idempotent.
    @Override
    public void close() {
        enqueue(this::endTicks);
        turns.shutdown();
        try {
            if (!turns.awaitTermination(5, TimeUnit.SECONDS)) {
                LOG.warn("the membership's thread did not end");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        var open = session;
        if (open != null) {
            open.close();
        }
        live.completeExceptionally(new RegistrationException("the node stops"));
        leadersMoved.complete(0);
    }

    private void on(LifecycleEvent event) {
        enqueue(() -> step(event));
    }

    private void enqueue(Runnable turn) {
        try {
            turns.execute(turn);
        } catch (RejectedExecutionException closing) {
            LOG.debug("the membership takes no more events: the node stops", closing);
        }
    }

    private void step(LifecycleEvent event) {
        try {
            var nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
            for (var effect : lifecycle.on(event, nowMs)) {
                carryOut(effect);
            }
        } catch (LogException e) {
            expel(
                    "a data directory failed in an earlier run and is still not writable; check and"
                            + " remount its file system: "
                            + e.getMessage());
        } catch (Throwable e) {
            // A broker whose membership is in doubt must not go on as if it were in order. An error
            // of the process would end the ticks, and nothing else.
            LOG.error("the membership broke an invariant", e);
            expel("the membership broke an invariant: " + e);
        }
        planTick();
    }

    private void tick() {
        nextTick = null;
        step(new LifecycleEvent.Tick());
        try {
            lookForFaults();
        } catch (RuntimeException | Error e) {
            LOG.error("the look for replicas that cannot be used failed", e);
        }
    }

    /// Sees to it that a tick comes when time brings something. One that comes earlier does no
    /// harm, and plans the next.
    private void planTick() {
        var nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        var atMs = lifecycle.quietUntilMs().orElse(nowMs + TICK_MS);
        if (isClosing || (nextTick != null && nextTickMs <= atMs)) {
            return;
        }
        if (nextTick != null) {
            nextTick.cancel(false);
        }
        try {
            nextTick = turns.schedule(this::tick, Math.max(0, atMs - nowMs), TimeUnit.MILLISECONDS);
            nextTickMs = atMs;
        } catch (RejectedExecutionException closing) {
            LOG.debug("no more ticks of the membership: the node stops", closing);
        }
    }

    private void endTicks() {
        isClosing = true;
        if (nextTick != null) {
            nextTick.cancel(false);
        }
    }

    /// A look at each now and then, with the next tick: whatever took one offline, and whatever
    /// brought it back.
    private void lookForFaults() {
        var nowNs = System.nanoTime();
        if (nowNs - lookedAtNs < TimeUnit.MILLISECONDS.toNanos(FAULTS_MS)) {
            return;
        }
        lookedAtNs = nowNs;
        var now = new TreeMap<TopicIdPartition, ReplicaFault>();
        var hangs = hangs();
        for (var partition : node.partitions().all()) {
            var status = partition.status();
            var fault = partition.fault();
            if (fault.isPresent()) {
                now.put(status.id(), reported(fault.get()));
            } else if (hangs && status.durableEndOffset() < status.logEndOffset()) {
                now.put(status.id(), ReplicaFault.SLOW);
            }
        }
        if (!now.equals(faults)) {
            faults = now;
            step(new LifecycleEvent.FaultyReplicas(now));
        }
    }

    private boolean hangs() {
        long ageMs = node.workAge().getAsLong();
        if (isHanging != ageMs > HANGS_MS) {
            isHanging = !isHanging;
            if (isHanging) {
                LOG.warn(
                        "work has been waiting for {} ms: a disk hangs, or the machine is far too"
                                + " busy",
                        ageMs);
            } else {
                LOG.info("work gets done again");
            }
        }
        return isHanging;
    }

    private static ReplicaFault reported(PartitionStatus.Fault fault) {
        return switch (fault) {
            case OFFLINE -> ReplicaFault.OFFLINE;
            case LOST -> ReplicaFault.LOST;
            case REFILLING -> ReplicaFault.REFILLING;
            case FULL -> ReplicaFault.FULL;
            case DAMAGED -> ReplicaFault.DAMAGED;
        };
    }

    private void carryOut(LifecycleEffect effect) {
        switch (effect) {
            case LifecycleEffect.Call call -> call(call);
            case LifecycleEffect.MarkUnproven(var id) -> node.partitions().markUnproven(id);
            case LifecycleEffect.Follow(var offset) -> node.follow().accept(offset);
            case LifecycleEffect.OpenSession _ ->
                    session = node.gateway().openSession(node.nodeId(), node.incarnation());
            case LifecycleEffect.Beat _ -> beat();
            case LifecycleEffect.ReadLogEnds(var wanted) ->
                    on(new LifecycleEvent.LogEnds(logEnds(wanted)));
            case LifecycleEffect.AnswerIsr(var partition, var number, var outcome) ->
                    answer(partition, number, outcome);
            case LifecycleEffect.LivenessChanged(var isLive) -> {
                LOG.info(isLive ? "the cluster counts on this node" : "this node is fenced");
                if (isLive) {
                    live.complete(null);
                }
            }
            case LifecycleEffect.Waiting(var reason, var sinceMs) -> logWaiting(reason, sinceMs);
            case LifecycleEffect.LeadersMoved(var left) -> leadersMoved.complete(left);
            case LifecycleEffect.Expelled(var reason) -> expel(reason);
            case LifecycleEffect.RejectedAsDuplicate(var reason) ->
                    live.completeExceptionally(new RegistrationException(reason, true));
        }
    }

    /// Uses another thread, because describing the quorum contacts the voters. Skips the notice if
    /// the previous one is still being prepared.
    private void logWaiting(String reason, long sinceMs) {
        if (notice != null && notice.isAlive()) {
            return;
        }
        notice =
                Thread.ofPlatform()
                        .daemon()
                        .name("weir-start-notice")
                        .start(
                                () -> {
                                    var quorum = node.quorum().get();
                                    if (!turns.isShutdown()) {
                                        LOG.warn(
                                                "not ready after {} s: {}; {}",
                                                sinceMs / 1_000,
                                                reason,
                                                quorum);
                                    }
                                });
    }

    /// A start fails; a node that was live ends.
    private void expel(String reason) {
        if (!live.completeExceptionally(new RegistrationException(reason))) {
            node.expelled().accept(reason);
        }
    }

    private void call(LifecycleEffect.Call call) {
        node.gateway()
                .submit(call.command(), Duration.ofMillis(call.timeoutMs()))
                .thenAccept(outcome -> on(new LifecycleEvent.Answered(call.callId(), outcome)));
    }

    private void beat() {
        if (session != null) {
            session.heartbeat(
                    new Heartbeat(
                            node.followedOffset().getAsLong(),
                            node.workAge().getAsLong(),
                            node.isClockDoubted().getAsBoolean(),
                            node.deafMs().getAsLong(),
                            node.gcPressure().get()));
        }
    }

    private SortedMap<TopicIdPartition, LogEnd> logEnds(SortedSet<TopicIdPartition> wanted) {
        var ends = new TreeMap<TopicIdPartition, LogEnd>();
        for (var one : wanted) {
            local(one)
                    .filter(partition -> partition.status().offlineReason().isEmpty())
                    .map(LocalPartition::log)
                    .ifPresent(
                            log ->
                                    ends.put(
                                            one,
                                            new LogEnd(log.latestEpoch(), log.logEndOffset())));
        }
        return ends;
    }

    private void answer(TopicIdPartition partition, long proposalNumber, IsrOutcome outcome) {
        local(partition).ifPresent(replica -> replica.isrAnswered(proposalNumber, outcome));
    }

    private Optional<LocalPartition> local(TopicIdPartition partition) {
        Optional<Partition> found = node.partitions().find(partition);
        return found.filter(LocalPartition.class::isInstance).map(LocalPartition.class::cast);
    }
}
