// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

/// The reason why a consumer's `Join` stream to the group coordinator ended, which determines
/// whether and how it rejoins.
public sealed interface MembershipEndReason {

    /// The connection or the node failed. The membership remains valid for a short time.
    ///
    /// @param delayMs the retry delay that the node requested
    record Disconnected(long delayMs) implements MembershipEndReason {}

    /// The member was removed from the group, and its partitions were reassigned.
    record Removed(RuntimeException cause) implements MembershipEndReason {}

    /// A live member has the same group instance ID. That is either another process, or an
    /// abandoned join of this member whose end the coordinator has not seen yet.
    record InstanceIdInUse(RuntimeException cause) implements MembershipEndReason {}

    /// The group rejected the member with a non-retriable error.
    record Rejected(RuntimeException cause) implements MembershipEndReason {}
}
