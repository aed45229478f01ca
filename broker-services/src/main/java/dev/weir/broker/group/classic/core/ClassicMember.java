// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import java.util.List;

/// A member of a classic group. Immutable.
///
/// @param memberId given by the coordinator, never used again
/// @param instanceId name of a static member; empty for others
/// @param clientId for people
/// @param host where it calls from, for people
/// @param sessionTimeoutMs how long it may be silent
/// @param rebalanceTimeoutMs how long the others wait for it when they come together anew
/// @param protocols that it knows, the best first. Once written down: the one that the group goes
///   by
/// @param generation in which it got its assignment; 0 if it never got one
/// @param assignment its part of the work
public record ClassicMember(
        String memberId,
        String instanceId,
        String clientId,
        String host,
        int sessionTimeoutMs,
        int rebalanceTimeoutMs,
        List<ClassicProtocol> protocols,
        int generation,
        OpaqueBytes assignment) {

    /// What is written down of a member has to fit into a batch of the log, with room for names.
    public static final int MAX_BYTES = 1_000_000;

    /// What a record's framing takes of the room for a protocol, at most.
    private static final int FRAMING_BYTES = 16;

    /// Copies the protocols.
    public ClassicMember {
        protocols = List.copyOf(protocols);
    }

    /// Whether its part of the work waits for it through a restart.
    public boolean isStatic() {
        return !instanceId.isEmpty();
    }

    /// What it says about itself for a protocol; nothing if it does not know it.
    public OpaqueBytes metadata(String protocol) {
        return protocols.stream()
                .filter(known -> known.name().equals(protocol))
                .map(ClassicProtocol::metadata)
                .findFirst()
                .orElse(OpaqueBytes.EMPTY);
    }

    /// Upper bound of the bytes that the member takes, as it is here.
    long sizeBytes() {
        long bytes = assignment.length();
        for (var protocol : protocols) {
            bytes += protocol.name().length() + FRAMING_BYTES + protocol.metadata().length();
        }
        return bytes;
    }

    /// Whether it can be written down, as it is here.
    boolean fitsInRecord() {
        return sizeBytes() <= MAX_BYTES;
    }

    /// As it is written down.
    ClassicMember withSelectedProtocol(String protocol) {
        return new ClassicMember(
                memberId,
                instanceId,
                clientId,
                host,
                sessionTimeoutMs,
                rebalanceTimeoutMs,
                List.of(new ClassicProtocol(protocol, metadata(protocol))),
                generation,
                assignment);
    }

    /// The same program under an id.
    ClassicMember withMemberId(String newMemberId) {
        return new ClassicMember(
                newMemberId,
                instanceId,
                clientId,
                host,
                sessionTimeoutMs,
                rebalanceTimeoutMs,
                protocols,
                generation,
                assignment);
    }

    ClassicMember withAssignment(int newGeneration, OpaqueBytes newAssignment) {
        return new ClassicMember(
                memberId,
                instanceId,
                clientId,
                host,
                sessionTimeoutMs,
                rebalanceTimeoutMs,
                protocols,
                newGeneration,
                newAssignment);
    }
}
