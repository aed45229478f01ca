// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.replica.core.transaction.ProducerIdentity;

/// A consumer offset for one partition, sent in a transaction that has not ended yet. If the
/// transaction commits, this becomes the group's committed offset, unless an offset that was sent
/// later has already been committed. If the transaction aborts, it is discarded.
///
/// @param offset the offset to commit; its `committedAtMs` is the time of the request that sent it
/// @param memberId the member that consumed the records; empty if the request named none
/// @param isStreamMember whether that member holds a stream open instead of sending heartbeats
/// @param isSuperseded whether an offset that was sent later has been committed
public record PendingOffset(
        ProducerIdentity producer,
        CommittedOffset offset,
        String memberId,
        boolean isStreamMember,
        boolean isSuperseded) {

    /// The producer and the member that pending offsets were sent for.
    record Sender(long producerId, String memberId) implements Comparable<Sender> {
        @Override
        public int compareTo(Sender other) {
            return producerId != other.producerId
                    ? Long.compare(producerId, other.producerId)
                    : memberId.compareTo(other.memberId);
        }
    }

    /// Shares the member id among all offsets, because its memory is counted once for each sender.
    public PendingOffset {
        memberId = memberId.intern();
    }

    PendingOffset superseded() {
        return new PendingOffset(producer, offset, memberId, isStreamMember, true);
    }

    Sender sender() {
        return new Sender(producerId(), memberId);
    }

    /// Returns the id of the transaction's producer.
    public long producerId() {
        return producer.producerId();
    }
}
