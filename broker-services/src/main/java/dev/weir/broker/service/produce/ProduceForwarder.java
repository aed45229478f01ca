// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.Route;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.produce.wire.UpstreamProduceStream;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.replica.Partition;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.storage.PartitionRegistry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;

/// Forwards one produce session's batches to the leaders of partitions that this node does not
/// lead.
///
/// It has a [PartitionForwarder] for each partition in use, and owns what they share: the streams
/// (one per leader) and the timer for the batches' deadlines. Waiting batches stay charged to the
/// node's memory budget and are bounded by the producer's credit.
///
/// Thread-safe: events run in a [SerialExecutor], possibly on the thread that submits them.
final class ProduceForwarder implements UpstreamProduceStream.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(ProduceForwarder.class);

    /// The interval between checks of the deadlines, while any partition is in use.
    private static final long EXPIRY_INTERVAL_MS = 100;

    /// A batch that is waiting for a response.
    private record InFlight(
            PartitionForwarder partition, Route.Attempt attempt, ForwardedRequest request) {}

    private final LeaderRouter router;
    private final UpstreamProduceStream.Connector connector;
    private final PartitionRegistry replicas;
    private final RequestContext caller;
    private final SerialExecutor executor = new SerialExecutor(Runnable::run);
    private final BatchRouteTable routes = new BatchRouteTable();
    private final Map<TopicIdPartition, PartitionForwarder> partitions = new LinkedHashMap<>();
    private final Map<Integer, UpstreamProduceStream> upstreams = new HashMap<>();

    /// By request id. Each attempt has a new id, so a response to an earlier one matches nothing.
    private final Map<Long, InFlight> inFlight = new LinkedHashMap<>();

    /// The partitions whose next batch is waiting for a stream to become ready or to have credit.
    private final Set<PartitionForwarder> held = new LinkedHashSet<>();

    private long lastRequestId;
    private boolean isExpiryScheduled;
    private boolean isStopping;
    private boolean isClosed;

    ProduceForwarder(
            LeaderRouter router,
            UpstreamProduceStream.Connector connector,
            PartitionRegistry replicas,
            RequestContext caller) {
        this.router = router;
        this.connector = connector;
        this.replicas = replicas;
        this.caller = caller;
    }

    // ------------------------------------------------------------------ called by the session

    /// Tries to route a batch to the local replica in leader epoch `epoch`.
    ///
    /// @return false if the batch could overtake earlier ones and must be forwarded instead
    boolean tryLocal(TopicIdPartition partition, int epoch) {
        return routes.tryLocal(partition, epoch);
    }

    /// Records that a batch routed to the local replica was appended or has failed.
    void onLocalEnded(TopicIdPartition partition) {
        if (routes.onLocalEnded(partition)) {
            execute(
                    () -> {
                        var forwarder = partitions.get(partition);
                        if (forwarder != null) {
                            forwarder.send();
                        }
                    });
        }
    }

    /// Like [#onLocalEnded], for a batch that was passed to [#forward] instead. Takes effect only
    /// after that batch is queued, because a running task could otherwise send a later one first.
    void onLocalReturned(TopicIdPartition partition) {
        execute(() -> onLocalEnded(partition));
    }

    /// Queues a batch for its partition's leader, behind the batches forwarded earlier.
    ///
    /// @param isReturned see [dev.weir.broker.service.produce.core.ForwardQueue#add]
    void forward(SubmittedBatch batch, ByteBuffer bytes, boolean isReturned) {
        routes.onForwardStarted(batch.partition);
        var request = new ForwardedRequest(batch, bytes, nowMs());
        execute(() -> add(request, isReturned));
    }

    private void add(ForwardedRequest request, boolean isReturned) {
        var batch = request.batch;
        if (isClosed) {
            onForwardEnded(batch.partition);
            batch.discard();
            return;
        }
        var partition = partitions.get(batch.partition);
        if (partition == null) {
            partition =
                    new PartitionForwarder(this, new RouteTarget(batch.partition, batch.errors()));
            partitions.put(batch.partition, partition);
            scheduleExpiry();
            partition.start();
        }
        partition.add(request, isReturned);
    }

    /// Rejects the batches that are waiting for a leader, because the node is shutting down.
    void stop() {
        execute(() -> isStopping = true);
    }

    /// Closes the upstream streams once the producer has disconnected or received all responses.
    void close() {
        execute(
                () -> {
                    isClosed = true;
                    upstreams.forEach((nodeId, upstream) -> upstream.close(isDrained(nodeId)));
                    upstreams.clear();
                    partitions.values().forEach(PartitionForwarder::close);
                    partitions.clear();
                    inFlight.clear();
                    held.clear();
                });
    }

    private boolean isDrained(int nodeId) {
        return inFlight.values().stream().noneMatch(sent -> sent.attempt.nodeId() == nodeId);
    }

    // ------------------------------------------------------------------ responses and deadlines

    @Override
    public void onReady() {
        execute(this::resumeHeld);
    }

    @Override
    public void onStored(long requestId, ProduceReceipt receipt) {
        execute(() -> onResponse(requestId, receipt, null));
    }

    @Override
    public void onRejected(long requestId, ApiError error) {
        execute(() -> onResponse(requestId, null, error));
    }

    private void onResponse(
            long requestId, @Nullable ProduceReceipt receipt, @Nullable ApiError error) {
        // Every response returns credit, also one that nobody waits for any more.
        var sent = inFlight.remove(requestId);
        if (sent == null) {
            resumeHeld();
            return;
        }
        if (receipt != null) {
            sent.partition.onStored(sent.attempt, sent.request, receipt);
        } else {
            sent.partition.onRejected(sent.attempt, sent.request, error);
        }
        resumeHeld();
        sent.partition.send();
    }

    private void resumeHeld() {
        if (!held.isEmpty()) {
            var resumed = List.copyOf(held);
            held.clear();
            resumed.forEach(PartitionForwarder::send);
        }
    }

    @Override
    public void onEnded(UpstreamProduceStream upstream, Throwable cause) {
        execute(
                () -> {
                    int nodeId = upstream.nodeId();
                    LOG.debug("Produce forwarding stream to node {} ended", nodeId, cause);
                    if (upstreams.remove(nodeId, upstream)) {
                        abandon(sent -> sent.attempt.nodeId() == nodeId);
                        partitions.values().forEach(each -> each.onStreamEnded(nodeId));
                    }
                });
    }

    /// Stops waiting for the responses that match `filter`, so that their outcome is unknown.
    private void abandon(Predicate<InFlight> filter) {
        for (var each = inFlight.values().iterator(); each.hasNext(); ) {
            var sent = each.next();
            if (filter.test(sent)) {
                each.remove();
                sent.partition.onRejected(sent.attempt, sent.request, null);
            }
        }
    }

    private void scheduleExpiry() {
        if (!isExpiryScheduled && !partitions.isEmpty()) {
            isExpiryScheduled = true;
            var _ = router.scheduler().schedule(EXPIRY_INTERVAL_MS, () -> execute(this::expire));
        }
    }

    private void expire() {
        isExpiryScheduled = false;
        // First, so that a listener that throws does not end the checks.
        scheduleExpiry();
        long nowMs = nowMs();
        abandon(sent -> sent.request.isOverdue(nowMs));
        // Partitions that are still held add themselves again.
        held.clear();
        partitions.values().removeIf(partition -> partition.expire(nowMs, isStopping));
    }

    // ------------------------------------------------------------------ called by the partitions

    /// Runs a task after the current one, never nested in it.
    void execute(Runnable task) {
        executor.run(task);
    }

    Route route(RouteTarget target, Route.Listener listener) {
        return router.route(caller, target, this::execute, listener);
    }

    long nowMs() {
        return router.clock().monotonicMs();
    }

    /// Returns whether this session has batches for the partition at the local replica. Forwarded
    /// batches wait for them.
    boolean isLocal(TopicIdPartition partition) {
        return routes.isLocal(partition);
    }

    void onForwardEnded(TopicIdPartition partition) {
        routes.onForwardEnded(partition);
    }

    /// Sends a batch to the attempt's node, which is this node if it has become the leader.
    ///
    /// @return whether it was sent. If not, the attempt has failed, or the partition is resumed
    ///   when the stream may take more
    boolean trySend(PartitionForwarder partition, Route.Attempt attempt, ForwardedRequest request) {
        var batch = request.batch;
        var replica = attempt.isLocal() ? replicas.find(batch.partition).orElse(null) : null;
        var upstream = attempt.isLocal() ? null : upstream(attempt.nodeId());
        long requestId = ++lastRequestId;
        try {
            if (replica != null) {
                append(replica, requestId, request, attempt.leaderEpoch());
            } else if (upstream == null) {
                attempt.onDisconnected();
                return false;
            } else if (!upstream.trySend(toMessage(requestId, request, attempt.leaderEpoch()))) {
                held.add(partition);
                return false;
            }
        } catch (RuntimeException e) {
            // A send that fails midway may have reached the leader, so it counts as sent. The end
            // of the stream or the batch's deadline then resolves it.
            LOG.warn("Failed to forward a produce batch to node {}", attempt.nodeId(), e);
        }
        inFlight.put(requestId, new InFlight(partition, attempt, request));
        return true;
    }

    private void append(Partition replica, long requestId, ForwardedRequest request, int epoch) {
        replica.produce(
                request.batch.params(request.bytes.duplicate(), OptionalInt.of(epoch)),
                outcome -> {
                    if (outcome instanceof ProduceOutcome.Accepted(var receipt)) {
                        onStored(requestId, receipt);
                    } else {
                        onRejected(requestId, request.batch.errors().of(outcome));
                    }
                });
    }

    private static UpstreamProduceStream.Request toMessage(
            long requestId, ForwardedRequest request, int epoch) {
        var options = request.batch.options;
        return new UpstreamProduceStream.Request(
                requestId,
                request.batch.partition,
                request.bytes.duplicate(),
                options.acks(),
                epoch,
                options.keepsOffsets(),
                options.transactionalId(),
                options.condition());
    }

    private @Nullable UpstreamProduceStream upstream(int nodeId) {
        var existing = upstreams.get(nodeId);
        if (existing != null) {
            return existing;
        }
        try {
            var opened = connector.open(nodeId, caller, this);
            opened.ifPresent(upstream -> upstreams.put(nodeId, upstream));
            return opened.orElse(null);
        } catch (RuntimeException e) {
            LOG.warn("Failed to open a produce forwarding stream to node {}", nodeId, e);
            return null;
        }
    }
}
