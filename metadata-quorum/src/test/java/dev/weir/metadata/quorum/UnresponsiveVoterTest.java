// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests a quorum of three voters in which one voter does not respond to some or all requests.
@Tag("long")
class UnresponsiveVoterTest {
    private static final String APPEND_ENTRIES = "RaftServerImpl.appendEntries";
    private static final String REQUEST_VOTE = "RaftServerImpl.requestVote";

    /// More than the 8 requests that Ratis sends without an acknowledgement.
    private static final int CHANGES = 12;

    @TempDir private Path temporary;
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private VoterCluster cluster;
    private int leader;
    private int faulty;
    private int healthy;

    @BeforeEach
    void startCluster() {
        cluster = new VoterCluster(temporary, tuning(1_000));
        cluster.startAll(3).alter("0");
        leader = cluster.leader().quorum().identity().nodeId();
        faulty = leader % 3 + 1;
        healthy = faulty % 3 + 1;
        awaitApplied(faulty, "0");
        awaitApplied(healthy, "0");
    }

    @AfterEach
    void resumeAndClose() {
        resumed.complete(true);
        List.of(APPEND_ENTRIES, REQUEST_VOTE, GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST)
                .forEach(CodeInjectionForTesting::remove);
        cluster.close();
    }

    @Test
    void leaderWaitsBetweenAttemptsToReachStoppedFollower() {
        var requests = countRequestsTo(faulty);
        cluster.stop(faulty);
        // The first attempts load classes.
        awaitMore(requests, 1);

        long startNs = System.nanoTime();
        long startCpuNs = appenderCpuNs(faulty);
        awaitMore(requests, 3);

        assertThat(appenderCpuNs(faulty) - startCpuNs)
                .isLessThan((System.nanoTime() - startNs) / 10);
    }

    @Test
    void leaderSendsOnlyRegularHeartbeatsToFollowerThatDoesNotAcknowledgeEntries() {
        blockEntries();
        for (var i = 1; i <= CHANGES; i++) {
            cluster.alter(Integer.toString(i));
        }

        long startNs = System.nanoTime();
        awaitMore(countRequestsTo(faulty), 3);

        // Heartbeats are at least a quarter of the election timeout apart.
        assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                .isGreaterThan(Duration.ofMillis(250));
        resumed.complete(true);
        awaitApplied(faulty, Integer.toString(CHANGES));
    }

    @Test
    void voterWithLongerLogIsElectedAfterHandoverToOutdatedCandidate() {
        // Its election timer does not expire before the test times out.
        cluster.stop(healthy);
        cluster.start(healthy, tuning(600_000));
        blockEntries();
        cluster.alter("1");
        // The leader neither votes nor wins an election, as if it hung.
        var leaderId = peerId(leader);
        CodeInjectionForTesting.put(
                REQUEST_VOTE,
                (voter, candidate, _) ->
                        List.of(String.valueOf(voter), String.valueOf(candidate)).contains(leaderId)
                                && resumed.join());

        handOverTo(faulty);

        await("the voter with the longer log is the leader")
                .until(() -> status(healthy).role() == QuorumStatus.Role.LEADER);
    }

    /// Every write to `/dev/full` fails for lack of space.
    @Test
    void voterThatCouldNotWriteItsTermAcceptsNoEntries() throws IOException {
        var directory = cluster.directory(faulty);
        var temporaryVote =
                RaftGroupDirectory.groupPath(directory, node(faulty).quorum().identity())
                        .resolve("current", "raft-meta.tmp");
        Files.createSymbolicLink(temporaryVote, Path.of("/dev/full"));
        try {
            handOverTo(healthy);
            await("the failure is reported").until(() -> !node(faulty).halts().isEmpty());
            Files.delete(temporaryVote);

            cluster.alter("1");
            awaitApplied(healthy, "1");

            await("the voter stays behind")
                    .during(Duration.ofSeconds(2))
                    .until(() -> !VoterCluster.hasApplied(node(faulty), "1"));
        } finally {
            cluster.stop(faulty);
        }
    }

    private static QuorumConfig.Tuning tuning(int electionTimeoutMs) {
        return QuorumConfigFixtures.tuning(electionTimeoutMs, QuorumConfig.SnapshotConfig.DEFAULT);
    }

    private void awaitApplied(int nodeId, String value) {
        await("node " + nodeId + " has applied " + value)
                .until(() -> VoterCluster.hasApplied(node(nodeId), value));
    }

    /// Makes the faulty voter hang on the current leader's entries, but not on its heartbeats.
    private void blockEntries() {
        var from = peerId(leader);
        var to = peerId(faulty);
        CodeInjectionForTesting.put(
                APPEND_ENTRIES,
                (local, remote, arguments) ->
                        String.valueOf(local).equals(to)
                                && String.valueOf(remote).equals(from)
                                && ((AppendEntriesRequestProto) arguments[1]).getEntriesCount() > 0
                                && resumed.join());
    }

    private AtomicInteger countRequestsTo(int nodeId) {
        var count = new AtomicInteger();
        var to = peerId(nodeId);
        CodeInjectionForTesting.put(
                GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST,
                (_, _, arguments) -> {
                    if (arguments[0] instanceof AppendEntriesRequestProto request
                            && request.getServerRequest().getReplyId().toStringUtf8().equals(to)) {
                        count.incrementAndGet();
                    }
                    return true;
                });
        return count;
    }

    private static void awaitMore(AtomicInteger requests, int count) {
        int target = requests.get() + count;
        await("the leader has sent requests").until(() -> requests.get() >= target);
    }

    /// Returns the CPU time of the leader's thread that replicates to a follower.
    private long appenderCpuNs(int nodeId) {
        var name = "->" + peerId(nodeId);
        var thread =
                Thread.getAllStackTraces().keySet().stream()
                        .filter(each -> each.getName().contains(name))
                        .filter(each -> each.getName().endsWith("LogAppenderDaemon"))
                        .findFirst()
                        .orElseThrow();
        return ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId());
    }

    /// Sends the request with which a stalled leader makes a follower start an election without a
    /// pre-vote. The leader itself would choose the follower.
    private void handOverTo(int nodeId) {
        var status = status(leader);
        var groupId = RaftGroupId.valueOf(status.clusterId()).toByteString();
        var request =
                StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(
                                RaftRpcRequestProto.newBuilder()
                                        .setRequestorId(ByteString.copyFromUtf8(peerId(leader)))
                                        .setReplyId(ByteString.copyFromUtf8(peerId(nodeId)))
                                        .setRaftGroupId(
                                                RaftGroupIdProto.newBuilder().setId(groupId)))
                        .setLeaderLastEntry(TermIndex.valueOf(status.term(), 0).toProto())
                        .build();
        var endpoint = cluster.voter(nodeId).endpoint();
        var channel =
                NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port())
                        .usePlaintext()
                        .build();
        try {
            var reply =
                    RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                            .startLeaderElection(request);
            assertThat(reply.getServerReply().getSuccess()).isTrue();
        } finally {
            channel.shutdownNow();
        }
    }

    private QuorumStatus status(int nodeId) {
        return node(nodeId).quorum().status();
    }

    private QuorumTestNode node(int nodeId) {
        return Objects.requireNonNull(cluster.running().get(nodeId));
    }

    private String peerId(int nodeId) {
        return nodeId + "-" + cluster.voter(nodeId).directoryId();
    }
}
