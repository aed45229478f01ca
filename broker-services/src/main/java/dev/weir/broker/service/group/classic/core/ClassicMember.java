// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.List;
import java.util.Optional;

/// A member of a group that uses Kafka's classic rebalance protocol. Immutable.
///
/// @param memberId assigned by the coordinator and never reused
/// @param instanceId the `group.instance.id` of a static member; empty for a dynamic member
/// @param clientId the client id, for display only
/// @param host the client's host, for display only
/// @param sessionTimeoutMs how long the member may go without a heartbeat
/// @param rebalanceTimeoutMs how long a rebalance waits for the member to rejoin
/// @param protocols the supported protocols, most preferred first; only the group's selected
///   protocol is persisted
/// @param generation the generation in which it received its assignment; 0 if it never received one
/// @param assignment the assignment that the group leader or the coordinator computed for it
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

    /// The size limit of a persisted member. It must fit in one record batch, with space left for
    /// names.
    public static final int MAX_BYTES = 1_000_000;

    /// An upper bound on the encoding overhead of one protocol in a record.
    private static final int FRAMING_BYTES = 16;

    public ClassicMember {
        protocols = List.copyOf(protocols);
    }

    /// Returns whether this is a static member, which keeps its assignment across a restart
    /// (KIP-345).
    public boolean isStatic() {
        return !instanceId.isEmpty();
    }

    /// Returns the member's metadata for `protocol`, or empty bytes if it does not support it.
    public OpaqueBytes metadata(String protocol) {
        return protocols.stream()
                .filter(known -> known.name().equals(protocol))
                .map(ClassicProtocol::metadata)
                .findFirst()
                .orElse(OpaqueBytes.EMPTY);
    }

    /// Returns the topics that a consumer subscribes to, or empty if they cannot be parsed.
    Optional<List<String>> topics() {
        return protocols.isEmpty()
                ? Optional.empty()
                : ConsumerProtocolParser.topics(protocols.getFirst().metadata());
    }

    /// Returns an upper bound on the encoded size of the assignment and all protocols, in bytes.
    public long sizeBytes() {
        long bytes = assignment.length();
        for (var protocol : protocols) {
            bytes += protocol.name().length() + FRAMING_BYTES + protocol.metadata().length();
        }
        return bytes;
    }

    boolean fitsInRecord() {
        return sizeBytes() <= MAX_BYTES;
    }

    /// Returns whether the member fits into a record if the group selects `protocol`.
    boolean fitsInRecordWith(ClassicProtocol protocol) {
        return with(List.of(protocol), generation, assignment).fitsInRecord();
    }

    /// Returns the persisted form of the member, which has only the selected protocol.
    ClassicMember withSelectedProtocol(String protocol) {
        return with(
                List.of(new ClassicProtocol(protocol, metadata(protocol))), generation, assignment);
    }

    /// Returns the member without its protocols and assignment.
    ClassicMember withoutData() {
        return with(List.of(), generation, OpaqueBytes.EMPTY);
    }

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
        return with(protocols, newGeneration, newAssignment);
    }

    private ClassicMember with(
            List<ClassicProtocol> newProtocols, int newGeneration, OpaqueBytes newAssignment) {
        return new ClassicMember(
                memberId,
                instanceId,
                clientId,
                host,
                sessionTimeoutMs,
                rebalanceTimeoutMs,
                newProtocols,
                newGeneration,
                newAssignment);
    }
}
