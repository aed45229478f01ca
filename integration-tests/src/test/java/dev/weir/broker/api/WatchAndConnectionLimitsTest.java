// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.rejection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AlterConfigsRequest;
import dev.weir.api.v1.ConfigScope;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.TopicRef;
import dev.weir.api.v1.WatchMetadataRequest;
import dev.weir.api.v1.WatchMetadataResponse;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.error.ErrorReason;

import io.grpc.Channel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Tests a node's limits on connections, on metadata watches, and on how far a watch may lag.
class WatchAndConnectionLimitsTest {

    /// More changes than fit into a watch's queue and all transport buffers.
    private static final int CHANGES = 2_500;

    @TempDir private Path directory;

    @Test
    void rejectsCallsOnConnectionAboveLimit() {
        try (var node = TestCluster.singleNode(directory, Map.of("max.connections", "1"))) {
            var first = new TestApiClient(node.channel());
            var request = GetServerInfoRequest.getDefaultInstance();
            first.metadata().getServerInfo(request);
            var channel = node.connect();
            var second = new TestApiClient(channel);

            var rejection = rejection(() -> second.metadata().getServerInfo(request));

            assertThat(rejection.reason()).isEqualTo(ErrorReason.NODE_OVERLOADED);
            assertThat(rejection.hasRetryInfo()).isTrue();
            assertThat(first.metadata().getServerInfo(request).getNodeId()).isEqualTo(1);
            channel.shutdownNow();
        }
    }

    @Test
    void limitsWatchesPerNode() {
        var settings = Map.of("metadata.watches.max", "5");
        try (var node = TestCluster.singleNode(directory, settings)) {
            var watches = new ArrayList<RecordedStream<?, WatchMetadataResponse>>();
            for (int i = 0; i < 5; i++) {
                watches.add(watch(node.channel(), true));
            }
            watches.forEach(watch -> assertThat(watch.next().hasSnapshot()).isTrue());

            var rejection = rejection(watch(node.channel(), true).error());

            assertThat(rejection.reason()).isEqualTo(ErrorReason.WATCH_LIMIT);
            assertThat(rejection.hasRetryInfo()).isTrue();
        }
    }

    @Test
    @Tag("services")
    void endsWatchThatIsReadTooSlowly() {
        try (var node = TestCluster.singleNode(directory)) {
            var topic = new TestApiClient(node.channel()).createTopic("busy", 1);
            var small =
                    NettyChannelBuilder.forAddress("127.0.0.1", node.node().port())
                            .usePlaintext()
                            .flowControlWindow(1024)
                            .build();
            var watch = watch(small, false);
            watch.read(1);
            assertThat(watch.next().hasSnapshot()).isTrue();

            change(node, topic);
            watch.read(2 * CHANGES);

            var rejection = rejection(watch.error());
            assertThat(rejection.reason()).isEqualTo(ErrorReason.WATCH_TOO_SLOW);
            assertThat(rejection.hasRetryInfo()).isTrue();
            small.shutdownNow();
        }
    }

    /// Makes one change at a time, because concurrent changes can share one event of the watch.
    private static void change(TestNode node, TopicRef topic) {
        var admin = AdminServiceGrpc.newBlockingStub(node.channel());
        for (int i = 0; i < CHANGES; i++) {
            var change =
                    AlterConfigsRequest.newBuilder()
                            .setScope(ConfigScope.newBuilder().setTopic(topic.getName()))
                            .putSet("segment.ms", String.valueOf(1_000_000_000L + i))
                            .build();
            admin.withDeadlineAfter(20, TimeUnit.SECONDS).alterConfigs(change);
        }
    }

    private static RecordedStream<?, WatchMetadataResponse> watch(Channel channel, boolean reads) {
        var stub = MetadataServiceGrpc.newStub(channel);
        return reads
                ? RecordedStream.open(responses -> start(stub, responses))
                : RecordedStream.openWithoutReading(responses -> start(stub, responses));
    }

    private static StreamObserver<WatchMetadataRequest> start(
            MetadataServiceGrpc.MetadataServiceStub stub,
            StreamObserver<WatchMetadataResponse> responses) {
        stub.watchMetadata(WatchMetadataRequest.getDefaultInstance(), responses);
        return new NoOpObserver();
    }

    /// A placeholder request observer for a call that sends only one request.
    private record NoOpObserver() implements StreamObserver<WatchMetadataRequest> {

        @Override
        public void onNext(WatchMetadataRequest request) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
    }
}
