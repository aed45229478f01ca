// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.catalog.wire.MetadataPeers;
import dev.weir.common.Endpoint;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.replica.clock.ClockMonitor;
import dev.weir.time.Clock;

import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/// Tests that [NodeInfoService] passes the wall-clock times in other nodes' responses to the local
/// `ClockMonitor`, so that clock skew between nodes is detected.
class NodeInfoServiceTest {

    private static final int OTHER = 2;
    private static final long WALL_MS = 1_797_760_800_000L;
    private static final long MONTH_MS = Duration.ofDays(30).toMillis();

    @Test
    void peerClockSkewOfOneMonthSuspendsExpiry() throws Exception {
        var clock =
                new ClockMonitor(OptionalLong.empty(), Clock.of(System::nanoTime, () -> WALL_MS));
        assertThat(clock.mayExpire()).isTrue();

        queryPeer(clock, WALL_MS + MONTH_MS);

        assertThat(clock.mayExpire()).isFalse();
        assertThat(clock.anomaly().orElseThrow().description())
                .contains("node 2's is 30 days ahead");
    }

    /// Queries a fake peer whose wall clock shows `otherWallMs`.
    private static void queryPeer(ClockMonitor clock, long otherWallMs) throws Exception {
        var name = UUID.randomUUID().toString();
        var server = startPeer(name, otherWallMs);
        var channel = InProcessChannelBuilder.forName(name).build();
        try {
            var peers = new MetadataPeers(new PeerClient(_ -> Optional.of(channel)));
            var self = new ServerIdentity(UUID.randomUUID(), 1, "", "", clock);
            var responses =
                    new NodeInfoService(
                                    self,
                                    TestMetadataReads.of(image(), Authorizer.ALLOW_ALL),
                                    peers::info)
                            .describe(RequestContext.ofNode(1))
                            .get(20, TimeUnit.SECONDS);
            assertThat(responses).containsOnlyKeys(1, OTHER);
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    private static io.grpc.Server startPeer(String name, long wallMs) throws IOException {
        return InProcessServerBuilder.forName(name)
                .addService(
                        new MetadataServiceGrpc.MetadataServiceImplBase() {
                            @Override
                            public void getServerInfo(
                                    GetServerInfoRequest request,
                                    StreamObserver<GetServerInfoResponse> responseObserver) {
                                responseObserver.onNext(
                                        GetServerInfoResponse.newBuilder()
                                                .setTimeMs(wallMs)
                                                .build());
                                responseObserver.onCompleted();
                            }
                        })
                .build()
                .start();
    }

    private static ClusterImage image() {
        var endpoint = new Endpoint("other", 9400);
        var registration =
                new BrokerRegistration(
                        OTHER,
                        new UUID(5, OTHER),
                        OTHER,
                        endpoint,
                        endpoint,
                        Optional.empty(),
                        List.of(new UUID(9, OTHER)),
                        1,
                        1);
        return ClusterImage.EMPTY.with(
                List.of(new BrokerRegistered(registration), new BrokerUnfenced(OTHER, OTHER)));
    }
}
