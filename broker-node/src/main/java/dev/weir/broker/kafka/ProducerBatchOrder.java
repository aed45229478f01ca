// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;
import dev.weir.time.Clock;

import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/// Tracks the outstanding batches of idempotent producers on one connection, so that a batch is not
/// stored ahead of an earlier batch that the client must still retry.
///
/// Sequence numbers normally ensure this. However, a partition that has no state for a producer
/// accepts any sequence number. Suppose that batch 1 fails with a retriable error, and batch 2 is
/// then accepted. Every retry of batch 1 would be rejected as out of order (KAFKA-15591). This
/// class therefore reports, for each batch, whether an earlier batch is still outstanding.
///
/// A batch whose sequence number is not higher than that of the previous batch shows that the
/// client has started to retry. Clients resend their oldest unacknowledged batch first, so this
/// batch has no earlier batch to wait for.
///
/// After a leader change, an earlier batch may be outstanding on the connection to the old leader,
/// which this class cannot see. To cover this case, a partition that has no state for the producer
/// rejects the first batch once. The client then resends its batches, oldest first.
///
/// Thread-safe.
public final class ProducerBatchOrder implements AutoCloseable {

    /// The error for a batch that must wait for an earlier one. All clients retry it.
    public static final Errors RETRY_IN_ORDER = Errors.NOT_ENOUGH_REPLICAS;

    /// The number of refusals that a connection remembers.
    static final int MAX_REFUSALS = 256;

    /// How long a refusal has priority over newer ones. By default, clients retry within a second.
    static final long RETRY_TIMEOUT_MS = 5_000;

    /// The most requests that an idempotent producer has in flight on a connection.
    private static final int MAX_IN_FLIGHT_REQUESTS = 5;

    private static final int THIS_NODE = -1;

    /// The position of a batch among the outstanding batches of its producer and partition.
    public enum Position {
        /// No earlier batch is outstanding.
        FIRST,
        /// An earlier batch may still be refused, or may have been.
        LATER,
        /// An earlier batch was refused, and the client has not resent it yet. Or it is pending at
        /// another node, which may still refuse it.
        AFTER_REFUSAL
    }

    /// A producer's epoch in one partition. Clients choose all fields, so it is comparable.
    ///
    /// @param topicHash stands for the topic's name, which may be very long
    public record Writer(int topicHash, int partition, long producerId, short epoch)
            implements Comparable<Writer> {

        private static final Comparator<Writer> ORDER =
                Comparator.comparingInt(Writer::topicHash)
                        .thenComparingInt(Writer::partition)
                        .thenComparingLong(Writer::producerId)
                        .thenComparingInt(Writer::epoch);

        @Override
        public int compareTo(Writer other) {
            return ORDER.compare(this, other);
        }
    }

    /// A batch that has been submitted, and whose outcome must be reported once.
    ///
    /// @param isUnconfirmed whether no retry has confirmed the position
    public record Submission(Writer writer, Position position, boolean isUnconfirmed) {}

    private static final class Outstanding {
        int lastSequence;
        int nodeId;
        int inFlight;
        boolean isRefused;
        long refusedMs;
    }

    private final Clock clock;

    private final Map<Writer, Outstanding> inFlight = new HashMap<>();

    /// The writers that have a refused batch and none in flight.
    private final LinkedHashMap<Writer, Outstanding> refused = new LinkedHashMap<>();

    /// The number of further requests that may follow an unknown refusal, including this one.
    private int uncertainRequests;

    public ProducerBatchOrder() {
        this(Clock.SYSTEM);
    }

    ProducerBatchOrder(Clock clock) {
        this.clock = clock;
    }

    /// Notes the start of a request, before its batches are submitted.
    public synchronized void onRequest() {
        uncertainRequests = Math.max(0, uncertainRequests - 1);
    }

    /// Notes a batch of a request, on a connection whose batches all stay on this node.
    ///
    /// @return null if the batch has no producer id
    public @Nullable Submission submit(String topic, PartitionProduceData data) {
        return submit(topic, data, THIS_NODE);
    }

    /// Notes a batch of a request, which need not be valid.
    ///
    /// @param nodeId the node that the batch will be sent to
    /// @return null if the batch has no producer id
    public @Nullable Submission submit(String topic, PartitionProduceData data, int nodeId) {
        if (!(data.records() instanceof MemoryRecords records)) {
            // The batch of an oversized request was dropped unread, and will be retried.
            onUnknownRefusal();
            return null;
        }
        if (records.sizeInBytes() < RecordBatchFormat.HEADER_BYTES) {
            return null;
        }
        var header = RecordBatch.peek(records.buffer().slice(), 0);
        if (!header.hasProducerId()) {
            return null;
        }
        var writer =
                new Writer(
                        topic.hashCode(),
                        data.index(),
                        header.producerId(),
                        header.producerEpoch());
        return submit(writer, header.baseSequence(), nodeId);
    }

    synchronized Submission submit(Writer writer, int baseSequence, int nodeId) {
        var outstanding = inFlight.get(writer);
        outstanding = outstanding == null ? refused.remove(writer) : outstanding;
        boolean isUnconfirmed = outstanding == null;
        Position position;
        if (outstanding == null) {
            outstanding = new Outstanding();
            position = uncertainRequests > 0 ? Position.LATER : Position.FIRST;
        } else if (precedes(outstanding.lastSequence, baseSequence)) {
            boolean mayOvertake = outstanding.isRefused || outstanding.nodeId != nodeId;
            position = mayOvertake ? Position.AFTER_REFUSAL : Position.LATER;
        } else {
            outstanding.isRefused = false;
            position = Position.FIRST;
        }
        if (position != Position.AFTER_REFUSAL) {
            outstanding.nodeId = nodeId;
        }
        outstanding.lastSequence = baseSequence;
        outstanding.inFlight++;
        inFlight.put(writer, outstanding);
        return new Submission(writer, position, isUnconfirmed);
    }

    /// Compares two sequence numbers, which wrap from [Integer#MAX_VALUE] to 0. The shift makes the
    /// highest bit of their 31-bit difference its sign.
    private static boolean precedes(int first, int second) {
        return (second - first) << 1 > 0;
    }

    /// Notes the error code that the client gets for a batch.
    public synchronized void complete(Submission submission, Errors error) {
        var outstanding = inFlight.get(submission.writer());
        if (outstanding == null) {
            return;
        }
        outstanding.isRefused =
                error != Errors.NONE
                        && (outstanding.isRefused
                                || error.exception() instanceof RetriableException);
        outstanding.inFlight--;
        if (outstanding.inFlight > 0) {
            return;
        }
        inFlight.remove(submission.writer());
        if (outstanding.isRefused) {
            rememberRefusal(submission.writer(), outstanding);
        }
    }

    /// The retry of a forgotten refusal looks like a new batch, and may be refused again. If the
    /// oldest refusal always made space, a client that retries many partitions in turn would never
    /// make progress. The newest one is therefore evicted, unless the oldest has timed out.
    private void rememberRefusal(Writer writer, Outstanding outstanding) {
        outstanding.refusedMs = clock.monotonicMs();
        if (refused.size() == MAX_REFUSALS) {
            long oldestAgeMs = outstanding.refusedMs - refused.firstEntry().getValue().refusedMs;
            if (oldestAgeMs >= RETRY_TIMEOUT_MS) {
                refused.pollFirstEntry();
            } else {
                refused.pollLastEntry();
            }
            onUnknownRefusal();
        }
        refused.put(writer, outstanding);
    }

    private synchronized void onUnknownRefusal() {
        uncertainRequests = MAX_IN_FLIGHT_REQUESTS;
    }

    @Override
    public synchronized void close() {
        inFlight.clear();
        refused.clear();
    }
}
