// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.internal.v1.NodeStatusServiceGrpc;
import dev.weir.api.internal.v1.PingRequest;
import dev.weir.api.internal.v1.PingResponse;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.operations.diagnostics.status.wire.PeerPinger;
import dev.weir.mailbox.StreamTimer;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests when [PeerPinger] reuses one stream for successive pings to another node.
class PeerPingerTest {
    private static final PingResponse RESPONSE =
            PingResponse.newBuilder().setNodeId(2).setMetadataOffset(7).build();

    private final StreamTimer timers = new StreamTimer();
    private final List<StreamObserver<PingResponse>> streams = new ArrayList<>();
    private Server server;
    private ManagedChannel channel;
    private boolean isFailing;
    private boolean isSilent;

    @BeforeEach
    void start() throws IOException {
        var name = InProcessServerBuilder.generateName();
        server =
                InProcessServerBuilder.forName(name)
                        .directExecutor()
                        .addService(new Peer())
                        .build()
                        .start();
        channel = InProcessChannelBuilder.forName(name).directExecutor().build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
        timers.close();
    }

    @Test
    void pingsShareOneStreamUntilItEnds() {
        var pinger = pinger(60_000);
        for (int i = 0; i < 3; i++) {
            assertThat(pinger.ping(2).join()).contains(7L);
        }
        assertThat(streams).hasSize(1);

        streams.getFirst().onCompleted();

        assertThat(pinger.ping(2).join()).contains(7L);
        assertThat(streams).hasSize(2);
    }

    @Test
    void failedStreamFailsOnlyOnePing() {
        var pinger = pinger(60_000);
        isFailing = true;
        assertThat(pinger.ping(2).join()).isEmpty();

        isFailing = false;
        assertThat(pinger.ping(2).join()).contains(7L);
    }

    @Test
    void responseOfAnotherNodeIsAFailure() {
        assertThat(pinger(60_000).ping(3).join()).isEmpty();
    }

    @Test
    void streamIsNotReusedAfterATimeout() {
        isSilent = true;
        var pinger = pinger(1);

        assertThat(pinger.ping(2).join()).isEmpty();
        assertThat(pinger.ping(2).join()).isEmpty();
        assertThat(streams).hasSize(2);
    }

    private PeerPinger pinger(long timeoutMs) {
        return new PeerPinger(new PeerClient(_ -> Optional.of(channel)), 1, timers, timeoutMs);
    }

    private final class Peer extends NodeStatusServiceGrpc.NodeStatusServiceImplBase {
        @Override
        public StreamObserver<PingRequest> streamPings(StreamObserver<PingResponse> responses) {
            streams.add(responses);
            return new StreamObserver<>() {
                @Override
                public void onNext(PingRequest request) {
                    if (isFailing) {
                        responses.onError(Status.UNAVAILABLE.asException());
                    } else if (!isSilent) {
                        responses.onNext(RESPONSE);
                    }
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {}
            };
        }
    }
}
