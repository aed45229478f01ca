// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.grpc.GrpcServer;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests that gRPC's standard health and reflection services limit the size of requests and the
/// number of streams per client address. The listener under test requires no authentication.
class StandardServiceLimitsTest {
    private static final CallOptions GZIP = CallOptions.DEFAULT.withCompression("gzip");

    private EventLoops loops;
    private GrpcServer server;
    private ManagedChannel channel;

    /// A call with one request.
    ///
    /// @param first the first response, or the status code if there is none
    private record Call(ClientCall<?, ?> call, CompletableFuture<Object> first) {
        Object result() {
            return first.orTimeout(60, TimeUnit.SECONDS).join();
        }

        boolean isServed() {
            return !(result() instanceof Status.Code);
        }
    }

    @BeforeEach
    void start() throws IOException {
        var listener =
                new GrpcServer.ListenerConfig(
                        new InetSocketAddress("127.0.0.1", 0),
                        4 << 20,
                        10_000,
                        100,
                        60_000,
                        GrpcServer.PeerType.CLIENTS,
                        AuthenticationService.NONE,
                        new UUID(1, 1));
        loops = EventLoops.start(1);
        server =
                GrpcServer.start(
                        listener, loops, List.of(), new NodeReadiness(), new NodeMetrics());
        server.setServing(true);
        channel =
                Grpc.newChannelBuilder(
                                "127.0.0.1:" + server.port(), InsecureChannelCredentials.create())
                        .build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.close();
        loops.close();
    }

    @Test
    void largeRequestIsRefusedWhetherOrNotItIsCompressed() {
        for (var options : List.of(CallOptions.DEFAULT, GZIP)) {
            // Compressed, only the largest exceeds the limit on the wire.
            for (int length : new int[] {2_000, 100_000, 4_000_000}) {
                var name = "a".repeat(length);
                var symbol = ServerReflectionRequest.newBuilder().setFileContainingSymbol(name);

                assertThat(
                                List.of(
                                        call(HealthGrpc.getCheckMethod(), options, health(name)),
                                        call(HealthGrpc.getWatchMethod(), options, health(name))))
                        .extracting(Call::result)
                        .containsOnly(Status.Code.RESOURCE_EXHAUSTED);
                // The reflection service reports a call that its transport has ended as cancelled.
                assertThat(reflect(options, symbol).result())
                        .isIn(Status.Code.RESOURCE_EXHAUSTED, Status.Code.CANCELLED);
            }
        }
        assertThat(call(HealthGrpc.getCheckMethod(), GZIP, health("")).isServed()).isTrue();
    }

    @Test
    void watchOfAnUnknownNameReportsThat() {
        assertThat(call(HealthGrpc.getWatchMethod(), GZIP, health("other")).result().toString())
                .contains(ServingStatus.SERVICE_UNKNOWN.name());
    }

    @Test
    void oneAddressGetsOnlyItsShareOfReflectionStreams() {
        var list = ServerReflectionRequest.newBuilder().setListServices("");
        var calls = IntStream.range(0, 40).mapToObj(_ -> reflect(GZIP, list)).toList();

        assertThat(calls).filteredOn(Call::isServed).hasSize(25);
        calls.forEach(each -> each.call().cancel("finished", null));
        await("a free stream").until(() -> reflect(GZIP, list).isServed());
    }

    @Tag("long")
    @Test
    void oneAddressGetsOnlyItsShareOfWatches() {
        var calls =
                IntStream.range(0, 3_300)
                        .mapToObj(
                                i ->
                                        call(
                                                HealthGrpc.getWatchMethod(),
                                                CallOptions.DEFAULT,
                                                health("name-" + i)))
                        .toList();

        assertThat(calls.stream().filter(Call::isServed).count()).isEqualTo(4_096 * 4 / 5);
        assertThat(call(HealthGrpc.getCheckMethod(), GZIP, health("")).isServed()).isTrue();
    }

    private static HealthCheckRequest health(String name) {
        return HealthCheckRequest.newBuilder().setService(name).build();
    }

    private Call reflect(CallOptions options, ServerReflectionRequest.Builder request) {
        return call(ServerReflectionGrpc.getServerReflectionInfoMethod(), options, request.build());
    }

    private <Q, A> Call call(MethodDescriptor<Q, A> method, CallOptions options, Q request) {
        var first = new CompletableFuture<Object>();
        var call = channel.newCall(method, options);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(A response) {
                        first.complete(response);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        first.complete(status.getCode());
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(request);
        if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
        }
        return new Call(call, first);
    }
}
