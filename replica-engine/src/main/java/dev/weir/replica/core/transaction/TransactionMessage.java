// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.OptionalLong;

/// A one-way message between a transaction coordinator and a *participant*, a partition that the
/// transaction writes to. For offset commits, the participant is the group's partition of
/// `__consumer_offsets`.
///
/// A participant asks the coordinator whether a producer may write, and the coordinator tells
/// participants whether to commit or abort. Both sides resend these messages, because messages may
/// be lost. They may also be duplicated or reordered.
public sealed interface TransactionMessage {
    /// Returns the partition whose leader sends or receives the message.
    TopicIdPartition participant();

    /// Returns the producer id, which determines the coordinator.
    long producerId();

    /// A message to the leader of the `__transaction_state` partition
    /// [TransactionalProducerIds#shardOf] the producer id.
    sealed interface ToCoordinator extends TransactionMessage {}

    /// A message to the leader of the participant.
    sealed interface ToParticipant extends TransactionMessage {}

    /// Asks whether a producer may write with an epoch or, equivalently, whether its transaction is
    /// still open.
    ///
    /// @param transactionalId the id that a waiting write names; empty if the query concerns a
    ///   transaction that is open at the participant
    /// @param openMs the time since the transaction began at this leader
    /// @param requestsAbort whether the transaction must be aborted, because it has timed out or
    ///   its group member is gone
    record Query(
            TopicIdPartition participant,
            long producerId,
            short epoch,
            ParticipantRegistration registration,
            String transactionalId,
            long openMs,
            boolean requestsAbort)
            implements ToCoordinator {

        /// Returns whether the transaction is open at the participant.
        public boolean isOpen() {
            return transactionalId.isEmpty();
        }
    }

    /// The response to a [Query].
    record QueryResponse(Query query, Verdict verdict) implements ToParticipant {
        @Override
        public TopicIdPartition participant() {
            return query.participant();
        }

        @Override
        public long producerId() {
            return query.producerId();
        }
    }

    /// The coordinator's result for a [Query].
    sealed interface Verdict {}

    /// The producer may write. The registration is durable, so the participant will receive the
    /// outcome.
    ///
    /// @param timeoutMs how long a transaction may stay open
    /// @param legacySequence for a legacy client, the [OutcomeRun#sequence] of the only transaction
    ///   that the grant is valid for. If empty, each commit extends the grant to the next epoch
    record Grant(String transactionalId, int timeoutMs, OptionalLong legacySequence)
            implements Verdict {}

    /// The producer may not write.
    ///
    /// @param isCommitted the outcome of a transaction that is open at the participant
    record Denial(TransactionRejection reason, boolean isCommitted) implements Verdict {}

    /// The outcomes that the participant has not acknowledged yet.
    ///
    /// @param producerId the current producer id of the transactional id; runs may have earlier
    ///   ones
    /// @param runs oldest first; never empty
    record Outcomes(TopicIdPartition participant, long producerId, List<OutcomeRun> runs)
            implements ToParticipant {}

    /// Confirms that no transaction up to `sequence` is open at the participant or ever will be,
    /// and that their markers are committed.
    ///
    /// @param registration higher than every registration that this leader has used so far
    /// @param isReleased whether the participant has discarded all its registrations for the
    ///   producer, and so needs no further outcomes
    /// @param isProvisional whether this holds only for what the sender shows to readers, because
    ///   its log may lack committed records or cannot commit. An initialization may complete, but
    ///   the outcomes are still needed
    record Acknowledgement(
            TopicIdPartition participant,
            long producerId,
            long sequence,
            ParticipantRegistration registration,
            boolean isReleased,
            boolean isProvisional)
            implements ToCoordinator {

        /// Returns a provisional copy, which does not release the participant.
        public Acknowledgement asProvisional() {
            return new Acknowledgement(
                    participant, producerId, sequence, registration, false, true);
        }
    }
}
