// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The response to a JoinGroup, SyncGroup, Heartbeat or LeaveGroup request ([ClassicRequest]).
public sealed interface ClassicResponse {
    /// Returns the topic names that the recipient learns from this response, if the group's members
    /// are consumers: those of its assignment, or those that only other members subscribe to.
    default Stream<String> disclosedTopics() {
        return Stream.empty();
    }

    /// Assigns an id to a new member, which must rejoin with it.
    record MemberIdRequired(String memberId) implements ClassicResponse {}

    /// The member has joined a generation.
    ///
    /// @param leaderId the leader id to report to this member
    /// @param skipAssignment whether the member, as the leader, must keep the current assignment
    /// @param members all members if the recipient is the leader; otherwise empty
    record Joined(
            Generation generation,
            String memberId,
            String leaderId,
            boolean skipAssignment,
            List<ClassicMember> members)
            implements ClassicResponse {

        public Joined {
            members = List.copyOf(members);
        }

        /// Returns a copy that names `otherId` as the leader and lists no members.
        Joined withLeader(String otherId) {
            return new Joined(generation, memberId, otherId, false, List.of());
        }

        /// Returns a copy that tells the leader to keep the current assignment.
        Joined withSkipAssignment() {
            return new Joined(generation, memberId, leaderId, true, members);
        }

        @Override
        public Stream<String> disclosedTopics() {
            if (!generation.protocolType().equals(ConsumerProtocolParser.PROTOCOL_TYPE)) {
                return Stream.empty();
            }
            var own =
                    members.stream()
                            .filter(each -> each.memberId().equals(memberId))
                            .flatMap(this::topics)
                            .collect(Collectors.toSet());
            return members.stream().flatMap(this::topics).filter(topic -> !own.contains(topic));
        }

        private Stream<String> topics(ClassicMember member) {
            return ConsumerProtocolParser.topics(member.metadata(generation.protocol()))
                    .orElse(List.of())
                    .stream();
        }
    }

    /// The member's assignment.
    record Synced(Generation generation, OpaqueBytes assignment) implements ClassicResponse {
        @Override
        public Stream<String> disclosedTopics() {
            return generation.protocolType().equals(ConsumerProtocolParser.PROTOCOL_TYPE)
                    ? ConsumerProtocolParser.partitions(assignment).stream()
                            .flatMap(byTopic -> byTopic.keySet().stream())
                    : Stream.empty();
        }
    }

    /// The member is in the current generation and need not rejoin.
    record HeartbeatOk() implements ClassicResponse {}

    /// The result of LeaveGroup: one entry per member in request order, empty on success.
    record Left(List<Optional<ClassicGroupError>> errors) implements ClassicResponse {}

    /// The request was rejected.
    record Rejected(ClassicGroupError error) implements ClassicResponse {}
}
