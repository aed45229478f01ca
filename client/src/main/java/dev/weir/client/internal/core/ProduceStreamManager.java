// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Sends a producer's batches on produce streams, subject to flow-control credit. It keeps at most
/// one stream per node and opens it when there is a batch to send. A helper of [ProducerCore].
final class ProduceStreamManager<C> {

    /// The time without a response after which the partition's leader is looked up again.
    private static final long LEADER_CHECK_NS = 500_000_000;

    /// The time without a response after which the node is probed. For a node that is only slow,
    /// this costs one extra connection.
    private static final long PROBE_AFTER_NS = 300_000_000;

    /// A batch above this size reserves the credit that it waits for. Otherwise the smaller batches
    /// of other partitions would take all credit as it returns.
    private static final long RESERVATION_THRESHOLD_BYTES = 1 << 20;

    private final ProducerCore.Settings settings;
    private final ProducerIdManager identity;
    private final BatchCompletionHandler<C> completions;
    private final List<ProducerEffect<C>> effects;
    private final Map<String, ProduceStreamState<C>> nodes = new LinkedHashMap<>();
    private final Set<String> reservedNodes = new HashSet<>();
    private long lastStreamId;
    private long lastRequestId;

    /// @param identity supplies the producer ID and epoch for batches
    /// @param effects the list to which effects are appended
    ProduceStreamManager(
            ProducerCore.Settings settings,
            ProducerIdManager identity,
            BatchCompletionHandler<C> completions,
            List<ProducerEffect<C>> effects) {
        this.completions = completions;
        this.settings = settings;
        this.identity = identity;
        this.effects = effects;
    }

    /// Returns the stream with the given ID, or `null` if it is closed.
    @Nullable ProduceStreamState<C> find(long streamId) {
        for (var stream : nodes.values()) {
            if (stream.streamId() == streamId && !stream.isClosed()) {
                return stream;
            }
        }
        return null;
    }

    /// Returns the stream state of every node used so far, including closed streams.
    Collection<ProduceStreamState<C>> all() {
        return nodes.values();
    }

    /// Returns whether a node has no open or opening stream.
    boolean isClosed(@Nullable String node) {
        var stream = nodes.get(node);
        return stream == null || stream.isClosed();
    }

    /// Clears the credit reservations before a pass over all partitions, which visits them in order
    /// of priority for credit.
    void beginRound() {
        reservedNodes.clear();
    }

    /// Sends a partition's ready batches to a node while the stream is open and has credit. Opens
    /// the stream if necessary.
    ///
    /// @return whether any batch was sent
    boolean sendReady(PartitionSendQueue<C> queue, String node, long nowNs) {
        var stream =
                nodes.computeIfAbsent(
                        node,
                        name ->
                                new ProduceStreamState<>(
                                        name,
                                        RetryBackoff.forStreams(settings.seed() - nodes.size())));
        boolean isSent = false;
        for (var entry = queue.nextToSend(nowNs); entry != null; entry = queue.nextToSend(nowNs)) {
            if (stream.canOpen(nowNs)) {
                stream.onOpening(++lastStreamId, nowNs);
                effects.add(new ProducerEffect.OpenStream<>(node, lastStreamId));
            }
            long maxBytes = (long) entry.batch.sizeBytes() + ProducerCore.REQUEST_OVERHEAD_BYTES;
            if (!stream.isOpen() || reservedNodes.contains(node)) {
                return isSent;
            }
            if (!stream.tryCharge(maxBytes, nowNs)) {
                if (maxBytes > RESERVATION_THRESHOLD_BYTES && stream.canEverCharge(maxBytes)) {
                    reservedNodes.add(node);
                }
                return isSent;
            }
            send(queue, entry, stream, nowNs);
            isSent = true;
        }
        return isSent;
    }

    private void send(
            PartitionSendQueue<C> queue,
            PartitionSendQueue.Entry<C> entry,
            ProduceStreamState<C> stream,
            long nowNs) {
        int sizeBefore = entry.batch.sizeBytes();
        queue.send(entry, identity.current());
        stream.returnCredit(
                sizeBefore
                        - entry.batch.sizeBytes()); // A batch is compressed when it is first sent.
        long requestId = ++lastRequestId;
        effects.add(new ProducerEffect.Send<>(stream.streamId(), requestId, queue.id, entry.batch));
        if (settings.expectsResponse()) {
            stream.onSent(requestId, new ProduceStreamState.InFlightRequest<>(queue, entry, nowNs));
        } else {
            queue.complete(entry);
            effects.add(new ProducerEffect.Delivered<>(queue.id, entry.batch, ProduceAck.NONE));
        }
    }

    /// Closes a failed stream and requeues or fails its in-flight batches.
    ///
    /// @return the partitions of those batches
    Set<PartitionSendQueue<C>> onStreamLost(
            ProduceStreamState<C> stream, RuntimeException cause, long nowNs) {
        var lost = stream.onClosed(true, nowNs);
        Set<PartitionSendQueue<C>> affected = new HashSet<>();
        for (var request : lost.values()) {
            completions.onUnknownOutcome(request.partition(), request.entry(), 0, cause, nowNs);
            affected.add(request.partition());
        }
        return affected;
    }

    /// Handles requests with overdue responses, whose node may have lost leadership without
    /// detecting it. A request is retried once a different leader is known, and otherwise stays in
    /// flight.
    ///
    /// @return the topics whose leaders should be looked up
    Set<String> checkOverdue(ProduceStreamState<C> stream, long nowNs) {
        if (stream.shouldProbe(nowNs, PROBE_AFTER_NS)) {
            effects.add(new ProducerEffect.ProbeNode<>(stream.node()));
        }
        var topics = new LinkedHashSet<String>();
        for (var overdue : stream.overdue(nowNs, LEADER_CHECK_NS).entrySet()) {
            var queue = overdue.getValue().partition();
            if (stream.node().equals(queue.node())) {
                topics.add(queue.id.topic());
            } else if (queue.node() != null) {
                stream.abandon(overdue.getKey());
                var cause = new IllegalStateException("no response from " + stream.node());
                completions.onUnknownOutcome(queue, overdue.getValue().entry(), 0, cause, nowNs);
            }
        }
        return topics;
    }

    /// Emits the effect that cancels a stream.
    void close(ProduceStreamState<C> stream) {
        effects.add(new ProducerEffect.CloseStream<>(stream.streamId()));
    }

    /// Cancels all streams that are not closed.
    void closeAll() {
        for (var stream : nodes.values()) {
            if (!stream.isClosed()) {
                close(stream);
            }
        }
    }
}
