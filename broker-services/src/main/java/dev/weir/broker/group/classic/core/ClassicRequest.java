// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import java.util.List;
import java.util.Map;

/// What members of a classic group ask. Each question has a number that never comes again and gets
/// one answer, sooner or later.
public sealed interface ClassicRequest {

    /// The question's number.
    long callId();

    /// A program wants to be in the next generation.
    ///
    /// @param newMemberId the id that it gets if it has none
    /// @param member how it describes itself; without an id if it is new
    /// @param protocolType what kind of program it is
    /// @param requiresKnownMemberId whether a new member can be given its id first, to ask again
    ///   with it: then nothing is left of it if it never hears of its id
    /// @param supportsSkipAssignment whether a leader can be told to leave the assignment as it is
    record Join(
            long callId,
            String newMemberId,
            ClassicMember member,
            String protocolType,
            boolean requiresKnownMemberId,
            boolean supportsSkipAssignment)
            implements ClassicRequest {}

    /// A member wants its part of the work. The leader brings everybody's.
    ///
    /// @param protocolType as the member knows it; empty if it does not say
    /// @param protocol as the member knows it; empty if it does not say
    /// @param assignments by member id; of the leader only
    record Sync(
            long callId,
            MemberIdentity identity,
            String protocolType,
            String protocol,
            Map<String, OpaqueBytes> assignments)
            implements ClassicRequest {}

    /// A member is alive.
    record Heartbeat(long callId, MemberIdentity identity) implements ClassicRequest {}

    /// Members go for good.
    record Leave(long callId, List<MemberIdentity> members) implements ClassicRequest {}

    /// The connection is gone over which an earlier question came. Gets no answer.
    record ConnectionClosed(long callId) implements ClassicRequest {}

    /// Who a member says it is.
    ///
    /// @param memberId may be empty if somebody else names a static member
    /// @param instanceId empty if it is no static member, or does not say
    /// @param generation that it believes to be in; means nothing to one that leaves
    record MemberIdentity(String memberId, String instanceId, int generation) {}
}
