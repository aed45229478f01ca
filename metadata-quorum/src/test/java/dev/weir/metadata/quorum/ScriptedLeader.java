// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.identity.DirectoryIdentity;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.MD5FileUtil;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/// A fake Raft leader that sends requests to one real voter, in the order that a test chooses. All
/// log entries and heartbeats are sent on a single gRPC stream.
///
/// Not thread-safe.
final class ScriptedLeader implements AutoCloseable {

    private final String peerId;
    private final long term;
    private final DirectoryIdentity follower;
    private final ManagedChannel channel;
    private final ClientId clientId = ClientId.randomId();
    private final Replies<AppendEntriesReplyProto> appendReplies =
            new Replies<>(reply -> reply.getServerReply().getCallId());
    private final StreamObserver<AppendEntriesRequestProto> appends;
    private long callId;

    /// Connects to the quorum port of `follower` in the name of the leader `peerId`.
    ScriptedLeader(String peerId, long term, DirectoryIdentity follower, int port) {
        this.peerId = peerId;
        this.term = term;
        this.follower = follower;
        channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
        appends = RaftServerProtocolServiceGrpc.newStub(channel).appendEntries(appendReplies);
    }

    /// Connects to a running voter in the name of its current leader.
    static ScriptedLeader of(MetadataQuorum leader, MetadataQuorum follower) {
        return new ScriptedLeader(
                leader.identity().peerId(),
                leader.status().term(),
                follower.identity(),
                follower.port());
    }

    /// Sends one entry, which the follower acknowledges once it is durable.
    CompletableFuture<AppendEntriesReplyProto> append(long index, String text, long commitIndex) {
        var batch =
                StateMachineLogEntryProto.newBuilder()
                        .setClientId(clientId.toByteString())
                        .setCallId(index)
                        .setLogData(ByteString.copyFromUtf8(text));
        var entry =
                LogEntryProto.newBuilder()
                        .setTerm(term)
                        .setIndex(index)
                        .setStateMachineLogEntry(batch);
        return send(request(index - 1, commitIndex).addEntries(entry));
    }

    /// Sends a heartbeat which states that the follower's log is committed up to `commitIndex`.
    CompletableFuture<AppendEntriesReplyProto> heartbeat(long commitIndex) {
        return send(request(commitIndex, commitIndex));
    }

    private AppendEntriesRequestProto.Builder request(long previousIndex, long commitIndex) {
        // The flag keeps a voter that is not yet a member from starting elections.
        var request =
                AppendEntriesRequestProto.newBuilder()
                        .setServerRequest(header())
                        .setLeaderTerm(term)
                        .setLeaderCommit(commitIndex)
                        .setInitializing(true);
        return previousIndex < 0
                ? request
                : request.setPreviousLog(TermIndex.valueOf(term, previousIndex).toProto());
    }

    private CompletableFuture<AppendEntriesReplyProto> send(
            AppendEntriesRequestProto.Builder request) {
        var reply = appendReplies.to(request.getServerRequest().getCallId());
        appends.onNext(request.build());
        return reply;
    }

    /// Sends a snapshot that covers the entries up to and including `index`.
    CompletableFuture<InstallSnapshotReplyProto> installSnapshot(long index, byte[] content) {
        return sendChunk(index, content, true);
    }

    /// Sends the first chunk of a longer snapshot, and abandons the transfer.
    CompletableFuture<InstallSnapshotReplyProto> abandonSnapshot(long index, byte[] content) {
        return sendChunk(index, content, false);
    }

    private CompletableFuture<InstallSnapshotReplyProto> sendChunk(
            long index, byte[] content, boolean isLast) {
        var file =
                FileChunkProto.newBuilder()
                        .setFilename(
                                "sm/" + SimpleStateMachineStorage.getSnapshotFileName(term, index))
                        .setTotalSize(content.length)
                        .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest(content)))
                        .setData(ByteString.copyFrom(content))
                        .setDone(isLast);
        var chunk =
                InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                        .setRequestId(UUID.randomUUID().toString())
                        .setTermIndex(TermIndex.valueOf(term, index).toProto())
                        .addFileChunks(file)
                        .setTotalSize(content.length)
                        .setDone(isLast);
        var replies = new Replies<InstallSnapshotReplyProto>(_ -> 0L);
        var stream = RaftServerProtocolServiceGrpc.newStub(channel).installSnapshot(replies);
        stream.onNext(
                InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(header())
                        .setLeaderTerm(term)
                        .setSnapshotChunk(chunk)
                        .build());
        stream.onCompleted();
        return replies.to(0);
    }

    /// Makes the follower start an election without a pre-vote, and returns whether it has.
    boolean requestElection() {
        var request =
                StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(header())
                        .setLeaderLastEntry(TermIndex.valueOf(term, 0).toProto())
                        .build();
        return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                .startLeaderElection(request)
                .getServerReply()
                .getSuccess();
    }

    /// Requests a vote in this leader's term for an empty log, and returns whether it is granted.
    boolean requestVote() {
        var request =
                RequestVoteRequestProto.newBuilder()
                        .setServerRequest(header())
                        .setCandidateTerm(term)
                        .build();
        return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                .requestVote(request)
                .getServerReply()
                .getSuccess();
    }

    private RaftRpcRequestProto.Builder header() {
        var groupId = RaftGroupId.valueOf(follower.clusterId()).toByteString();
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(ByteString.copyFromUtf8(peerId))
                .setReplyId(ByteString.copyFromUtf8(follower.peerId()))
                .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(groupId))
                .setCallId(++callId);
    }

    /// Breaks the connection, as the exit of the leader's process would.
    @Override
    public void close() {
        channel.shutdownNow();
    }

    /// The replies on one stream. The end of the stream fails those that are missing.
    private static final class Replies<R> implements StreamObserver<R> {
        private final Function<R, Long> callIdOf;
        private final Map<Long, CompletableFuture<R>> replies = new ConcurrentHashMap<>();
        private final CompletableFuture<R> end = new CompletableFuture<>();

        Replies(Function<R, Long> callIdOf) {
            this.callIdOf = callIdOf;
        }

        CompletableFuture<R> to(long callId) {
            return slot(callId).applyToEither(end, reply -> reply);
        }

        private CompletableFuture<R> slot(long callId) {
            return replies.computeIfAbsent(callId, _ -> new CompletableFuture<>());
        }

        @Override
        public void onNext(R reply) {
            slot(callIdOf.apply(reply)).complete(reply);
        }

        @Override
        public void onError(Throwable failure) {
            end.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {
            onError(new IllegalStateException("the follower has ended the stream"));
        }
    }
}
