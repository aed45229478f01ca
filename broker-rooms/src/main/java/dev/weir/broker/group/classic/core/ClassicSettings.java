// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

/// Times and bounds of classic groups.
///
/// @param gatheringMs how long an empty group waits for others after each that comes
/// @param openIdMs how long others wait for a new member that was given its id
/// @param membersMax members of a group
public record ClassicSettings(int gatheringMs, int openIdMs, int membersMax) {

    /// The shortest session timeout that a member may request, inclusive.
    public static final int MIN_SESSION_TIMEOUT_MS = 1;

    /// The longest session timeout that a member may request, inclusive.
    public static final int MAX_SESSION_TIMEOUT_MS = 30 * 60_000;
}
