// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.group.core.MemberClientInfo;

import java.util.List;
import java.util.Optional;

/// The stream between a group member and its coordinator, which pushes the member's assignments.
/// The member stays in the group by keeping the stream open.
public interface MemberStream {
    /// A message from the member. Its fields have been validated.
    sealed interface Request {}

    /// Joins a group, resumes a membership, or changes the subscription. Must be the first request.
    ///
    /// @param memberId empty for a new member
    /// @param instanceId empty unless the member is static
    /// @param appliedFilter the expression with which the member filters records; empty for none
    record Join(
            String group,
            String memberId,
            String instanceId,
            MemberClientInfo client,
            GroupSubscription subscription,
            int rebalanceTimeoutMs,
            String appliedFilter)
            implements Request {}

    /// Confirms that the member reads only the partitions assigned in `epoch`.
    record Acknowledge(long epoch) implements Request {}

    /// Commits offsets of partitions that the member owns.
    ///
    /// @param epoch the epoch of the latest assignment that the member has received
    record Commit(long requestId, long epoch, List<OffsetToSet> offsets) implements Request {}

    /// Reports that the member is alive. Only the node that the member is connected to sees it.
    record Heartbeat() implements Request {}

    /// Leaves the group.
    record Leave() implements Request {}

    /// Receives the coordinator's messages, one at a time. Must not block.
    interface Listener {
        void onAssigned(GroupEffect.Assigned assignment);

        /// @param error present if some of the offsets were not committed
        void onCommitted(long requestId, Optional<ApiError> error);

        /// Ends the stream, normally if `error` is empty. No further calls follow.
        void onEnded(Optional<ApiError> error);

        /// Called when the stream can take the next request. The first one needs no such call.
        default void onRequestHandled() {}
    }

    void send(Request request);

    /// Ends the requests. Unless the member has left, this counts as a disconnect. A client's
    /// stream ends when the join, the commits and any leave have been handled. A stream to a
    /// coordinator may end at once, so its owner must wait for the responses first.
    void halfClose();

    /// Ends the stream with an error, and disconnects the member. Does nothing if it has ended.
    void abort(ApiError error);
}
