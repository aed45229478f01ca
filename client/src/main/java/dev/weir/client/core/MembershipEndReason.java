// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

/// Why a member's stream is over.
public sealed interface MembershipEndReason {

    /// The connection or the node: the member keeps its place for a moment.
    ///
    /// @param delayMs how long the node asks to wait
    record Disconnected(long delayMs) implements MembershipEndReason {}

    /// The group has no such member any more: others have its partitions.
    record Removed(RuntimeException cause) implements MembershipEndReason {}

    /// A live member has the instance id: another program, or an attempt of this member that it has
    /// given up and whose end the group has not seen yet.
    record InstanceIdInUse(RuntimeException cause) implements MembershipEndReason {}

    /// The group does not take this member, and will not.
    record Rejected(RuntimeException cause) implements MembershipEndReason {}
}
