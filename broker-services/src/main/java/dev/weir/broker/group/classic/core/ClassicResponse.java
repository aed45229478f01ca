// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import java.util.List;
import java.util.Optional;

/// What a classic group answers.
public sealed interface ClassicResponse {

    /// A new member's id, with which it has to ask again.
    record MemberIdRequired(String memberId) implements ClassicResponse {}

    /// The member is in a generation.
    ///
    /// @param leaderId the generation's leader, as this member has to know it
    /// @param skipAssignment whether the member, which leads, leaves the assignment as it is
    /// @param members all of them, for the one that is to assign; none for others
    record Joined(
            Generation generation,
            String memberId,
            String leaderId,
            boolean skipAssignment,
            List<ClassicMember> members)
            implements ClassicResponse {

        /// Copies the members.
        public Joined {
            members = List.copyOf(members);
        }

        /// The same, told that another one leads.
        Joined withLeader(String otherId) {
            return new Joined(generation, memberId, otherId, false, List.of());
        }

        /// The same, told that all is assigned already.
        Joined withSkipAssignment() {
            return new Joined(generation, memberId, leaderId, true, members);
        }
    }

    /// The member's part of the work.
    record Synced(Generation generation, OpaqueBytes assignment) implements ClassicResponse {}

    /// The member is in the present generation, and all is as it was.
    record HeartbeatOk() implements ClassicResponse {}

    /// Members that went, in the order in which they were named; or why one could not.
    record Left(List<Optional<ClassicGroupError>> errors) implements ClassicResponse {}

    /// No.
    record Rejected(ClassicGroupError error) implements ClassicResponse {}
}
