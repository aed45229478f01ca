// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

/// The timeouts and size limit of groups that use the classic rebalance protocol.
///
/// @param initialRebalanceDelayMs how long the first rebalance of an empty group waits for more
///   members after each join
/// @param pendingMemberTimeoutMs how long a rebalance waits for a new member to rejoin with the id
///   that it was given
/// @param maxMembers the maximum number of members in a group
public record ClassicGroupSettings(
        int initialRebalanceDelayMs, int pendingMemberTimeoutMs, int maxMembers) {

    /// The shortest session timeout that a member may request, inclusive. It rejects seconds that
    /// were taken for milliseconds. Kafka's default is 6 s, but operators can lower that.
    public static final int MIN_SESSION_TIMEOUT_MS = 1_000;

    /// The longest session timeout that a member may request, inclusive.
    public static final int MAX_SESSION_TIMEOUT_MS = 30 * 60_000;
}
