// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Which stream carries what: at most one stream a node, opened when there is something to send.
final class ProduceStreamManager<C> {

    /// Silence after which a node may have ceased to lead.
    private static final long LEADER_CHECK_NS = 500_000_000;

    /// Silence after which a node may be out of reach. A node that is only slow costs a connection
    /// by finding out.
    private static final long PROBE_AFTER_NS = 300_000_000;

    /// A batch above this size reserves the credit that it waits for. Otherwise the smaller batches
    /// of other partitions would take all credit as it returns.
    private static final long RESERVATION_THRESHOLD_BYTES = 1 << 20;

    private final ProducerCore.Settings settings;
    private final ProducerIdManager identity;
    private final List<ProducerEffect<C>> effects;
    private final Map<String, ProduceStreamState<C>> nodes = new LinkedHashMap<>();
    private final Set<String> reservedNodes = new HashSet<>();
    private long lastStreamId;
    private long lastRequestId;

    /// @param identity whose sequences batches get
    /// @param effects where to add what is to be done
    ProduceStreamManager(
            ProducerCore.Settings settings,
            ProducerIdManager identity,
            List<ProducerEffect<C>> effects) {
        this.settings = settings;
        this.identity = identity;
        this.effects = effects;
    }

    /// The stream of this number; `null` if it is over.
    @Nullable ProduceStreamState<C> find(long streamId) {
        for (var stream : nodes.values()) {
            if (stream.streamId() == streamId && !stream.isClosed()) {
                return stream;
            }
        }
        return null;
    }

    /// The streams of all nodes that were ever sent to, those that are closed included.
    Collection<ProduceStreamState<C>> all() {
        return nodes.values();
    }

    /// Whether a node has no stream, nor one that is being opened.
    boolean isClosed(@Nullable String node) {
        var stream = nodes.get(node);
        return stream == null || stream.isClosed();
    }

    /// Begins a pass over all partitions, in the order of their claims to credit.
    void beginRound() {
        reservedNodes.clear();
    }

    /// Sends a node what a partition has for it, as far as stream and credit allow.
    ///
    /// @return whether something was sent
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
            if (!stream.tryCharge(maxBytes)) {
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
                sizeBefore - entry.batch.sizeBytes()); // compression, at the first sending
        long requestId = ++lastRequestId;
        effects.add(new ProducerEffect.Send<>(stream.streamId(), requestId, queue.id, entry.batch));
        if (settings.expectsResponse()) {
            stream.onSent(requestId, new ProduceStreamState.InFlightRequest<>(queue, entry, nowNs));
        } else {
            queue.complete(entry);
            effects.add(new ProducerEffect.Delivered<>(queue.id, entry.batch, ProduceAck.NONE));
        }
    }

    /// A stream is over, and what it carried comes back.
    ///
    /// @return the partitions of what came back
    Set<PartitionSendQueue<C>> onStreamLost(
            ProduceStreamState<C> stream, RuntimeException cause, long nowNs) {
        var lost = stream.onClosed(true, nowNs);
        Set<PartitionSendQueue<C>> affected = new HashSet<>();
        for (var request : lost.values()) {
            request.partition().retry(request.entry(), true, 0, cause, nowNs);
            affected.add(request.partition());
        }
        return affected;
    }

    /// A node that is silent for a while may be the leader no more, without knowing it. Once
    /// another one is, the request goes there; until then it stays where it is.
    ///
    /// @return topics of which somebody should say who leads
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
                var cause = new IllegalStateException("no answer from " + stream.node());
                queue.retry(overdue.getValue().entry(), true, 0, cause, nowNs);
            }
        }
        return topics;
    }

    /// Ends the call of a stream.
    void close(ProduceStreamState<C> stream) {
        effects.add(new ProducerEffect.CloseStream<>(stream.streamId()));
    }

    /// Ends all that are not closed.
    void closeAll() {
        for (var stream : nodes.values()) {
            if (!stream.isClosed()) {
                close(stream);
            }
        }
    }
}
