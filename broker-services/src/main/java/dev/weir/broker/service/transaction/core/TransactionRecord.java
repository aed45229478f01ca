// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.ParticipantRegistration;

/// A record of `__transaction_state`. A record replaces all earlier records with the same [Key].
public sealed interface TransactionRecord {
    /// Returns the compaction key.
    Key key();

    /// A compaction key.
    sealed interface Key {}

    /// The key of a transactional id's state.
    record StateKey(String transactionalId) implements Key {}

    /// The key of one participant of a transactional id.
    record ParticipantKey(String transactionalId, TopicIdPartition partition) implements Key {}

    /// The key of the shard's only [ProducerIdCount].
    record ProducerIdCountKey() implements Key {}

    /// The state of a transactional id. Each decision is one such record.
    record StateSaved(TransactionState state) implements TransactionRecord {
        @Override
        public Key key() {
            return new StateKey(state.transactionalId());
        }
    }

    /// A participant that must receive the outcomes of a transactional id.
    record ParticipantSaved(ParticipantKey key, ParticipantRegistration registration)
            implements TransactionRecord {}

    /// The number of producer ids that the shard has assigned. It is also written unchanged, to
    /// prove that the coordinator is still the leader.
    record ProducerIdCount(long count) implements TransactionRecord {
        @Override
        public Key key() {
            return new ProducerIdCountKey();
        }
    }

    /// A tombstone for a [StateKey] or a [ParticipantKey].
    record Removed(Key key) implements TransactionRecord {}
}
