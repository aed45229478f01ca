// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.internal.v1.FeedMetadataRequest;
import dev.weir.api.internal.v1.FeedMetadataResponse;
import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.api.internal.v1.QuorumView;
import dev.weir.common.Endpoint;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.common.timeline.TimelineHistory;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.controller.core.RecoveredImage;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataBatch;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/// Tests how [MetadataFeedClient] recovers from failures, using a single fake voter over an
/// in-process transport.
class MetadataFeedClientTest {

    private static final List<Endpoint> VOTER = List.of(new Endpoint("voter", 1));

    private final String name = UUID.randomUUID().toString();
    private final AtomicInteger feeds = new AtomicInteger();
    private final AtomicInteger images = new AtomicInteger();
    private final CountDownLatch imageReceived = new CountDownLatch(1);

    private final BlockingQueue<QuorumView> views = new LinkedBlockingQueue<>();

    /// The commit index that the voter reports in each feed. It sends an image in further feeds.
    private final Queue<Long> commitIndexes = new ConcurrentLinkedQueue<>();

    private volatile ClusterImage ownImage = ClusterImage.EMPTY;
    private volatile ClusterImage nodeImage = ClusterImage.EMPTY;
    private volatile boolean hasAssignedReplicas = true;
    private volatile Optional<TimelinePosition> storedPosition = Optional.empty();
    private final BlockingQueue<String> halts = new LinkedBlockingQueue<>();
    private volatile ClusterImage sentImage = ClusterImage.EMPTY;

    /// The view that the voter sends before its image. It sends no image if it is behind.
    private volatile QuorumView sentView;

    /// Whether the voter ends a feed after its image.
    private volatile boolean endsAfterImage;

    private Server voter;

    @BeforeEach
    void start() throws IOException {
        voter = InProcessServerBuilder.forName(name).addService(new FakeVoter()).build().start();
    }

    @AfterEach
    void stop() {
        voter.shutdownNow();
    }

    @Test
    void reopensFeedAfterReceiverFailure() throws Exception {
        try (var client = client(this::open)) {
            client.start();

            assertThat(imageReceived.await(60, TimeUnit.SECONDS)).isTrue();
            assertThat(feeds).hasValue(2);
        }
    }

    @Test
    void resumesWithoutAnImageOnlyAfterItHasProcessedOne() {
        ownImage = activate(ClusterImage.EMPTY, 1);
        sentImage = ownImage;
        endsAfterImage = true;
        try (var client = client(this::open)) {
            client.start();

            await().until(() -> feeds.get() == 3 && client.isReceiving());
            assertThat(images).as("a failed and a successful image").hasValue(2);
        }
    }

    @Test
    void changeThatExceedsABatchReachesTheObserver() {
        var before = activate(ClusterImage.EMPTY, 1);
        var large =
                new ConfigSet(
                        new ConfigScope.Cluster(), "key", "x".repeat(MetadataBatch.MAX_BYTES));
        var applied =
                (ApplyResult.Applied) before.apply(new MetadataBatch(1, 1, List.of(large)), 1, 2);

        var change = MetadataFeedCodec.encodeChange(applied.image(), applied.delta());

        assertThat(MetadataFeedCodec.applyChange(before, change).image())
                .isEqualTo(applied.image());
    }

    @Test
    void retriesVoterAfterConnectFailure() throws Exception {
        var attempts = new AtomicInteger();
        images.set(1);
        try (var client =
                client(
                        address -> {
                            if (attempts.incrementAndGet() == 1) {
                                throw new IllegalStateException("no connection");
                            }
                            return open(address);
                        })) {
            client.start();

            assertThat(imageReceived.await(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void leavesVoterFromBeforeRecoveryWithoutFollowingItsLeader() throws Exception {
        ownImage = RecoveredImage.of(ClusterImage.EMPTY, UUID.randomUUID());
        commitIndexes.addAll(List.of(500L, ownImage.offset()));
        try (var client = client(this::open)) {
            client.start();

            assertThat(views.poll(60, TimeUnit.SECONDS))
                    .extracting(QuorumView::getCommittedIndex)
                    .isEqualTo(ownImage.offset());
        }
    }

    @Test
    void endsWithoutFollowingQuorumThatWasRecoveredAfterOwnImage() throws Exception {
        ownImage = RecoveredImage.of(ClusterImage.EMPTY, UUID.randomUUID());
        commitIndexes.add(RecoveryEpoch.nextFirstOffset(ownImage.offset()));
        try (var client = client(this::open)) {
            client.start();

            assertThat(halts.poll(60, TimeUnit.SECONDS)).contains("quorum was recovered");
            assertThat(views).isEmpty();
        }
    }

    @Test
    void endsIfTheClusterHasAnUnsupportedFeatureLevel() throws Exception {
        int level = FeatureLevels.MAX_WEIR_VERSION_LEVEL + 1;
        sentImage =
                ClusterImage.EMPTY.with(
                        List.of(new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, level)));

        try (var client = client(this::open)) {
            client.start();

            assertThat(halts.poll(60, TimeUnit.SECONDS))
                    .endsWith("install a version that supports level " + level);
        }
    }

    @Test
    void haltsIfAVoterWithALowerOffsetIsOnAnotherBranch() throws Exception {
        var snapshot = activate(ClusterImage.EMPTY, 1);
        ownImage = activate(snapshot, 50);
        sentView = viewOf(activate(snapshot, 3));
        try (var client = client(this::open)) {
            client.start();

            assertThat(halts.poll(60, TimeUnit.SECONDS)).contains("rolled back");
            assertThat(views).isEmpty();
        }
    }

    @Test
    void waitsForALaggingVoter() throws Exception {
        var lagging = activate(ClusterImage.EMPTY, 1);
        ownImage = activate(lagging, 50);
        sentView = viewOf(lagging);
        try (var client = client(this::open)) {
            client.start();

            assertThat(views.poll(60, TimeUnit.SECONDS)).isEqualTo(sentView);
            assertThat(halts).isEmpty();
        }
    }

    @Test
    void haltsWithoutPublishingARolledBackImageThatHasGrownPastItsOwn() throws Exception {
        var snapshot = activate(ClusterImage.EMPTY, 1);
        ownImage = activate(snapshot, 50);
        sentImage = activate(snapshot, 60);
        sentView = QuorumView.newBuilder().setLeaderId(1).build();
        try (var client = client(this::open)) {
            client.start();

            assertThat(halts.poll(60, TimeUnit.SECONDS)).contains("rolled back");
            assertThat(images).hasValue(0);
        }
    }

    @Test
    void firstFeedOfARunningNodeHaltsAfterARecovery() throws Exception {
        var survivor = activate(ClusterImage.EMPTY, 1);
        nodeImage = activate(survivor, 50);
        sentImage = RecoveredImage.of(survivor, UUID.randomUUID());
        try (var client = client(this::open)) {
            client.start();

            assertThat(halts.poll(60, TimeUnit.SECONDS)).contains("quorum was recovered");
            assertThat(images).hasValue(0);
        }
    }

    @Test
    void startingNodeFollowsARecoveryThatLostItsStoredPosition() throws Exception {
        var survivor = activate(ClusterImage.EMPTY, 1);
        storedPosition = activate(survivor, 50).position();
        sentImage = RecoveredImage.of(survivor, UUID.randomUUID());
        try (var client = client(this::open)) {
            client.start();

            assertThat(imageReceived.await(60, TimeUnit.SECONDS)).isTrue();
            assertThat(halts).isEmpty();
        }
    }

    @Test
    void runningNodeIgnoresAHigherStoredPositionOfAnotherFormation() throws Exception {
        storedPosition = activate(ClusterImage.EMPTY, 500).position();
        nodeImage = activate(ClusterImage.EMPTY, 1);
        sentImage = activate(nodeImage, 5);
        try (var client = client(this::open)) {
            client.start();

            assertThat(imageReceived.await(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void startingVoterAcceptsAnImageThatHasDroppedTheTimelineOfItsSnapshot() throws Exception {
        hasAssignedReplicas = false;
        dropTimelineOfNodeImage();

        try (var client = client(this::open)) {
            client.start();

            assertThat(imageReceived.await(60, TimeUnit.SECONDS)).isTrue();
            assertThat(halts).isEmpty();
        }
    }

    @Test
    void servingNodeHaltsOnAnImageThatHasDroppedItsTimeline() throws Exception {
        dropTimelineOfNodeImage();

        try (var client = client(this::open)) {
            client.start();

            assertThat(halts.poll(60, TimeUnit.SECONDS)).contains("missed too many");
            assertThat(images).hasValue(0);
        }
    }

    private void dropTimelineOfNodeImage() {
        nodeImage = activate(ClusterImage.EMPTY, 1);
        var image = nodeImage;
        for (int offset = 2; offset <= TimelineHistory.MAX_TIMELINES + 1; offset++) {
            image = activate(image, offset);
        }
        sentImage = image;
    }

    /// Returns the image after a new controller has become active at `offset`.
    private static ClusterImage activate(ClusterImage image, long offset) {
        var batch = MetadataBatch.activation(offset, offset, Optional.of(UUID.randomUUID()));
        return ((ApplyResult.Applied) image.apply(batch, offset, offset)).image();
    }

    private QuorumView viewOf(ClusterImage image) {
        return QuorumView.newBuilder()
                .setLeaderId(1)
                .setPosition(image.position().orElseThrow().toString())
                .setRelation(image.relationTo(ownImage.position().orElseThrow()).name())
                .build();
    }

    private MetadataFeedClient client(Function<Endpoint, ManagedChannel> channels) {
        return new MetadataFeedClient(
                UUID.randomUUID(), 7, () -> VOTER, channels, new FailOnceReceiver());
    }

    private ManagedChannel open(Endpoint address) {
        return InProcessChannelBuilder.forName(name).build();
    }

    /// A voter that sends a complete metadata image and leaves the stream open.
    private final class FakeVoter extends MetadataFeedServiceGrpc.MetadataFeedServiceImplBase {

        @Override
        public void feedMetadata(
                FeedMetadataRequest request,
                StreamObserver<FeedMetadataResponse> responseObserver) {
            feeds.incrementAndGet();
            if (request.getCanResume()) {
                responseObserver.onNext(FeedMetadataResponse.newBuilder().setResumed(true).build());
                return;
            }
            var commitIndex = commitIndexes.poll();
            if (commitIndex != null) {
                var view = QuorumView.newBuilder().setLeaderId(1).setCommittedIndex(commitIndex);
                responseObserver.onNext(FeedMetadataResponse.newBuilder().setQuorum(view).build());
                return;
            }
            if (sentView != null) {
                responseObserver.onNext(
                        FeedMetadataResponse.newBuilder().setQuorum(sentView).build());
            }
            if (sentImage.offset() < request.getAfterOffset()) {
                return;
            }
            for (var part : MetadataFeedCodec.encodeImage(sentImage)) {
                responseObserver.onNext(FeedMetadataResponse.newBuilder().setImage(part).build());
            }
            if (endsAfterImage) {
                responseObserver.onCompleted();
            }
        }
    }

    /// A receiver that throws an exception for the first image.
    private final class FailOnceReceiver implements MetadataFeedClient.Receiver {

        @Override
        public ClusterImage image() {
            return ownImage;
        }

        @Override
        public void onImage(ClusterImage image) {
            if (images.incrementAndGet() == 1) {
                throw new IllegalStateException("injected failure");
            }
            imageReceived.countDown();
        }

        @Override
        public void onChange(ClusterImage image, ImageDelta delta) {}

        @Override
        public void onQuorum(QuorumView view) {
            views.add(view);
        }

        @Override
        public ClusterImage nodeImage() {
            return nodeImage;
        }

        @Override
        public boolean hasAssignedReplicas() {
            return hasAssignedReplicas;
        }

        @Override
        public Optional<TimelinePosition> storedPosition() {
            return storedPosition;
        }

        @Override
        public void onFatal(String reason) {
            halts.add(reason);
        }
    }
}
