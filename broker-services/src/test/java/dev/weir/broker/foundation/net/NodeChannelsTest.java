// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.foundation.net.NodeChannels.Purpose;
import dev.weir.common.Endpoint;
import dev.weir.testkit.Await;
import dev.weir.testkit.FreePorts;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyServerBuilder;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;

/// Tests when [NodeChannels] reuses and replaces its gRPC channels to other nodes.
class NodeChannelsTest {

    private final Map<Integer, Endpoint> addresses = new ConcurrentHashMap<>();
    private final EventLoops loops = EventLoops.start(1);
    private final NodeChannels channels =
            new NodeChannels(loops, node -> Optional.ofNullable(addresses.get(node)), null);

    @AfterEach
    void close() {
        channels.close();
        loops.close();
    }

    @Test
    void keepsOneChannelForEachNodeAndPurpose() {
        addresses.put(2, new Endpoint("127.0.0.1", 1));
        addresses.put(3, new Endpoint("127.0.0.1", 1));

        var control = channel(2, Purpose.CONTROL);

        assertThat(channel(2, Purpose.CONTROL)).isSameAs(control);
        assertThat(channel(2, Purpose.FORWARD)).isNotSameAs(control);
        assertThat(channel(3, Purpose.CONTROL)).isNotSameAs(control);
    }

    @Test
    void returnsNoChannelForUnknownNodeOrAfterClose() {
        assertThat(channels.internal(2, Purpose.CONTROL)).isEmpty();

        addresses.put(2, new Endpoint("127.0.0.1", 1));
        var before = channel(2, Purpose.CONTROL);
        channels.close();

        assertThat(before.isShutdown()).isTrue();
        assertThat(channels.internal(2, Purpose.CONTROL)).isEmpty();
    }

    @Test
    void replacesChannelWhenAddressChanges() {
        addresses.put(2, new Endpoint("127.0.0.1", 1));
        var old = channel(2, Purpose.CONTROL);

        addresses.put(2, new Endpoint("127.0.0.1", 2));

        assertThat(channel(2, Purpose.CONTROL)).isNotSameAs(old);
        assertThat(old.isShutdown()).isTrue();
    }

    @Test
    void replacesChannelInReconnectBackoff() throws IOException {
        var port = FreePorts.next();
        addresses.put(2, new Endpoint("127.0.0.1", port));
        var failing = channel(2, Purpose.CONTROL);
        failing.getState(true);
        await(failing, ConnectivityState.TRANSIENT_FAILURE);
        var server =
                NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
                        .build()
                        .start();
        try {
            var next = channel(2, Purpose.CONTROL);
            next.getState(true);

            // The old channel would wait for gRPC's reconnect backoff of one second.
            await(next, ConnectivityState.READY);
            assertThat(next).isNotSameAs(failing);
            assertThat(channel(2, Purpose.CONTROL)).isSameAs(next);
        } finally {
            server.shutdownNow();
        }
    }

    @Test
    void keepsConnectionToNodeWhoseReceiveBufferIsFull() throws IOException {
        try (var peerLoops = EventLoops.start(1)) {
            var server =
                    NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                            .bossEventLoopGroup(peerLoops.acceptor())
                            .workerEventLoopGroup(peerLoops.workers())
                            .channelType(peerLoops.serverChannelType())
                            .build()
                            .start();
            var resume = new CompletableFuture<Void>();
            try {
                addresses.put(2, new Endpoint("127.0.0.1", server.getPort()));
                var channel = channel(2, Purpose.FORWARD);
                var stub = ProduceServiceGrpc.newFutureStub(channel);
                assertReachesPeer(stub.append(AppendRequest.getDefaultInstance()));

                // When the peer stops reading, as during a garbage collection
                var paused = new CompletableFuture<Void>();
                peerLoops
                        .workers()
                        .execute(
                                () -> {
                                    paused.complete(null);
                                    resume.join();
                                });
                paused.join();
                var batch = ByteString.copyFrom(new byte[1 << 20]);
                var call = stub.append(AppendRequest.newBuilder().setRecordBatch(batch).build());

                Await.await("the call waits")
                        .during(Duration.ofSeconds(4))
                        .failFast(call::isDone)
                        .until(() -> !call.isDone());
                resume.complete(null);
                assertReachesPeer(call);
            } finally {
                resume.complete(null);
                server.shutdownNow();
            }
        }
    }

    /// The peer has no services, so this error is its response.
    private static void assertReachesPeer(Future<?> call) {
        assertThat(call)
                .failsWithin(Await.TIMEOUT)
                .withThrowableThat()
                .withMessageContaining("UNIMPLEMENTED");
    }

    private ManagedChannel channel(int node, Purpose purpose) {
        return channels.internal(node, purpose).orElseThrow();
    }

    private static void await(ManagedChannel channel, ConnectivityState state) {
        Await.await("the channel is " + state)
                .atMost(Duration.ofSeconds(20))
                .until(() -> channel.getState(false) == state);
    }
}
