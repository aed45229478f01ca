// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import java.util.Optional;
import java.util.UUID;

/// The program that is a member.
///
/// @param id its own name, for people
/// @param host where it calls from, for people; empty if that is not known
/// @param isBeating whether it has no stream: it is a member as long as it is heard of
/// @param process the process of the node that is this member for somebody else; empty for a
///   program that is a member itself
/// @param isSuspended whether it is a static heartbeat member that has left and may come back
public record MemberClient(
        String id, String host, boolean isBeating, Optional<UUID> process, boolean isSuspended) {

    /// A program that is a member itself.
    public MemberClient(String id, String host, boolean isBeating) {
        this(id, host, isBeating, Optional.empty(), false);
    }

    /// A member with a stream.
    ///
    /// @param process as in [#process()]
    public static MemberClient withStream(String id, Optional<UUID> process) {
        return new MemberClient(id, "", false, process, false);
    }
}
