// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.ClassicMemberValue;
import dev.weir.api.internal.v1.ClassicProtocolValue;
import dev.weir.api.internal.v1.GenerationValue;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.Generation;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;

/// Converts the members and generations of classic groups to and from the protobuf values stored in
/// `__consumer_offsets`. Stateless.
final class ClassicRecordCodec {

    private ClassicRecordCodec() {}

    static ClassicMemberValue of(ClassicMember member) {
        var value =
                ClassicMemberValue.newBuilder()
                        .setInstanceId(member.instanceId())
                        .setClientId(member.clientId())
                        .setHost(member.host())
                        .setSessionTimeoutMs(member.sessionTimeoutMs())
                        .setRebalanceTimeoutMs(member.rebalanceTimeoutMs())
                        .setGeneration(member.generation())
                        .setAssignment(bytes(member.assignment()));
        for (var protocol : member.protocols()) {
            value.addProtocols(
                    ClassicProtocolValue.newBuilder()
                            .setName(protocol.name())
                            .setMetadata(bytes(protocol.metadata())));
        }
        return value.build();
    }

    static ClassicMember member(String memberId, ClassicMemberValue value) {
        return new ClassicMember(
                memberId,
                value.getInstanceId(),
                value.getClientId(),
                value.getHost(),
                value.getSessionTimeoutMs(),
                value.getRebalanceTimeoutMs(),
                value.getProtocolsList().stream()
                        .map(
                                protocol ->
                                        new ClassicProtocol(
                                                protocol.getName(), opaque(protocol.getMetadata())))
                        .toList(),
                value.getGeneration(),
                opaque(value.getAssignment()));
    }

    static GenerationValue of(Generation generation) {
        return GenerationValue.newBuilder()
                .setNumber(generation.number())
                .setProtocolType(generation.protocolType())
                .setProtocol(generation.protocol())
                .setLeaderId(generation.leaderId())
                .setMembers(generation.members())
                .build();
    }

    static Generation generation(GenerationValue value) {
        return new Generation(
                value.getNumber(),
                value.getProtocolType(),
                value.getProtocol(),
                value.getLeaderId(),
                value.getMembers());
    }

    private static ByteString bytes(OpaqueBytes opaque) {
        return ByteString.copyFrom(opaque.buffer());
    }

    private static OpaqueBytes opaque(ByteString bytes) {
        return OpaqueBytes.of(bytes.toByteArray());
    }
}
