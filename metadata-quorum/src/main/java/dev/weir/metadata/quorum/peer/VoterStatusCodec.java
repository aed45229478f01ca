// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;

import dev.weir.metadata.quorum.peer.core.LogDivergence;
import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker.Entry;
import dev.weir.metadata.quorum.peer.core.RaftLogPosition;
import dev.weir.metadata.quorum.peer.core.RaftState;
import dev.weir.metadata.quorum.peer.core.VoterIntegrityState;
import dev.weir.metadata.quorum.peer.core.VoterPeerStatus;
import dev.weir.metadata.v1.ListBrokersRequest;
import dev.weir.metadata.v1.ListBrokersResponse;
import dev.weir.metadata.v1.StoredVoterState;
import dev.weir.metadata.v1.VoterDivergence;
import dev.weir.metadata.v1.VoterLogEntry;
import dev.weir.metadata.v1.VoterStatusRequest;
import dev.weir.metadata.v1.VoterStatusResponse;

import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// Converts the status that voters exchange, and the state that they persist, to and from the
/// messages of `voter.proto`.
final class VoterStatusCodec {

    /// Described by hand because the quorum port runs Ratis' relocated gRPC, for which no stubs are
    /// generated.
    static final MethodDescriptor<VoterStatusRequest, VoterStatusResponse> GET_STATUS =
            MethodDescriptor.newBuilder(
                            new Marshaller<>(VoterStatusRequest.parser()),
                            new Marshaller<>(VoterStatusResponse.parser()))
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .setFullMethodName(VoterAdmissionGate.SERVICE + "/GetStatus")
                    .build();

    static final MethodDescriptor<ListBrokersRequest, ListBrokersResponse> LIST_BROKERS =
            MethodDescriptor.newBuilder(
                            new Marshaller<>(ListBrokersRequest.parser()),
                            new Marshaller<>(ListBrokersResponse.parser()))
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .setFullMethodName(VoterAdmissionGate.SERVICE + "/ListBrokers")
                    .build();

    private VoterStatusCodec() {}

    private record Marshaller<T extends MessageLite>(Parser<T> parser)
            implements MethodDescriptor.Marshaller<T> {

        @Override
        public InputStream stream(T message) {
            return new ByteArrayInputStream(message.toByteArray());
        }

        @Override
        public T parse(InputStream stream) {
            try {
                return parser.parseFrom(stream);
            } catch (InvalidProtocolBufferException e) {
                throw Status.INTERNAL.withCause(e).asRuntimeException();
            }
        }
    }

    static VoterStatusResponse.Builder encode(VoterPeerStatus status) {
        var raft = status.raft();
        var response =
                VoterStatusResponse.newBuilder()
                        .setStart(status.start().toString())
                        .addAllStarts(texts(status.starts()))
                        .setStale(status.isStale())
                        .setCurrent(status.isCurrent())
                        .setTerm(raft.term())
                        .setLeader(raft.isLeader())
                        .setLastTerm(raft.last().term())
                        .setLastIndex(raft.last().index())
                        .setCommitIndex(raft.commitIndex())
                        .putAllVoters(raft.voters());
        status.callerStart().map(UUID::toString).ifPresent(response::setCallerStart);
        status.divergence().map(VoterStatusCodec::encode).ifPresent(response::setDivergence);
        return response;
    }

    static VoterPeerStatus decode(VoterStatusResponse response) {
        return new VoterPeerStatus(
                UUID.fromString(response.getStart()),
                ids(response.getStartsList()),
                response.getStale(),
                response.getCurrent(),
                new RaftState(
                        response.getTerm(),
                        response.getLeader(),
                        new RaftLogPosition(response.getLastTerm(), response.getLastIndex()),
                        response.getCommitIndex(),
                        new TreeMap<>(response.getVotersMap())),
                response.hasCallerStart()
                        ? Optional.of(UUID.fromString(response.getCallerStart()))
                        : Optional.empty(),
                response.hasDivergence()
                        ? Optional.of(decode(response.getDivergence()))
                        : Optional.empty());
    }

    static VoterLogEntry encode(Entry entry) {
        var encoded = VoterLogEntry.newBuilder();
        switch (entry) {
            case Entry.Present(var term, var checksum) ->
                    encoded.setKind(VoterLogEntry.Kind.KIND_PRESENT)
                            .setTerm(term)
                            .setChecksum(checksum);
            case Entry.Absent _ -> encoded.setKind(VoterLogEntry.Kind.KIND_ABSENT);
            case Entry.Purged _ -> encoded.setKind(VoterLogEntry.Kind.KIND_PURGED);
        }
        return encoded.build();
    }

    static Entry decode(VoterLogEntry entry) {
        return switch (entry.getKind()) {
            case KIND_PRESENT -> new Entry.Present(entry.getTerm(), entry.getChecksum());
            case KIND_ABSENT -> new Entry.Absent();
            case KIND_PURGED, UNRECOGNIZED -> new Entry.Purged();
        };
    }

    static StoredVoterState encode(VoterIntegrityState state) {
        var stored =
                StoredVoterState.newBuilder()
                        .addAllStarts(texts(state.starts()))
                        .setStale(state.isStale())
                        .setForgottenTerm(state.lostVoteTerm());
        state.peerStarts().forEach((peer, start) -> stored.putPeerStarts(peer, start.toString()));
        state.divergences().forEach((peer, found) -> stored.putDivergences(peer, encode(found)));
        return stored.build();
    }

    static VoterIntegrityState decode(StoredVoterState stored) {
        var peerStarts = new TreeMap<String, UUID>();
        stored.getPeerStartsMap()
                .forEach((peer, start) -> peerStarts.put(peer, UUID.fromString(start)));
        var divergences = new TreeMap<String, LogDivergence>();
        stored.getDivergencesMap().forEach((peer, found) -> divergences.put(peer, decode(found)));
        return new VoterIntegrityState(
                ids(stored.getStartsList()),
                peerStarts,
                stored.getStale(),
                stored.getForgottenTerm(),
                divergences);
    }

    private static VoterDivergence encode(LogDivergence divergence) {
        return VoterDivergence.newBuilder()
                .setPeerStart(divergence.peerStart().toString())
                .setDescription(divergence.description())
                .setOwn(divergence.isOwn())
                .build();
    }

    private static LogDivergence decode(VoterDivergence divergence) {
        return new LogDivergence(
                UUID.fromString(divergence.getPeerStart()),
                divergence.getDescription(),
                divergence.getOwn());
    }

    private static List<String> texts(List<UUID> ids) {
        return ids.stream().map(UUID::toString).toList();
    }

    private static List<UUID> ids(List<String> texts) {
        return texts.stream().map(UUID::fromString).toList();
    }
}
