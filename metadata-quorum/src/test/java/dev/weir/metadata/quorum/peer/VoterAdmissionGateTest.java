// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.peer.core.LogDivergence;
import dev.weir.metadata.quorum.peer.core.RaftLogPosition;
import dev.weir.metadata.quorum.peer.core.RaftState;
import dev.weir.metadata.quorum.peer.core.VoterIntegrityState;
import dev.weir.metadata.quorum.peer.core.VoterPeerStatus;
import dev.weir.metadata.v1.VoterStatusRequest;
import dev.weir.metadata.v1.VoterStatusResponse;

import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Tests a [VoterAdmissionGate] on a fake, empty Raft log whose voter set the test controls.
class VoterAdmissionGateTest {

    private static final int CLOSED_PORT = 9;

    private static final RequestVoteRequestProto VOTE =
            RequestVoteRequestProto.newBuilder().setCandidateTerm(1).build();

    @TempDir private Path temporary;
    private final List<Server> servers = new ArrayList<>();
    private MetadataDirectory directory;
    private RaftPeer self;
    private VoterAdmissionGate gate;
    private volatile Supplier<List<RaftPeer>> voters = List::of;

    @BeforeEach
    void formatDirectory() {
        MetadataQuorum.format(temporary, UUID.randomUUID(), 1);
        directory = MetadataDirectory.open(temporary, 1, null);
        self = peer(directory.identity().peerId(), CLOSED_PORT);
    }

    @AfterEach
    void closeGate() {
        gate.close();
        servers.forEach(Server::shutdownNow);
        directory.close();
    }

    @Test
    void addedVoterRejectsLeaderThatItCannotCall() {
        var leader = peer(name(2), CLOSED_PORT);
        voters = () -> List.of(leader);
        open(() -> ClusterImage.EMPTY);
        assertThat(gate.admitsLeader(name(2), 1)).isTrue();

        voters = () -> List.of(leader, self);
        refresh();

        assertThat(gate.admitsLeader(name(2), 1)).isFalse();
    }

    @Test
    void concurrentRefreshesKeepTheNewerVoterSet() throws InterruptedException {
        // The gate reports a persisted divergence only while it counts that node as a voter.
        var divergences =
                new TreeMap<>(Map.of(name(2), new LogDivergence(UUID.randomUUID(), "", true)));
        new VoterIntegrityFile(temporary)
                .write(new VoterIntegrityState(List.of(), new TreeMap<>(), false, 0, divergences));
        // Status calls wait for the image, so they cause no further refresh.
        var image = new CompletableFuture<ClusterImage>();
        open(image::join);
        var readStarted = new CompletableFuture<Boolean>();
        var olderVoters = new CompletableFuture<List<RaftPeer>>();
        try {
            voters =
                    () -> {
                        readStarted.complete(true);
                        return olderVoters.join();
                    };
            var older = Thread.ofPlatform().daemon().start(this::refresh);
            await().until(readStarted::isDone);
            voters = () -> List.of(self, peer(name(2), CLOSED_PORT));
            var newer = Thread.ofPlatform().daemon().start(this::refresh);
            await().until(() -> !newer.isAlive() || newer.getState() == Thread.State.BLOCKED);

            olderVoters.complete(List.of());
            older.join();
            newer.join();

            assertThat(gate.divergences()).containsOnlyKeys(2);
        } finally {
            olderVoters.complete(List.of());
            image.complete(ClusterImage.EMPTY);
        }
    }

    @Test
    @Tag("long")
    void voteWaitsForThreeCallsToRunningVoterThatDoesNotRespond() throws IOException {
        var confirming = openWithConfirmingVoter();
        var calls = new AtomicInteger();
        var slow = serve(3, _ -> calls.incrementAndGet());

        voters = () -> List.of(self, confirming, slow);

        await().until(() -> gate.canVote(name(2), VOTE));
        assertThat(calls).hasValueGreaterThanOrEqualTo(3);
    }

    /// The kernel accepts the connection, as it does for a stopped process.
    @Test
    @Tag("long")
    void callWithoutHandshakeDoesNotCountAsSlow() throws IOException {
        open(() -> ClusterImage.EMPTY);
        try (var silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            var isSlow = new CompletableFuture<Boolean>();
            try (var caller =
                    new VoterStatusClient(
                            VoterConnections.PLAINTEXT,
                            "127.0.0.1:" + silent.getLocalPort(),
                            client -> {
                                var _ =
                                        catchThrowable(
                                                () ->
                                                        client.call(
                                                                VoterStatusRequest
                                                                        .getDefaultInstance()));
                                isSlow.complete(client.isSlow());
                                return VoterStatusClient.Outcome.SETTLED;
                            })) {
                caller.start();
                await().until(isSlow::isDone);
            }

            assertThat(isSlow).isCompletedWithValue(false);
        }
    }

    /// Opens the gate with a second voter that confirms its start, and so completes a majority.
    private RaftPeer openWithConfirmingVoter() throws IOException {
        open(() -> ClusterImage.EMPTY);
        var gateStart = askGateForItsStart();
        var start = UUID.randomUUID();
        var confirming =
                serve(
                        2,
                        observer -> {
                            observer.onNext(confirmation(start, gateStart));
                            observer.onCompleted();
                        });
        voters = () -> List.of(self, confirming);
        await().until(() -> gate.canVote(name(2), VOTE));
        return confirming;
    }

    private UUID askGateForItsStart() throws IOException {
        var request =
                VoterStatusRequest.newBuilder()
                        .setCaller(name(2))
                        .setTarget(directory.identity().peerId())
                        .build();
        var address = "127.0.0.1:" + listen(gate.service());
        var response = VoterStatusClient.callOnce(VoterConnections.PLAINTEXT, address, request);
        return UUID.fromString(response.getStart());
    }

    /// Returns the status of a voter with the same voters and the same empty log as the gate. If
    /// its log were longer, the gate would use its voters instead of those that the test sets.
    private VoterStatusResponse confirmation(UUID start, UUID gateStart) {
        var addresses = new TreeMap<String, String>();
        voters.get().forEach(voter -> addresses.put(voter.getId().toString(), voter.getAddress()));
        var raft = new RaftState(0, false, RaftLogPosition.NONE, -1, addresses);
        var callerStart = Optional.of(gateStart);
        var status =
                new VoterPeerStatus(
                        start, List.of(start), false, true, raft, callerStart, Optional.empty());
        return VoterStatusCodec.encode(status).build();
    }

    /// Starts a voter that passes each status call to `onCall`.
    private RaftPeer serve(int nodeId, Consumer<StreamObserver<VoterStatusResponse>> onCall)
            throws IOException {
        ServerCalls.UnaryMethod<VoterStatusRequest, VoterStatusResponse> method =
                (_, observer) -> onCall.accept(observer);
        var service =
                ServerServiceDefinition.builder(VoterAdmissionGate.SERVICE)
                        .addMethod(VoterStatusCodec.GET_STATUS, ServerCalls.asyncUnaryCall(method))
                        .build();
        return peer(name(nodeId), listen(service));
    }

    /// Starts a server, and returns its port.
    private int listen(ServerServiceDefinition service) throws IOException {
        var address = new InetSocketAddress("127.0.0.1", 0);
        var server = NettyServerBuilder.forAddress(address).addService(service).build().start();
        servers.add(server);
        return server.getPort();
    }

    private void open(Supplier<ClusterImage> image) {
        gate =
                new VoterAdmissionGate(
                        directory,
                        VoterConnections.PLAINTEXT,
                        image,
                        _ -> new ImageLookupResult.Unavailable(0, 0),
                        (_, _) -> {});
        gate.open(emptyLog(RaftServer.Division.class));
    }

    /// A vote request makes the gate read the Raft state on the calling thread.
    private void refresh() {
        var _ = gate.canVote(name(2), VOTE);
    }

    /// Implements the Ratis interfaces that [LocalRaftLogReader] reads.
    private <T> T emptyLog(Class<T> type) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (_, method, _) ->
                                switch (method.getName()) {
                                    case "getCurrentPeers" -> voters.get();
                                    case "getPreviousPeers" -> List.of();
                                    case "isLeader" -> false;
                                    case "getCurrentTerm" -> 0L;
                                    case "getLastCommittedIndex",
                                            "getFlushIndex",
                                            "getSnapshotIndex" ->
                                            -1L;
                                    case "get", "getLastEntryTermIndex", "getLatestSnapshot" ->
                                            null;
                                    default -> emptyLog(method.getReturnType());
                                }));
    }

    private static String name(int nodeId) {
        return nodeId + "-" + new UUID(0, nodeId);
    }

    private static RaftPeer peer(String name, int port) {
        return RaftPeer.newBuilder().setId(name).setAddress("127.0.0.1:" + port).build();
    }
}
