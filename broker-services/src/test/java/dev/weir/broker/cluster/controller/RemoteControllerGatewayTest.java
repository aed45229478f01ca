// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.ControllerServiceGrpc;
import dev.weir.api.internal.v1.SubmitRequest;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.GcPressure;
import dev.weir.metadata.controller.core.Heartbeat;
import dev.weir.metadata.image.ClusterImage;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Tests how [RemoteControllerGateway] on node 1 finds the active controller and retries commands.
/// Each node has a [ScriptedController]; nodes 2 and 3 are reached over gRPC.
class RemoteControllerGatewayTest {

    private static final UUID INCARNATION = new UUID(1, 1);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final ControllerCommand IDEMPOTENT_COMMAND =
            new ControllerCommand.GetRegistration(1);
    private static final ControllerCommand NON_IDEMPOTENT_COMMAND =
            new ControllerCommand.UnregisterBroker(9);

    private final ScriptedController local = new ScriptedController();
    private final Map<Integer, ScriptedController> remotes = new TreeMap<>();
    private final Map<Integer, OptionalInt> knownLeaders = new ConcurrentHashMap<>();
    private final Map<Integer, Server> servers = new TreeMap<>();
    private final Map<Integer, ManagedChannel> channels = new TreeMap<>();
    private RemoteControllerGateway gateway;

    @BeforeEach
    void start() throws IOException {
        for (int id = 2; id <= 3; id++) {
            int nodeId = id;
            remotes.put(nodeId, new ScriptedController());
            var service =
                    new ControllerGrpcHandler(
                            nodeId, remotes.get(nodeId), () -> knownLeader(nodeId));
            var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
            var server = NettyServerBuilder.forAddress(address).addService(service).build();
            servers.put(nodeId, server.start());
            channels.put(
                    nodeId,
                    NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                            .usePlaintext()
                            .build());
        }
        gateway =
                new RemoteControllerGateway(
                        new ControllerLocator(
                                1,
                                () -> local,
                                () -> knownLeader(1),
                                () -> List.of(1, 2, 3),
                                channels::get,
                                channels::get,
                                _ -> CompletableFuture.completedStage(ClusterImage.EMPTY)));
    }

    @AfterEach
    void stop() {
        gateway.close();
        channels.values().forEach(ManagedChannel::shutdownNow);
        servers.values().forEach(Server::shutdownNow);
    }

    @Test
    void sendsCommandToLeader() {
        setLeader(2);

        assertThat(submit(NON_IDEMPOTENT_COMMAND, TIMEOUT))
                .isInstanceOf(CommandOutcome.Committed.class);

        assertThat(controller(2).commands).containsExactly(NON_IDEMPOTENT_COMMAND);
        assertThat(local.commands).isEmpty();
    }

    @Test
    void usesLocalControllerWhileLeader() {
        setLeader(1);

        assertThat(submit(NON_IDEMPOTENT_COMMAND, TIMEOUT))
                .isInstanceOf(CommandOutcome.Committed.class);

        assertThat(local.commands).containsExactly(NON_IDEMPOTENT_COMMAND);
    }

    @Test
    void followsLeaderHint() {
        setLeader(3);
        knownLeaders.put(1, OptionalInt.of(2));

        assertThat(submit(NON_IDEMPOTENT_COMMAND, TIMEOUT))
                .isInstanceOf(CommandOutcome.Committed.class);

        assertThat(controller(3).commands).containsExactly(NON_IDEMPOTENT_COMMAND);
    }

    @Test
    void waitsForLeaderWithinTimeout() {
        var result = gateway.submit(NON_IDEMPOTENT_COMMAND, TIMEOUT).toCompletableFuture();

        setLeader(3);

        assertThat(result.join()).isInstanceOf(CommandOutcome.Committed.class);
    }

    @Test
    void sessionDiscoversLeaderThroughOtherVoters() {
        setLeader(3);
        knownLeaders.remove(1);

        try (var _ = gateway.openSession(1, INCARNATION)) {
            await().until(() -> controller(3).sessions.get() == 1);
        }
    }

    /// A voter whose disk hangs cannot persist the new term, so it never learns of the leader.
    @Test
    void sendsCommandToLeaderThatOnlyTheSessionDiscovered() {
        setLeader(3);
        knownLeaders.remove(1);

        try (var _ = gateway.openSession(1, INCARNATION)) {
            assertThat(submit(IDEMPOTENT_COMMAND, TIMEOUT))
                    .isInstanceOf(CommandOutcome.Committed.class);
        }
        assertThat(controller(3).commands).containsExactly(IDEMPOTENT_COMMAND);
    }

    @Test
    void returnsNotControllerWhenNoLeaderBeforeTimeout() {
        assertThat(submit(NON_IDEMPOTENT_COMMAND, Duration.ofMillis(200)))
                .isInstanceOf(CommandOutcome.NotController.class);
    }

    @Test
    void returnsNotControllerWhenRequestWasNeverSent() {
        setLeader(2);
        servers.get(2).shutdownNow();

        assertThat(submit(NON_IDEMPOTENT_COMMAND, Duration.ofMillis(300)))
                .isInstanceOf(CommandOutcome.NotController.class);
    }

    @Test
    void doesNotRetryCommandWithUnknownOutcome() {
        setLeader(2);
        controller(2).isUnresponsive = true;
        var result = gateway.submit(NON_IDEMPOTENT_COMMAND, TIMEOUT).toCompletableFuture();
        await().until(() -> controller(2).commands.size() == 1);

        setLeader(3);
        servers.get(2).shutdownNow();

        assertThat(result.join()).isInstanceOf(CommandOutcome.Unknown.class);
        assertThat(controller(3).commands).isEmpty();
    }

    @Test
    void retriesIdempotentCommandOnNewLeader() {
        setLeader(2);
        controller(2).isUnresponsive = true;
        var result = gateway.submit(IDEMPOTENT_COMMAND, TIMEOUT).toCompletableFuture();
        await().until(() -> controller(2).commands.size() == 1);

        setLeader(3);
        servers.get(2).shutdownNow();

        assertThat(result.join()).isInstanceOf(CommandOutcome.Committed.class);
        assertThat(controller(3).commands).containsExactly(IDEMPOTENT_COMMAND);
    }

    @Test
    void idempotentCommandWaitsForSlowController() {
        setLeader(2);
        controller(2).delayMs = 1_200;

        assertThat(submit(IDEMPOTENT_COMMAND, Duration.ofSeconds(60)))
                .isInstanceOf(CommandOutcome.Committed.class);
        assertThat(controller(2).commands).containsExactly(IDEMPOTENT_COMMAND);
    }

    @Test
    void idempotentCommandLeavesHungControllerAfterLeaderChange() {
        setLeader(2);
        controller(2).isUnresponsive = true;
        var result =
                gateway.submit(IDEMPOTENT_COMMAND, Duration.ofSeconds(60)).toCompletableFuture();
        await().until(() -> controller(2).commands.size() == 1);

        setLeader(3);

        assertThat(result.join()).isInstanceOf(CommandOutcome.Committed.class);
        assertThat(controller(3).commands).containsExactly(IDEMPOTENT_COMMAND);
    }

    @Test
    void handlerRejectsUnknownCommandAsUnimplemented() {
        setLeader(2);
        var newer = SubmitRequest.newBuilder().setTimeoutMs(1_000);
        newer.setCommand(ByteString.copyFrom(new byte[] {(byte) 0xf8, 0x7f, 1}));

        assertThatThrownBy(
                        () ->
                                ControllerServiceGrpc.newBlockingStub(channels.get(2))
                                        .submit(newer.build()))
                .hasMessageStartingWith("UNIMPLEMENTED: node 2 runs a different version of Weir");
        assertThat(controller(2).commands).isEmpty();
    }

    @Test
    void unsupportedCommandIsRejectedWithoutRetry() throws IOException {
        var other = new ControllerServiceGrpc.ControllerServiceImplBase() {};
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        servers.put(4, NettyServerBuilder.forAddress(address).addService(other).build().start());
        channels.put(
                4,
                NettyChannelBuilder.forAddress("127.0.0.1", servers.get(4).getPort())
                        .usePlaintext()
                        .build());
        setLeader(4);

        for (var command : List.of(NON_IDEMPOTENT_COMMAND, IDEMPOTENT_COMMAND)) {
            assertThat(submit(command, TIMEOUT))
                    .isInstanceOfSatisfying(
                            CommandOutcome.Rejected.class,
                            rejected ->
                                    assertThat(rejected.rejection().code())
                                            .isEqualTo(CommandRejection.Code.UNSUPPORTED_VERSION));
        }
    }

    @Test
    void everyHeartbeatHasTheWrittenPartitionsAlthoughOnlyChangesAreSent() {
        var written = List.of(new TopicIdPartition(INCARNATION, 7));
        setLeader(2);
        try (var session = gateway.openSession(1, INCARNATION)) {
            awaitDelivery(session, 2, 1, written);
            awaitDelivery(session, 2, 2, written);
            setLeader(3);
            awaitDelivery(session, 3, 3, written);
            awaitDelivery(session, 3, 4, List.of());
        }
    }

    private void awaitDelivery(
            BrokerSession session, int leader, long offset, List<TopicIdPartition> written) {
        var heartbeat = new Heartbeat(offset, 0, false, 0, GcPressure.NORMAL, written);
        await().until(
                        () -> {
                            session.heartbeat(heartbeat);
                            return controller(leader).lastHeartbeat.equals(heartbeat);
                        });
    }

    @Test
    void sessionFollowsLeaderChanges() {
        setLeader(2);
        try (var session = gateway.openSession(1, INCARNATION)) {
            await().until(() -> controller(2).sessions.get() == 1);
            session.heartbeat(Heartbeat.of(1, 0));
            await().until(() -> controller(2).heartbeats.get() >= 1);

            // This node learns of a new leader from its metadata image.
            setLeader(3);
            gateway.onPossibleLeaderChange();
            await().until(
                            () ->
                                    controller(3).sessions.get() == 1
                                            && controller(2).sessions.get() == 0);

            // The leader dies. The stream breaks, and the gateway finds the next leader without
            // being notified.
            servers.get(3).shutdownNow();
            await().until(() -> controller(3).sessions.get() == 0);
            setLeader(2);
            await().until(() -> controller(2).sessions.get() == 1);

            // This node becomes the leader. Its local session has been open from the start.
            setLeader(1);
            gateway.onPossibleLeaderChange();
            await().until(() -> controller(2).sessions.get() == 0);
            assertThat(local.sessions).hasValue(1);
        }
        await().until(() -> local.sessions.get() == 0);
    }

    @Test
    void formerLeaderRedirectsSessionToNewLeader() {
        setLeader(2);
        try (var session = gateway.openSession(1, INCARNATION)) {
            await().until(() -> controller(2).sessions.get() == 1);

            // The former leader has learned of the new leader, but this node has not.
            knownLeaders.put(1, OptionalInt.empty());
            knownLeaders.put(2, OptionalInt.of(3));
            knownLeaders.put(3, OptionalInt.of(3));
            controller(3).isActive = true;
            session.heartbeat(Heartbeat.of(2, 0));

            await().until(() -> controller(3).sessions.get() == 1);
            assertThat(controller(2).sessions).hasValue(0);
        }
        await().until(() -> controller(3).sessions.get() == 0);
    }

    private void setLeader(int leader) {
        local.isActive = leader == 1;
        remotes.forEach((id, remote) -> remote.isActive = id == leader);
        for (int id = 1; id <= 3; id++) {
            knownLeaders.put(id, OptionalInt.of(leader));
        }
    }

    private OptionalInt knownLeader(int nodeId) {
        return knownLeaders.getOrDefault(nodeId, OptionalInt.empty());
    }

    private ScriptedController controller(int nodeId) {
        return remotes.get(nodeId);
    }

    private CommandOutcome submit(ControllerCommand command, Duration timeout) {
        return gateway.submit(command, timeout).toCompletableFuture().join();
    }
}
