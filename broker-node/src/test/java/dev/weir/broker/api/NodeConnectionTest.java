// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.grpc.GrpcServer;

import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.Test;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Tests that many canceled calls do not close an inter-node connection, which the forwarded calls
/// of many clients share.
class NodeConnectionTest {

    private static final long TIMEOUT_SECONDS = 20;
    private static final int CANCELED_CALLS = 250;

    /// A gRPC health watch that records the statuses it receives.
    private static final class Watch implements StreamObserver<HealthCheckResponse> {

        private final LinkedBlockingQueue<Object> received = new LinkedBlockingQueue<>();
        private final Context.CancellableContext context = Context.ROOT.withCancellation();

        Watch(HealthGrpc.HealthStub stub) {
            context.run(() -> stub.watch(HealthCheckRequest.getDefaultInstance(), this));
        }

        Object next() throws InterruptedException {
            return received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }

        @Override
        public void onNext(HealthCheckResponse response) {
            received.add(response.getStatus());
        }

        @Override
        public void onError(Throwable failure) {
            received.add(failure);
        }

        @Override
        public void onCompleted() {}
    }

    @Test
    void canceledCallsDoNotEndOtherCalls() throws Exception {
        var listener =
                new GrpcServer.ListenerConfig(
                        new InetSocketAddress("127.0.0.1", 0),
                        NodeChannels.MAX_MESSAGE_BYTES,
                        100,
                        100,
                        1_500,
                        GrpcServer.PeerType.NODES,
                        AuthenticationService.NONE,
                        new UUID(1, 1));
        try (var loops = EventLoops.start(1);
                var server =
                        GrpcServer.start(
                                listener,
                                loops,
                                List.of(),
                                new NodeReadiness(),
                                new NodeMetrics())) {
            var channel =
                    Grpc.newChannelBuilder(
                                    "127.0.0.1:" + server.port(),
                                    InsecureChannelCredentials.create())
                            .build();
            try {
                var stub = HealthGrpc.newStub(channel);
                var kept = new Watch(stub);
                assertThat(kept.next()).isEqualTo(ServingStatus.NOT_SERVING);
                for (int i = 0; i < CANCELED_CALLS; i++) {
                    var other = new Watch(stub);
                    assertThat(other.next()).isEqualTo(ServingStatus.NOT_SERVING);
                    other.context.cancel(null);
                }

                server.setServing(true);

                assertThat(kept.next()).isEqualTo(ServingStatus.SERVING);
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
