// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import org.jspecify.annotations.Nullable;

import java.util.Map;

/// An action that [GroupMemberCore] asks its caller to perform, such as opening a stream or sending
/// a commit. Effects must be performed in order, and messages are sent on the most recently opened
/// stream.
///
/// @param <C> the caller's handle for a commit
public sealed interface GroupMemberEffect<C> {

    /// Opens a stream and sends a join request. The result is reported to
    /// [GroupMemberCore#onAssignment] or [GroupMemberCore#onStreamEnded].
    ///
    /// @param memberId the current member ID, or empty to join as a new member
    record OpenStream<C>(long streamId, String memberId) implements GroupMemberEffect<C> {}

    /// Gives up a stream whose node is unresponsive. The next stream must use another node. The
    /// stream should stay open while [GroupMemberCore#isRejoining].
    record AbandonStream<C>() implements GroupMemberEffect<C> {}

    /// Checks whether the node of the idle current stream still responds. The result is reported to
    /// [GroupMemberCore#onProbeResult].
    record ProbeNode<C>(long streamId) implements GroupMemberEffect<C> {}

    /// Confirms to the coordinator that the member reads only partitions in this epoch's
    /// assignment.
    record Acknowledge<C>(long epoch) implements GroupMemberEffect<C> {}

    /// Sends an offset commit. The result is reported to [GroupMemberCore#onCommitResponse].
    record Commit<C>(long requestId, long epoch, Map<GroupTopicPartition, OffsetAndEpoch> offsets)
            implements GroupMemberEffect<C> {}

    /// Sends a request to leave the group.
    record Leave<C>() implements GroupMemberEffect<C> {}

    /// Notifies the consumer that it must call [GroupMemberCore#pollChange].
    record AssignmentChanged<C>() implements GroupMemberEffect<C> {}

    /// Completes a commit whose offsets were all stored.
    record CommitSucceeded<C>(C commit) implements GroupMemberEffect<C> {}

    /// Fails a commit. Some of its offsets may still have been stored.
    ///
    /// @param cause the error, or `null` if the commit timed out and may have been stored
    record CommitFailed<C>(C commit, @Nullable RuntimeException cause)
            implements GroupMemberEffect<C> {}
}
