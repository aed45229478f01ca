// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import static dev.weir.broker.cluster.replication.TestReplicaMessages.PARTITION;
import static dev.weir.broker.cluster.replication.TestReplicationPeer.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.rpc.ErrorInfo;

import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.testkit.Await;

import io.grpc.CallOptions;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/// Tests how replication streams are opened, rejected, timed out and replaced, with peers on
/// loopback.
@Tag("long")
class ReplicationLinkLifecycleTest {

    private static final int LEADER = 1;
    private static final int FOLLOWER = 2;

    @Test
    void detectsUnresponsiveLeader() throws Exception {
        followUnresponsiveLeader(
                true,
                follower -> {
                    await("the stream times out", () -> !follower.broken.isEmpty());
                    assertThat(follower.links).hasValue(0);
                });
    }

    @Test
    void keepsSilentStreamUntilControllerFencesThePeer() throws Exception {
        followUnresponsiveLeader(
                false,
                follower -> {
                    await("the stream is silent", () -> follower.transport.isDisconnected(LEADER));
                    assertThat(follower.broken).isEmpty();

                    follower.areOthersFenced = true;
                    await("the stream ends", () -> !follower.broken.isEmpty());
                });
    }

    @Test
    void endsSilentStreamToPeerThatIsNeverFenced() throws Exception {
        followUnresponsiveLeader(
                false, follower -> await("the stream ends", () -> !follower.broken.isEmpty()));
    }

    @Test
    void overloadedNodeKeepsSilentStreamLonger() throws Exception {
        long startNs = System.nanoTime();

        followUnresponsiveLeader(
                false,
                follower -> {
                    follower.timeoutExtensionMs = 400;
                    Await.await("the stream ends").until(() -> !follower.broken.isEmpty());
                });

        assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                .as("12 s and an extension of 6.4 s")
                .isGreaterThan(Duration.ofSeconds(17));
    }

    /// Runs `test` on a follower that has completed its handshake with an unresponsive leader.
    private static void followUnresponsiveLeader(
            boolean isLeaderFenced, Consumer<TestReplicationPeer> test) throws IOException {
        var addresses = TestReplicationPeer.addresses();
        var unresponsive = unresponsiveLeader(LEADER);
        try (var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            follower.areOthersFenced = isLeaderFenced;
            addresses.put(LEADER, new Endpoint("127.0.0.1", unresponsive.getPort()));
            follower.open(LEADER, ReplicationLane.IN_SYNC);
            await("the handshake completes", () -> follower.links.get() == 1);
            test.accept(follower);
        } finally {
            unresponsive.shutdownNow();
        }
    }

    @Test
    void detectsUnresponsiveLeaderAfterListenerFailure() throws Exception {
        var addresses = TestReplicationPeer.addresses();
        var first = unresponsiveLeader(3);
        var second = unresponsiveLeader(4);
        try (var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            addresses.put(3, new Endpoint("127.0.0.1", first.getPort()));
            addresses.put(4, new Endpoint("127.0.0.1", second.getPort()));
            follower.onBroken(
                    () -> {
                        throw new IllegalStateException("injected listener failure");
                    });
            follower.open(3, ReplicationLane.IN_SYNC);
            await("the first stream times out", () -> follower.broken.size() == 1);

            follower.open(4, ReplicationLane.IN_SYNC);

            await("the second stream times out", () -> follower.broken.size() == 2);
        } finally {
            first.shutdownNow();
            second.shutdownNow();
        }
    }

    /// Starts a leader that completes the handshake and then sends nothing.
    private static Server unresponsiveLeader(int nodeId) throws IOException {
        var hello =
                ReplicationFrame.of(new ReplicationHandshake.OfLeader(nodeId, UUID.randomUUID()));
        var service =
                ServerServiceDefinition.builder("weir.internal.v1.ReplicationService")
                        .addMethod(
                                ReplicationMethod.METHOD,
                                ServerCalls.asyncBidiStreamingCall(
                                        out -> {
                                            out.onNext(hello);
                                            return new IgnoringObserver();
                                        }))
                        .build();
        return NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(service)
                .build()
                .start();
    }

    /// Ignores all frames.
    private static final class IgnoringObserver implements StreamObserver<ReplicationFrame> {

        @Override
        public void onNext(ReplicationFrame frame) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
    }

    @Test
    void streamEndNotifiesOnlyPartitionsThatUsedIt() {
        var addresses = TestReplicationPeer.addresses();
        var other = new TopicIdPartition(UUID.randomUUID(), 0);
        try (var leader = TestReplicationPeer.start(LEADER, addresses)) {
            try (var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
                follower.connect(leader, ReplicationLane.IN_SYNC);
                follower.transport.send(
                        LEADER,
                        ReplicationLane.CATCHING_UP,
                        other,
                        TestReplicaMessages.open(ReplicationLane.CATCHING_UP));
                await("both sessions are opened", () -> leader.received.size() == 2);
            }
            await("the broken link is reported", () -> leader.broken.size() == 2);
            assertThat(leader.broken)
                    .containsExactlyInAnyOrder(
                            new TestReplicationPeer.BrokenLink(
                                    FOLLOWER, ReplicationLane.IN_SYNC, PARTITION),
                            new TestReplicationPeer.BrokenLink(
                                    FOLLOWER, ReplicationLane.CATCHING_UP, other));
            assertThat(leader.links).hasValue(0);
        }
    }

    @Test
    void followerDetectsDeadLeaderAndReconnects() {
        var addresses = TestReplicationPeer.addresses();
        try (var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            try (var leader = TestReplicationPeer.start(LEADER, addresses)) {
                follower.connect(leader, ReplicationLane.IN_SYNC);
            }
            await("the broken link is reported", () -> !follower.broken.isEmpty());
            // The port is closed, so each attempt fails and is reported as a broken link.
            follower.open(LEADER, ReplicationLane.IN_SYNC);
            await("the failed attempt is reported", () -> follower.broken.size() >= 2);

            try (var leader = TestReplicationPeer.start(LEADER, addresses)) {
                follower.open(LEADER, ReplicationLane.IN_SYNC);
                await("the stream is reopened", () -> leader.links.get() == 1 || reopen(follower));
                await("the leader receives a message", () -> !leader.received.isEmpty());
            }
        }
    }

    @Test
    void newFollowerIncarnationReplacesOldOne() {
        var addresses = TestReplicationPeer.addresses();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var old = TestReplicationPeer.start(FOLLOWER, addresses);
                var restarted =
                        TestReplicationPeer.start(
                                FOLLOWER,
                                new java.util.HashMap<>(Map.of(LEADER, addresses.get(LEADER))))) {
            old.connect(leader, ReplicationLane.IN_SYNC);

            restarted.open(LEADER, ReplicationLane.IN_SYNC);

            await("the old incarnation's stream ends", () -> !old.broken.isEmpty());
            await(
                    "the leader receives from the new incarnation",
                    () -> leader.received.size() == 2);
            assertThat(leader.links).hasValue(1);
            leader.transport.send(
                    FOLLOWER,
                    ReplicationLane.IN_SYNC,
                    PARTITION,
                    new ReplicaMessage.Rejected(TestReplicaMessages.SESSION, 2));
            await("the new incarnation receives the message", () -> restarted.received.size() == 1);
            assertThat(old.received).isEmpty();
        }
    }

    @Test
    void imageWithNewIncarnationEndsOldStreams() {
        var addresses = TestReplicationPeer.addresses();
        var old = UUID.randomUUID();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var follower =
                        new TestReplicationPeer(
                                TestReplicationPeer.CLUSTER, FOLLOWER, old, addresses)) {
            leader.transport.updateIncarnations(Map.of(FOLLOWER, old));
            follower.connect(leader, ReplicationLane.IN_SYNC);
            leader.transport.updateIncarnations(Map.of(FOLLOWER, old, LEADER, UUID.randomUUID()));
            assertThat(leader.broken).isEmpty();

            leader.transport.updateIncarnations(Map.of(FOLLOWER, UUID.randomUUID()));

            await(
                    "both sides report the broken link",
                    () -> leader.broken.size() == 1 && follower.broken.size() == 1);
        }
    }

    @Test
    void followerReconnectsWhenLeaderAddressChanges() {
        var addresses = TestReplicationPeer.addresses();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            follower.connect(leader, ReplicationLane.IN_SYNC);
            try (var moved =
                    new TestReplicationPeer(
                            TestReplicationPeer.CLUSTER,
                            LEADER,
                            UUID.randomUUID(),
                            TestReplicationPeer.addresses())) {
                addresses.put(LEADER, moved.address());
                follower.transport.updateIncarnations(Map.of(LEADER, UUID.randomUUID()));
                await("the broken link is reported", () -> follower.broken.size() == 1);

                follower.open(LEADER, ReplicationLane.IN_SYNC);

                await("a message arrives at the new address", () -> moved.received.size() == 1);
            }
        }
    }

    @Test
    void rejectsNodeOfAnotherCluster() {
        var addresses = TestReplicationPeer.addresses();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var foreign =
                        new TestReplicationPeer(
                                UUID.randomUUID(), FOLLOWER, UUID.randomUUID(), addresses)) {
            foreign.open(LEADER, ReplicationLane.IN_SYNC);

            await("the broken link is reported", () -> !foreign.broken.isEmpty());
            assertThat(leader.received).isEmpty();
            assertThat(leader.links).hasValue(0);
        }
    }

    @Test
    void rejectsInvalidHellosWithReason() {
        var addresses = TestReplicationPeer.addresses();
        var incarnation = UUID.randomUUID();
        try (var leader = TestReplicationPeer.start(LEADER, addresses)) {
            var foreign =
                    new ReplicationHandshake.OfFollower(
                            1,
                            UUID.randomUUID(),
                            FOLLOWER,
                            incarnation,
                            ReplicationLane.IN_SYNC,
                            LEADER);
            var newer =
                    new ReplicationHandshake.OfFollower(
                            2,
                            TestReplicationPeer.CLUSTER,
                            FOLLOWER,
                            incarnation,
                            ReplicationLane.IN_SYNC,
                            LEADER);
            var wrongNode =
                    new ReplicationHandshake.OfFollower(
                            1,
                            TestReplicationPeer.CLUSTER,
                            FOLLOWER,
                            incarnation,
                            ReplicationLane.IN_SYNC,
                            3);

            assertThat(rejectionReason(leader, ReplicationFrame.of(foreign)))
                    .isEqualTo("FOREIGN_CLUSTER");
            assertThat(rejectionReason(leader, ReplicationFrame.of(newer)))
                    .isEqualTo("UNKNOWN_PROTOCOL_VERSION");
            assertThat(rejectionReason(leader, ReplicationFrame.of(wrongNode)))
                    .isEqualTo("WRONG_NODE");
            assertThat(rejectionReason(leader, ReplicationFrame.of(List.of())))
                    .isEqualTo("NO_HELLO");
        }
    }

    @Test
    void nodeThatIsShuttingDownIsUnavailableForValidHello() {
        try (var leader = TestReplicationPeer.start(LEADER, TestReplicationPeer.addresses())) {
            var hello =
                    new ReplicationHandshake.OfFollower(
                            ReplicationHandshake.PROTOCOL_VERSION,
                            TestReplicationPeer.CLUSTER,
                            FOLLOWER,
                            UUID.randomUUID(),
                            ReplicationLane.IN_SYNC,
                            LEADER);
            leader.transport.close();

            var status = rejection(leader, ReplicationFrame.of(hello)).getStatus();

            assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(status.getDescription()).isEqualTo("the node is shutting down");
        }
    }

    @Test
    void keepsIdleStreamsAndDetectsUnresponsivePeers() throws Exception {
        var addresses = TestReplicationPeer.addresses();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var follower = TestReplicationPeer.start(FOLLOWER, addresses);
                var unresponsive = new java.net.ServerSocket(0)) {
            follower.connect(leader, ReplicationLane.IN_SYNC);
            // This socket accepts connections but never responds.
            addresses.put(
                    3, new dev.weir.common.Endpoint("127.0.0.1", unresponsive.getLocalPort()));

            follower.open(3, ReplicationLane.IN_SYNC);

            await(
                    "the stream to the unresponsive peer times out",
                    () -> !follower.broken.isEmpty());
            assertThat(follower.broken)
                    .containsOnly(
                            new TestReplicationPeer.BrokenLink(
                                    3, ReplicationLane.IN_SYNC, PARTITION));
            assertThat(leader.broken).isEmpty();
        }
    }

    private static boolean reopen(TestReplicationPeer follower) {
        follower.open(LEADER, ReplicationLane.IN_SYNC);
        return false;
    }

    private static String rejectionReason(TestReplicationPeer leader, ReplicationFrame first) {
        var failure = rejection(leader, first);
        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
        return unpacked(StatusProto.fromThrowable(failure).getDetails(0)).getReason();
    }

    private static StatusException rejection(TestReplicationPeer leader, ReplicationFrame first) {
        var channel =
                NettyChannelBuilder.forAddress("127.0.0.1", leader.address().port())
                        .usePlaintext()
                        .build();
        try {
            var call =
                    ClientCalls.blockingBidiStreamingCall(
                            channel, ReplicationMethod.METHOD, CallOptions.DEFAULT);
            call.write(first);
            call.read();
            throw new AssertionError("the stream was accepted");
        } catch (StatusException e) {
            return e;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        } finally {
            channel.shutdownNow();
        }
    }

    private static ErrorInfo unpacked(com.google.protobuf.Any any) {
        try {
            return any.unpack(ErrorInfo.class);
        } catch (com.google.protobuf.InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }
}
