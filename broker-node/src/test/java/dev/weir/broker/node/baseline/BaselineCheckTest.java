// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.baseline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.FeedMetadataRequest;
import dev.weir.api.internal.v1.FeedMetadataResponse;
import dev.weir.api.internal.v1.ImagePart;
import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.broker.cluster.controller.IncarnationProbe;
import dev.weir.common.Endpoint;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.testkit.FreePorts;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests whether a node may start, with servers that respond like the nodes of each version.
class BaselineCheckTest {

    private static final Endpoint SELF = new Endpoint("127.0.0.1", 1);

    private final List<Server> servers = new ArrayList<>();

    @AfterEach
    void stopServers() {
        servers.forEach(Server::shutdownNow);
    }

    /// The version check is skipped on a node that has no stored version:
    /// <https://github.com/redpanda-data/redpanda/pull/13263>
    @Test
    void voterAndObserverRefuseAClusterThatWasNeverFinalized() throws IOException {
        var voter = serve(identity(), feed(12));

        assertThat(List.of(image(12), ClusterImage.EMPTY))
                .allSatisfy(
                        stored ->
                                assertThat(refusal(stored, voter).orElseThrow())
                                        .contains(
                                                "at feature level 12",
                                                voter.toString(),
                                                "weir cluster upgrade --finalize",
                                                "stop all nodes"));
    }

    /// One node refuses an upgrade because of an outdated version, although the cluster reports the
    /// newer one: <https://github.com/redpanda-data/redpanda/issues/31401>
    @Test
    void nodeJoinsOlderNodesThatHaveFinalizedWhileItWasDown() throws IOException {
        var observer = serve(identity());
        var voter = serve(identity(), feed(13));

        assertThat(refusal(image(12), observer, voter)).isEmpty();
        assertThat(refusal(ClusterImage.EMPTY, observer, voter)).isEmpty();
    }

    @Test
    void nodeStartsBesideStoppedNodesAndNodesThatAwaitTheMigration() throws IOException {
        var stopped = new Endpoint("127.0.0.1", FreePorts.next());

        assertThat(refusal(image(5), stopped, current(5))).isEmpty();
    }

    @Test
    void olderNodeWithoutIdentityServicePreventsTheMigrationButNotALaterStart() throws IOException {
        var older = serve();

        assertThat(refusal(image(1), current(1), older).orElseThrow())
                .contains("running at " + older + ".");
        assertThat(refusal(image(1), current(13), older)).isEmpty();
    }

    private static Optional<String> refusal(ClusterImage stored, Endpoint... others) {
        var probe = new PeerLevelProbe(1, UUID.randomUUID(), BaselineCheckTest::connect);
        return BaselineCheck.findRefusal(stored, probe.probe(List.of(others)));
    }

    private static ManagedChannel connect(Endpoint address) {
        return NettyChannelBuilder.forAddress(new InetSocketAddress(address.host(), address.port()))
                .usePlaintext()
                .build();
    }

    private static ClusterImage image(int level) {
        return ClusterImage.EMPTY.with(
                List.of(new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, level)));
    }

    private Endpoint current(int level) throws IOException {
        return serve(
                ServerInterceptors.intercept(
                        identity(), PeerLevelProbe.responder(() -> image(level))));
    }

    private static ServerServiceDefinition identity() {
        return new IncarnationProbe(UUID.randomUUID(), SELF, BaselineCheckTest::connect)
                .bindService();
    }

    /// Sends each frame of the image as a part, and keeps the stream open.
    private static ServerServiceDefinition feed(int level) {
        return new MetadataFeedServiceGrpc.MetadataFeedServiceImplBase() {
            @Override
            public void feedMetadata(
                    FeedMetadataRequest request, StreamObserver<FeedMetadataResponse> responses) {
                for (var frames = ImageSnapshotCodec.frames(image(level)); frames.hasNext(); ) {
                    var part =
                            ImagePart.newBuilder()
                                    .setData(ByteString.copyFrom(frames.next()))
                                    .setLast(!frames.hasNext());
                    responses.onNext(FeedMetadataResponse.newBuilder().setImage(part).build());
                }
            }
        }.bindService();
    }

    private Endpoint serve(ServerServiceDefinition... services) throws IOException {
        var server =
                NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                        .addServices(List.of(services))
                        .build()
                        .start();
        servers.add(server);
        return new Endpoint("127.0.0.1", server.getPort());
    }
}
