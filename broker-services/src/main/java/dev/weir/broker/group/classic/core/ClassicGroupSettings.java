// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

/// Times and bounds of classic groups.
///
/// @param initialRebalanceDelayMs how long an empty group waits for others after each that comes
/// @param pendingMemberTimeoutMs how long others wait for a new member that was given its id
/// @param maxMembers members of a group
public record ClassicGroupSettings(
        int initialRebalanceDelayMs, int pendingMemberTimeoutMs, int maxMembers) {

    /// The shortest session timeout that a member may request, inclusive.
    public static final int MIN_SESSION_TIMEOUT_MS = 1;

    /// The longest session timeout that a member may request, inclusive.
    public static final int MAX_SESSION_TIMEOUT_MS = 30 * 60_000;
}
