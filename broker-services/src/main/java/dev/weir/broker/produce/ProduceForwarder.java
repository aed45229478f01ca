// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.produce.core.ForwardEffect;
import dev.weir.broker.produce.core.ForwardedBatch;
import dev.weir.broker.produce.core.ForwardingContext;
import dev.weir.broker.produce.core.ForwardingStateMachine;
import dev.weir.broker.produce.core.ForwardingStateMachine.RejectionKind;
import dev.weir.broker.routing.LeaderErrors;
import dev.weir.broker.routing.UpstreamProduceStream;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.ProduceReceipt;
import dev.weir.replica.storage.PartitionRegistry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Supplier;

/// Forwards one produce session's batches to the leaders of partitions that this node does not
/// lead.
///
/// [ForwardingStateMachine] makes the decisions. This class owns the streams (one per leader), the
/// timers and the buffers. Waiting batches stay charged to the node's memory budget and are bounded
/// by the producer's credit.
///
/// Thread-safe: events run in a [SerialExecutor], possibly on the thread that submits them.
final class ProduceForwarder implements UpstreamProduceStream.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(ProduceForwarder.class);

    private final ForwardingEnvironment locator;
    private final PartitionRegistry partitions;
    private final RequestContext caller;
    private final SerialExecutor executor = new SerialExecutor(Runnable::run);
    private final BatchRouteTable routes = new BatchRouteTable();
    private final ForwardingStateMachine<TopicIdPartition, ForwardedRequest> stateMachine =
            new ForwardingStateMachine<>();
    private final ArrayDeque<ForwardEffect<TopicIdPartition, ForwardedRequest>> effects =
            new ArrayDeque<>();
    private final Map<Integer, UpstreamProduceStream> upstreams = new HashMap<>();
    private final ForwardingContext<TopicIdPartition> context = new LiveContext();

    ProduceForwarder(
            ForwardingEnvironment locator, PartitionRegistry partitions, RequestContext caller) {
        this.locator = locator;
        this.partitions = partitions;
        this.caller = caller;
    }

    private final class LiveContext implements ForwardingContext<TopicIdPartition> {

        @Override
        public long nowMs() {
            return locator.nowMs();
        }

        @Override
        public Leadership leader(TopicIdPartition partition) {
            return locator.leaderOf(partition);
        }

        @Override
        public boolean isLocal(TopicIdPartition partition) {
            return routes.isLocal(partition);
        }
    }

    /// Tries to route a batch to the local replica in leader epoch `epoch`.
    ///
    /// @return false if the batch could overtake earlier ones and must be forwarded instead
    boolean tryLocal(TopicIdPartition partition, int epoch) {
        return routes.tryLocal(partition, epoch);
    }

    /// Records that a batch routed to the local replica was appended, failed, or is being forwarded
    /// instead.
    void onLocalEnded(TopicIdPartition partition) {
        if (routes.onLocalEnded(partition)) {
            onReady();
        }
    }

    /// Queues a batch for the partition's leader, behind the batches forwarded earlier.
    ///
    /// @param isReturned whether the local replica rejected it; it is then queued behind other
    ///   returned batches but ahead of all the rest
    void forward(TopicIdPartition partition, ForwardedRequest request, boolean isReturned) {
        routes.onForwardStarted(partition);
        var options =
                new ForwardedBatch.Options(request.producerId(), request.deadlineMs, isReturned);
        var batch = new ForwardedBatch<>(partition, request, options, locator.nowMs());
        execute(() -> stateMachine.onBatch(batch, context));
    }

    /// Rejects the batches that are waiting for a leader, because the node is shutting down.
    void stop() {
        execute(() -> stateMachine.onStop(context));
    }

    /// Closes the upstream streams once the producer has disconnected or received all responses.
    void close() {
        execute(
                () -> {
                    upstreams.forEach(
                            (nodeId, upstream) ->
                                    upstream.close(!stateMachine.hasInFlight(nodeId)));
                    upstreams.clear();
                    return stateMachine.onClose();
                });
    }

    @Override
    public void onReady() {
        execute(() -> stateMachine.onReady(context));
    }

    @Override
    public void onStored(long requestId, ProduceReceipt receipt) {
        execute(() -> stateMachine.onStored(requestId, receipt, context));
    }

    @Override
    public void onRejected(long requestId, ApiError error) {
        execute(
                () -> {
                    var request = stateMachine.inFlightRequest(requestId);
                    if (request != null) {
                        request.lastRejection = error;
                    }
                    return stateMachine.onRejected(
                            requestId,
                            classify(error.reason()),
                            LeaderErrors.epoch(error),
                            context);
                });
    }

    private static RejectionKind classify(ErrorReason reason) {
        if (LeaderErrors.isLeadershipError(reason)) {
            return RejectionKind.NOT_LEADER;
        }
        if (LeaderErrors.isSequenceGap(reason)) {
            return RejectionKind.GAP;
        }
        return reason == ErrorReason.OUTCOME_UNKNOWN ? RejectionKind.UNKNOWN : RejectionKind.FINAL;
    }

    @Override
    public void onEnded(UpstreamProduceStream upstream, Throwable cause) {
        execute(
                () -> {
                    LOG.debug(
                            "Produce forwarding stream to node {} ended", upstream.nodeId(), cause);
                    return upstreams.remove(upstream.nodeId(), upstream)
                            ? stateMachine.onStreamEnded(upstream.nodeId(), context)
                            : List.of();
                });
    }

    private void execute(Supplier<List<ForwardEffect<TopicIdPartition, ForwardedRequest>>> event) {
        executor.run(
                () -> {
                    effects.addAll(event.get());
                    for (var next = effects.poll(); next != null; next = effects.poll()) {
                        apply(next);
                    }
                });
    }

    private void apply(ForwardEffect<TopicIdPartition, ForwardedRequest> effect) {
        switch (effect) {
            case ForwardEffect.Send<TopicIdPartition, ForwardedRequest> send ->
                    effects.addAll(
                            send.leader().nodeId() == locator.nodeId()
                                    ? sendToLocalReplica(send)
                                    : sendToNode(send));
            case ForwardEffect.Stored<TopicIdPartition, ForwardedRequest>(
                            var batch,
                            var receipt) -> {
                ended(batch);
                batch.request().listener.onStored(receipt);
            }
            case ForwardEffect.Rejected<TopicIdPartition, ForwardedRequest>(
                            var batch,
                            var failure) -> {
                ended(batch);
                batch.request().listener.onRejected(batch.request().error(failure));
            }
            case ForwardEffect.Dropped<TopicIdPartition, ForwardedRequest>(var batch) ->
                    ended(batch);
            case ForwardEffect.ScheduleTimer<TopicIdPartition, ForwardedRequest>(var timer) ->
                    locator.schedule(
                            timer.delayMs(),
                            () -> execute(() -> stateMachine.onTimer(timer, context)));
        }
    }

    private void ended(ForwardedBatch<TopicIdPartition, ForwardedRequest> batch) {
        routes.onForwardEnded(batch.partition());
        batch.request().listener.onBytesReleased();
    }

    /// Appends a queued batch locally, because this node has become the leader.
    private List<ForwardEffect<TopicIdPartition, ForwardedRequest>> sendToLocalReplica(
            ForwardEffect.Send<TopicIdPartition, ForwardedRequest> send) {
        var replica = partitions.find(send.batch().partition()).orElse(null);
        if (replica == null) {
            return stateMachine.onUnreachable(send, context);
        }
        var request = send.batch().request();
        var next = stateMachine.onSent(send, context);
        replica.produce(
                new ProduceParams(
                        request.batch.duplicate(),
                        request.acks,
                        OptionalInt.of(send.leader().epoch()),
                        request.deadlineMs,
                        request.keepsOffsets),
                new LocalProduceListener(send.requestId(), request.errors()));
        return next;
    }

    private List<ForwardEffect<TopicIdPartition, ForwardedRequest>> sendToNode(
            ForwardEffect.Send<TopicIdPartition, ForwardedRequest> send) {
        var leader = send.leader();
        var upstream = upstream(leader.nodeId());
        if (upstream == null) {
            return stateMachine.onUnreachable(send, context);
        }
        var request = send.batch().request();
        var message =
                new UpstreamProduceStream.Request(
                        send.requestId(),
                        send.batch().partition(),
                        request.batch.duplicate(),
                        request.acks,
                        leader.epoch(),
                        request.keepsOffsets);
        return trySend(upstream, message)
                ? stateMachine.onSent(send, context)
                : stateMachine.onHeld(send);
    }

    /// A send that fails midway may have reached the leader, so it counts as sent. The end of the
    /// stream or the batch's deadline then resolves it.
    private static boolean trySend(
            UpstreamProduceStream upstream, UpstreamProduceStream.Request request) {
        try {
            return upstream.trySend(request);
        } catch (RuntimeException e) {
            LOG.warn("Failed to forward a produce batch to node {}", upstream.nodeId(), e);
            return true;
        }
    }

    private @Nullable UpstreamProduceStream upstream(int nodeId) {
        var existing = upstreams.get(nodeId);
        if (existing != null) {
            return existing;
        }
        try {
            var opened = locator.open(nodeId, caller, this);
            opened.ifPresent(upstream -> upstreams.put(nodeId, upstream));
            return opened.orElse(null);
        } catch (RuntimeException e) {
            LOG.warn("Failed to open a produce forwarding stream to node {}", nodeId, e);
            return null;
        }
    }

    /// Reports the outcome of a local append to the state machine.
    private final class LocalProduceListener implements ProduceListener {

        private final long requestId;
        private final PartitionErrors errors;

        LocalProduceListener(long requestId, PartitionErrors errors) {
            this.requestId = requestId;
            this.errors = errors;
        }

        @Override
        public void onOutcome(ProduceOutcome outcome) {
            if (outcome instanceof ProduceOutcome.Accepted(var receipt)) {
                onStored(requestId, receipt);
            } else {
                onRejected(requestId, errors.of(outcome));
            }
        }
    }
}
