// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// A request to a classic group: JoinGroup, SyncGroup, Heartbeat or LeaveGroup. Each has a unique
/// call id and eventually gets one response.
public sealed interface ClassicRequest {

    /// Returns the id that matches the response to this request.
    long callId();

    /// A JoinGroup request, which asks to be in the next generation.
    ///
    /// @param newMemberId the id to assign if the member has none
    /// @param member the member's own description; its id is empty if it is new
    /// @param protocolType the kind of client, such as `consumer`
    /// @param requiresKnownMemberId whether a new member can be given its id first and rejoin with
    ///   it (KIP-394), so that a lost response leaves no member behind
    /// @param supportsSkipAssignment whether a leader can be told to keep the current assignment
    /// @param mayDescribe tests whether the sender may describe a topic name
    record Join(
            long callId,
            String newMemberId,
            ClassicMember member,
            String protocolType,
            boolean requiresKnownMemberId,
            boolean supportsSkipAssignment,
            Predicate<String> mayDescribe)
            implements ClassicRequest {

        /// Returns whether the sender is a consumer whose subscription can be parsed.
        public boolean isFromConsumer() {
            return protocolType.equals(ConsumerProtocolParser.PROTOCOL_TYPE)
                    && member.topics().isPresent();
        }
    }

    /// A SyncGroup request, which asks for the member's assignment. The leader's request carries
    /// the assignments of all members.
    ///
    /// @param protocolType the protocol type that the member expects; empty if not specified
    /// @param protocol the protocol that the member expects; empty if not specified
    /// @param assignments the assignments by member id; sent only by the leader
    record Sync(
            long callId,
            MemberIdentity identity,
            String protocolType,
            String protocol,
            Map<String, OpaqueBytes> assignments)
            implements ClassicRequest {}

    /// A Heartbeat request, which keeps the member's session alive.
    record Heartbeat(long callId, MemberIdentity identity) implements ClassicRequest {}

    /// A LeaveGroup request, which removes members permanently.
    record Leave(long callId, List<MemberIdentity> members) implements ClassicRequest {}

    /// Reports that the connection of the earlier request `callId` has closed. It gets no response.
    record ConnectionClosed(long callId) implements ClassicRequest {}

    /// The identity that a request claims for a member.
    ///
    /// @param memberId may be empty if another client names a static member by its instance id
    /// @param instanceId empty if the member is dynamic or the request omits it
    /// @param generation the generation that the member last joined; ignored when leaving
    record MemberIdentity(String memberId, String instanceId, int generation) {}
}
