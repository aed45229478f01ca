// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import dev.weir.broker.service.group.classic.core.ClassicRequest.MemberIdentity;
import dev.weir.replica.core.transaction.ProducerIdentity;

import java.util.List;

/// A request to commit a consumer group's offsets as part of a transaction, like Kafka's
/// TxnOffsetCommit. The offsets take effect only if the transaction commits.
///
/// @param producer the producer id and epoch of the transaction
/// @param member the member that consumed the records; see [#member(String, long)]
public record TransactionalOffsetCommit(
        String transactionalId,
        ProducerIdentity producer,
        String group,
        MemberIdentity member,
        List<OffsetToSet> offsets) {

    /// Returns the identity of a member whose assignment the coordinator pushes.
    ///
    /// @param memberId empty to commit without a check of ownership
    /// @param epoch the epoch of the assignment in which the member consumed the records, or later
    public static MemberIdentity member(String memberId, long epoch) {
        return new MemberIdentity(
                memberId, "", memberId.isEmpty() ? -1 : Math.clamp(epoch, 0, Integer.MAX_VALUE));
    }
}
