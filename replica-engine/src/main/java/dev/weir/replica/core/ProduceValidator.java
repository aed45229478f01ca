// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.log.producer.SequenceCheck;

/// Decides about one batch before anything is written.
///
/// Owned by the replica; not thread-safe.
final class ProduceValidator {

    /// What becomes of the batch.
    sealed interface Decision {

        /// It goes to the end of the log.
        record Append() implements Decision {}

        /// It is in the log, or decided, already.
        record Duplicate(long baseOffset, long maxTimestampMs) implements Decision {}

        /// It is not taken.
        record Reject(ProduceOutcome outcome) implements Decision {}
    }

    private final PendingProducerSequences sequences;

    ProduceValidator(PendingProducerSequences sequences) {
        this.sequences = sequences;
    }

    /// Checks the size of the in-sync set and the producer's sequence.
    ///
    /// @param isrCount committed in-sync replicas, the leader included
    /// @param minIsr members that acks=all demands
    Decision decide(ReplicaEvent.Produce produce, int isrCount, int minIsr) {
        if (produce.acks() == Acks.ALL && isrCount < minIsr) {
            return reject(new ProduceOutcome.NotEnoughReplicas(isrCount, minIsr));
        }
        return produce.batch().isSequenced() ? checkSequence(produce) : new Decision.Append();
    }

    private Decision checkSequence(ReplicaEvent.Produce produce) {
        var batch = produce.batch();
        return switch (sequences.check(batch, produce.wallMs())) {
            case SequenceCheck.InOrder _ -> new Decision.Append();
            case SequenceCheck.Duplicate(long baseOffset, _, long maxTimestampMs) ->
                    new Decision.Duplicate(baseOffset, maxTimestampMs);
            case SequenceCheck.OutOfOrder(int expected) ->
                    reject(
                            new ProduceOutcome.OutOfOrderSequence(
                                    batch.producerId(), expected, batch.baseSequence()));
            case SequenceCheck.FencedEpoch(short current) ->
                    reject(
                            new ProduceOutcome.ProducerFenced(
                                    batch.producerId(), current, batch.producerEpoch()));
            case SequenceCheck.UnknownProducer _ ->
                    reject(new ProduceOutcome.UnknownProducerId(batch.producerId()));
        };
    }

    private static Decision reject(ProduceOutcome outcome) {
        return new Decision.Reject(outcome);
    }
}
