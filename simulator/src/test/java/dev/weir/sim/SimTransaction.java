// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.Compression;
import dev.weir.record.Record;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// One transaction of a simulated application, with everything that the simulation has observed
/// about it. Each transaction has a unique number, which is embedded in the records and consumer
/// offsets that it writes. Checkers use the number to trace log entries back to their transaction.
final class SimTransaction {

    /// The number in records and offsets that belong to no transaction.
    static final int NONE = 0;

    /// The number in records that no partition may accept.
    static final int FORBIDDEN = -1;

    /// The consumed records whose offset a transaction commits.
    ///
    /// @param from the offset at which the application began to read, inclusive
    /// @param to the offset to commit
    record Input(
            String group,
            ClassicRequest.MemberIdentity member,
            TopicIdPartition partition,
            long from,
            long to) {}

    final int number;
    final String transactionalId;
    final ProducerIdentity identity;

    /// The first identity of the instance that runs the transaction.
    final ProducerIdentity instance;

    final boolean isLegacy;

    /// Empty if the transaction commits no offset.
    Optional<Input> input = Optional.empty();

    /// The indexes of the batches that partitions have acknowledged, and of those that are stored.
    final BitSet acknowledgedBatches = new BitSet();

    final BitSet storedBatches = new BitSet();

    /// The number of requests with its offset, including retries.
    int offsetRequests;

    boolean hasWrites;
    boolean isOffsetAcknowledged;
    boolean hasOffsetEnded;
    boolean isCommitRequested;

    /// Set if committing the transaction would violate an invariant.
    @Nullable InvariantViolation violationIfCommitted;

    /// The outcome, and its first evidence; null until there is one.
    @Nullable Boolean isCommitted;

    String evidence = "";

    SimTransaction(
            int number,
            String transactionalId,
            ProducerIdentity identity,
            ProducerIdentity instance,
            boolean isLegacy) {
        this.number = number;
        this.transactionalId = transactionalId;
        this.identity = identity;
        this.instance = instance;
        this.isLegacy = isLegacy;
    }

    /// Encodes a batch with one record for each key.
    ///
    /// @param identity empty for a batch that is not transactional
    /// @param index the position of the batch in its transaction
    static ByteBuffer batch(
            Optional<ProducerIdentity> identity,
            int sequence,
            int number,
            int index,
            List<Integer> keys,
            long wallMs) {
        var builder = new RecordBatchBuilder(Compression.NONE, 256);
        identity.ifPresent(
                it -> builder.producer(it.producerId(), it.epoch(), sequence).transactional());
        for (int key : keys) {
            var value = ByteBuffer.allocate(2 * Integer.BYTES).putInt(number).putInt(index).flip();
            var _ =
                    builder.tryAppend(
                            wallMs,
                            ByteBuffer.allocate(Integer.BYTES).putInt(0, key),
                            value,
                            List.of());
        }
        return builder.build();
    }

    /// The fields of a record that [#batch] has encoded.
    record Content(int key, int number, int index) {

        static Content of(Record record) {
            var key = Objects.requireNonNull(record.key());
            var value = Objects.requireNonNull(record.value());
            int at = value.position();
            return new Content(
                    key.getInt(key.position()), value.getInt(at), value.getInt(at + Integer.BYTES));
        }
    }

    @Override
    public String toString() {
        return "T%d (%s, P%03d/%d%s)"
                .formatted(
                        number,
                        transactionalId,
                        identity.producerId() % 1_000,
                        identity.epoch(),
                        isLegacy ? ", legacy" : "");
    }
}
