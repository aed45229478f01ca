// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import org.jspecify.annotations.Nullable;

import java.util.Map;

/// What the shell of a [GroupMemberCore] has to do. Effects are carried out in the order given;
/// what is sent goes down the newest stream.
///
/// @param <C> what is told of a commit
public sealed interface GroupMemberEffect<C> {

    /// Opens a stream and joins on it: answered by [GroupMemberCore#onAssignment] or
    /// [GroupMemberCore#onStreamEnded].
    ///
    /// @param memberId empty: as a new member
    record OpenStream<C>(long streamId, String memberId) implements GroupMemberEffect<C> {}

    /// Gives up a stream whose node does not answer; the next one goes to another node.
    record AbandonStream<C>() implements GroupMemberEffect<C> {}

    /// Finds out whether the node of the newest stream, of which nothing was heard for a while,
    /// still answers: answered by [GroupMemberCore#onProbeResult].
    record ProbeNode<C>(long streamId) implements GroupMemberEffect<C> {}

    /// Says that the member reads nothing but what this epoch's assignment lists.
    record Acknowledge<C>(long epoch) implements GroupMemberEffect<C> {}

    /// Asks to store offsets: answered by [GroupMemberCore#onCommitResponse].
    record Commit<C>(long requestId, long epoch, Map<GroupTopicPartition, Long> offsets)
            implements GroupMemberEffect<C> {}

    /// Says that the member goes.
    record Leave<C>() implements GroupMemberEffect<C> {}

    /// Has the program call [GroupMemberCore#pollChange].
    record AssignmentChanged<C>() implements GroupMemberEffect<C> {}

    /// Tells whoever committed that all of it is stored.
    record CommitSucceeded<C>(C commit) implements GroupMemberEffect<C> {}

    /// Tells whoever committed that some of it is not stored.
    ///
    /// @param cause `null`: no answer came in time, so it may be stored
    record CommitFailed<C>(C commit, @Nullable RuntimeException cause)
            implements GroupMemberEffect<C> {}
}
