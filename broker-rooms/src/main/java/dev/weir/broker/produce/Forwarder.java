// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.produce.core.ForwardEffect;
import dev.weir.broker.produce.core.ForwardedBatch;
import dev.weir.broker.produce.core.ForwardedBatches;
import dev.weir.broker.produce.core.ForwardedBatches.Refusal;
import dev.weir.broker.produce.core.Moment;
import dev.weir.broker.routing.LeaderRefusals;
import dev.weir.broker.routing.ProduceUpstream;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.Caller;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ProduceCommand;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.Receipt;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.turns.SerialTurns;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Supplier;

/// Carries the batches of one sender that this node does not lead: [ForwardedBatches] decides, this
/// has the streams (one a leader), the timers and the bytes. What waits holds its bytes in the
/// node's budget, and at most the sender's credit is here.
///
/// **Threading:** all state is touched in [SerialTurns] only; whoever brings an event may run it.
final class Forwarder implements ProduceUpstream.Events {

    private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);

    private final Leaders leaders;
    private final PartitionRegistry partitions;
    private final Caller caller;
    private final SerialTurns turns = new SerialTurns(Runnable::run);
    private final BatchRoutes routes = new BatchRoutes();
    private final ForwardedBatches<TopicIdPartition, ForwardedRequest> batches =
            new ForwardedBatches<>();
    private final ArrayDeque<ForwardEffect<TopicIdPartition, ForwardedRequest>> effects =
            new ArrayDeque<>();
    private final Map<Integer, ProduceUpstream> upstreams = new HashMap<>();
    private final Moment<TopicIdPartition> moment = new Now();

    Forwarder(Leaders leaders, PartitionRegistry partitions, Caller caller) {
        this.leaders = leaders;
        this.partitions = partitions;
        this.caller = caller;
    }

    private final class Now implements Moment<TopicIdPartition> {

        @Override
        public long nowMs() {
            return leaders.nowMs();
        }

        @Override
        public Leadership leader(TopicIdPartition partition) {
            return leaders.of(partition);
        }

        @Override
        public boolean isLocal(TopicIdPartition partition) {
            return routes.isLocal(partition);
        }
    }

    /// A batch is to go to the replica here, under a leader epoch that it names.
    ///
    /// @return whether it may; otherwise it would pass others and is to be forwarded
    boolean tryLocal(TopicIdPartition partition, int epoch) {
        return routes.tryLocal(partition, epoch);
    }

    /// A batch at the replica here was appended or answered, or is forwarded after all.
    void localEnded(TopicIdPartition partition) {
        if (routes.localEnded(partition)) {
            ready();
        }
    }

    /// Brings a batch to the partition's leader, behind those that were forwarded before.
    ///
    /// @param isReturned the replica here did not take it: it goes behind others that came back,
    ///   and before those that never were there
    void forward(TopicIdPartition partition, ForwardedRequest request, boolean isReturned) {
        routes.forwardedBegan(partition);
        var terms = new ForwardedBatch.Terms(request.producerId(), request.deadlineMs, isReturned);
        var batch = new ForwardedBatch<>(partition, request, terms, leaders.nowMs());
        turn(() -> batches.onBatch(batch, moment));
    }

    /// The node stops: what waits for a leader is refused.
    void stop() {
        turn(() -> batches.onStop(moment));
    }

    /// The sender is gone or has all its answers.
    void close() {
        turn(
                () -> {
                    upstreams.forEach(
                            (nodeId, upstream) -> upstream.close(!batches.isAwaited(nodeId)));
                    upstreams.clear();
                    return batches.onClose();
                });
    }

    @Override
    public void ready() {
        turn(() -> batches.onReady(moment));
    }

    @Override
    public void stored(long requestId, Receipt receipt) {
        turn(() -> batches.onStored(requestId, receipt, moment));
    }

    @Override
    public void refused(long requestId, ApiError error) {
        turn(
                () -> {
                    var request = batches.awaiting(requestId);
                    if (request != null) {
                        request.lastRefusal = error;
                    }
                    return batches.onRefused(
                            requestId,
                            refusal(error.reason()),
                            LeaderRefusals.epoch(error),
                            moment);
                });
    }

    private static Refusal refusal(ErrorReason reason) {
        if (LeaderRefusals.isOfTheLeader(reason)) {
            return Refusal.NOT_LEADER;
        }
        if (LeaderRefusals.isGap(reason)) {
            return Refusal.GAP;
        }
        return reason == ErrorReason.OUTCOME_UNKNOWN ? Refusal.UNKNOWN : Refusal.FINAL;
    }

    @Override
    public void ended(ProduceUpstream upstream, Throwable cause) {
        turn(
                () -> {
                    LOG.debug("forwarding to node {} ended", upstream.nodeId(), cause);
                    return upstreams.remove(upstream.nodeId(), upstream)
                            ? batches.onStreamEnded(upstream.nodeId(), moment)
                            : List.of();
                });
    }

    private void turn(Supplier<List<ForwardEffect<TopicIdPartition, ForwardedRequest>>> event) {
        turns.run(
                () -> {
                    effects.addAll(event.get());
                    for (var next = effects.poll(); next != null; next = effects.poll()) {
                        carryOut(next);
                    }
                });
    }

    private void carryOut(ForwardEffect<TopicIdPartition, ForwardedRequest> effect) {
        switch (effect) {
            case ForwardEffect.Send<TopicIdPartition, ForwardedRequest> send ->
                    effects.addAll(
                            send.leader().nodeId() == leaders.nodeId()
                                    ? toReplica(send)
                                    : toNode(send));
            case ForwardEffect.Stored<TopicIdPartition, ForwardedRequest>(
                            var batch,
                            var receipt) -> {
                ended(batch);
                batch.request().listener.stored(receipt);
            }
            case ForwardEffect.Refused<TopicIdPartition, ForwardedRequest>(
                            var batch,
                            var failure) -> {
                ended(batch);
                batch.request().listener.refused(batch.request().error(failure));
            }
            case ForwardEffect.Dropped<TopicIdPartition, ForwardedRequest>(var batch) ->
                    ended(batch);
            case ForwardEffect.Wake<TopicIdPartition, ForwardedRequest>(var timer) ->
                    leaders.after(
                            timer.delayMs(), () -> turn(() -> batches.onTimer(timer, moment)));
        }
    }

    private void ended(ForwardedBatch<TopicIdPartition, ForwardedRequest> batch) {
        routes.forwardedEnded(batch.partition());
        batch.request().listener.bytesReleased();
    }

    /// This node leads by now.
    private List<ForwardEffect<TopicIdPartition, ForwardedRequest>> toReplica(
            ForwardEffect.Send<TopicIdPartition, ForwardedRequest> send) {
        var replica = partitions.find(send.batch().partition()).orElse(null);
        if (replica == null) {
            return batches.onUnreachable(send, moment);
        }
        var request = send.batch().request();
        var next = batches.onSent(send, moment);
        replica.produce(
                new ProduceCommand(
                        request.batch.duplicate(),
                        request.acks,
                        OptionalInt.of(send.leader().epoch()),
                        request.deadlineMs,
                        request.keepsOffsets),
                new LocalAnswer(send.requestId(), request.errors()));
        return next;
    }

    private List<ForwardEffect<TopicIdPartition, ForwardedRequest>> toNode(
            ForwardEffect.Send<TopicIdPartition, ForwardedRequest> send) {
        var leader = send.leader();
        var upstream = upstream(leader.nodeId());
        if (upstream == null) {
            return batches.onUnreachable(send, moment);
        }
        var request = send.batch().request();
        var message =
                new ProduceUpstream.Request(
                        send.requestId(),
                        send.batch().partition(),
                        request.batch.duplicate(),
                        request.acks,
                        leader.epoch(),
                        request.keepsOffsets);
        return trySend(upstream, message) ? batches.onSent(send, moment) : batches.onHeld(send);
    }

    /// What fails in the middle may have left: it counts as sent, and the end of the stream, or its
    /// deadline, decides about it.
    private static boolean trySend(ProduceUpstream upstream, ProduceUpstream.Request request) {
        try {
            return upstream.trySend(request);
        } catch (RuntimeException e) {
            LOG.warn("forwarding a batch to node {} failed", upstream.nodeId(), e);
            return true;
        }
    }

    private @Nullable ProduceUpstream upstream(int nodeId) {
        var known = upstreams.get(nodeId);
        if (known != null) {
            return known;
        }
        try {
            var opened = leaders.open(nodeId, caller, this);
            opened.ifPresent(upstream -> upstreams.put(nodeId, upstream));
            return opened.orElse(null);
        } catch (RuntimeException e) {
            LOG.warn("no stream to node {} could be opened", nodeId, e);
            return null;
        }
    }

    /// Hears of an attempt at the replica here.
    private final class LocalAnswer implements ProduceListener {

        private final long requestId;
        private final PartitionErrors errors;

        LocalAnswer(long requestId, PartitionErrors errors) {
            this.requestId = requestId;
            this.errors = errors;
        }

        @Override
        public void onOutcome(ProduceOutcome outcome) {
            if (outcome instanceof ProduceOutcome.Accepted(var receipt)) {
                stored(requestId, receipt);
            } else {
                refused(requestId, errors.of(outcome));
            }
        }
    }
}
