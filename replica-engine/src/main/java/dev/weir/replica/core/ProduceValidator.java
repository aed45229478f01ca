// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.log.producer.SequenceCheck;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

/// Decides whether a produced batch is appended, treated as a duplicate or rejected, based on the
/// ISR size and the producer's sequence number.
///
/// Not thread-safe: owned by the replica's state machine.
final class ProduceValidator {

    /// The result of validating a batch.
    sealed interface Decision {

        /// The batch is to be appended.
        record Append() implements Decision {}

        /// The batch duplicates one that is in the log or about to be appended.
        record Duplicate(long baseOffset, long maxTimestampMs) implements Decision {}

        /// The batch is rejected.
        record Reject(ProduceOutcome outcome) implements Decision {}
    }

    private final PendingProducerSequences sequences;

    ProduceValidator(PendingProducerSequences sequences) {
        this.sequences = sequences;
    }

    /// Checks the ISR size and the producer's sequence number.
    ///
    /// @param isrCount the size of the committed ISR, including the leader
    /// @param minIsr the minimum ISR size for `acks=all`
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
                    produce.allowsAnyFirstSequence()
                            ? new Decision.Append()
                            : reject(new ProduceOutcome.UnknownProducerId(batch.producerId()));
            case SequenceCheck.Unverifiable _ ->
                    reject(
                            new ProduceOutcome.Overloaded(
                                    "the memory for producers; this one's state may have been"
                                            + " dropped, so a retry would not be recognized"));
        };
    }

    private static Decision reject(ProduceOutcome outcome) {
        return new Decision.Reject(outcome);
    }
}
