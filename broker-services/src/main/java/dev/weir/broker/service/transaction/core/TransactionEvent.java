// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// An input to the transaction coordinator. The caller has validated and authorized it.
public sealed interface TransactionEvent {
    /// A request that gets exactly one [TransactionEffect.Response].
    sealed interface Request extends TransactionEvent {
        /// Returns the id of the call, which is never reused.
        long callId();

        /// Returns the transactional id, whose hash selects the shard.
        String transactionalId();
    }

    /// Aborts the id's open transaction and assigns a new identity. The response waits until all
    /// participants that have a leader have acknowledged every earlier outcome.
    ///
    /// Results: `Initialized`, `Fenced`, `Retry`, `Overloaded`.
    ///
    /// @param timeoutMs how long a transaction may stay open; positive
    /// @param previous an identity of the instance that wants to continue (KIP-360); empty for a
    ///   new instance, which fences the current one
    /// @param owner see [ProducerInstance]
    /// @param client see [ProducerInstance]
    /// @param resourceOwner pays for a new id. It takes over an existing one if its share has room
    record Init(
            long callId,
            String transactionalId,
            int timeoutMs,
            Optional<ProducerIdentity> previous,
            Optional<UUID> owner,
            String client,
            ResourceOwner resourceOwner)
            implements Request {

        /// Creates the request of a caller without a known resource owner.
        public Init(
                long callId,
                String transactionalId,
                int timeoutMs,
                Optional<ProducerIdentity> previous,
                Optional<UUID> owner,
                String client) {
            this(
                    callId,
                    transactionalId,
                    timeoutMs,
                    previous,
                    owner,
                    client,
                    ResourceOwner.UNKNOWN);
        }
    }

    /// Adds participants to the transaction of a legacy client, and opens it if necessary. A new
    /// transaction waits briefly until the outcome of the previous one is acknowledged.
    ///
    /// Results: `Done`, `Aborted`, `Fenced`, `UnknownProducer`, `Retry`, `Overloaded`.
    ///
    /// @param participants partitions; for a group, its partition of `__consumer_offsets`
    record AddParticipants(
            long callId,
            String transactionalId,
            ProducerIdentity identity,
            ProducerConnection connection,
            List<TopicIdPartition> participants)
            implements Request {}

    /// Commits or aborts a transaction. A retry gets the same result.
    ///
    /// Results: `Ended`, `Fenced`, `UnknownProducer`, `Retry`, `Overloaded`.
    ///
    /// @param acceptsNewEpoch whether the response can carry the next identity. If not, an end
    ///   without any write since the initialization leaves the identity unchanged
    /// @param connection used only for legacy clients
    record End(
            long callId,
            String transactionalId,
            ProducerIdentity identity,
            boolean isCommit,
            boolean acceptsNewEpoch,
            ProducerConnection connection)
            implements Request {}

    /// Aborts the open transaction without its application, which learns of it with its next
    /// request and may continue.
    ///
    /// Results: `Aborted` if an operator's request ended a transaction, and otherwise `Done`;
    /// `UnknownProducer`.
    ///
    /// @param identity if present, the transaction is aborted only if this is the current identity
    /// @param cause [DecisionCause#OPERATOR] or [DecisionCause#DISCONNECTED]
    record Abort(
            long callId,
            String transactionalId,
            Optional<ProducerIdentity> identity,
            DecisionCause cause)
            implements Request {}

    /// Describes a transactional id. Results: `Described`, `UnknownProducer`.
    record Describe(long callId, String transactionalId) implements Request {}

    /// Describes the transactional id that has a producer id, which selects the shard. Results:
    /// `Described`, `UnknownProducer`.
    record DescribeProducer(long callId, long producerId) implements TransactionEvent {}

    /// A message from a participant. It has no call.
    record MessageReceived(TransactionMessage.ToCoordinator message) implements TransactionEvent {}
}
