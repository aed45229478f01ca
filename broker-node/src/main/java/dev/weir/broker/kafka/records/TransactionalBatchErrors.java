// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;

import java.util.LinkedHashMap;
import java.util.UUID;

/// Chooses the Kafka error codes for the transactional produce batches that are refused on one
/// connection.
///
/// A producer can have several batches in flight. If the first is refused with a retriable error,
/// the later batches fail too, because their sequence numbers are now out of order. Reporting a
/// sequence error would make librdkafka abort the transaction. The later batches therefore get the
/// same retriable error as the first.
///
/// Likewise, if a batch is refused with `INVALID_PRODUCER_EPOCH`, for example after a transaction
/// timeout, later batches of that epoch get the same error. As in Kafka, this error tells the
/// application to create a new producer.
///
/// Thread-safe.
final class TransactionalBatchErrors implements AutoCloseable {

    /// The first version of Produce whose clients use KIP-890 part 2.
    private static final int FIRST_WITH_IMPLICIT_PARTITIONS = 12;

    /// Above this number, the oldest refusal is forgotten, which at worst aborts a transaction.
    private static final int MAX_REFUSALS = 1_024;

    /// A producer identity in one partition.
    record Writer(UUID topicId, int partition, long producerId, short epoch) {}

    private record Refusal(int baseSequence, Errors error) {}

    /// The first batch of each writer that was refused in these ways and has not been stored since.
    private final LinkedHashMap<Writer, Refusal> refusals = new LinkedHashMap<>();

    /// Notes that a batch has been stored.
    synchronized void onStored(Writer writer, int baseSequence) {
        var refusal = refusals.get(writer);
        if (refusal != null && !precedes(baseSequence, refusal.baseSequence)) {
            refusals.remove(writer);
        }
    }

    /// Returns the code for a batch that was refused.
    ///
    /// @param error the code that the batch would get outside a transaction
    /// @param version the version of the Produce request
    synchronized Errors onRejected(Writer writer, int baseSequence, Errors error, short version) {
        var earlier = refusals.get(writer);
        boolean isBehindRefusal = earlier != null && precedes(earlier.baseSequence, baseSequence);
        if (earlier != null && isBehindRefusal && isGap(error)) {
            return earlier.error;
        }
        var code = forVersion(error, version);
        if (isBehindRefusal) {
            return code;
        }
        refusals.remove(writer);
        if (code.exception() instanceof RetriableException
                || code == Errors.INVALID_PRODUCER_EPOCH) {
            refusals.put(writer, new Refusal(baseSequence, code));
            if (refusals.size() > MAX_REFUSALS) {
                refusals.pollFirstEntry();
            }
        }
        return code;
    }

    private static boolean isGap(Errors error) {
        return error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER || error == Errors.UNKNOWN_PRODUCER_ID;
    }

    /// Compares two sequence numbers, which wrap from [Integer#MAX_VALUE] to 0.
    private static boolean precedes(int first, int second) {
        return (second - first) << 1 > 0;
    }

    private static Errors forVersion(Errors error, short version) {
        boolean isLegacy = version < FIRST_WITH_IMPLICIT_PARTITIONS;
        return switch (error) {
            // Older clients do not retry this error in a Produce response.
            case CONCURRENT_TRANSACTIONS -> isLegacy ? Errors.NOT_ENOUGH_REPLICAS : error;
            // Fatal from Kafka 4.0 on (KAFKA-18019). After the other error the client aborts, and
            // gets a new identity in the response.
            case INVALID_PRODUCER_ID_MAPPING -> isLegacy ? error : Errors.INVALID_PRODUCER_EPOCH;
            default -> error;
        };
    }

    @Override
    public synchronized void close() {
        refusals.clear();
    }
}
