// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.api.internal.v1.QuorumView;
import dev.weir.api.internal.v1.ReadHistoricalImageRequest;
import dev.weir.api.internal.v1.ReadHistoricalImageResponse;
import dev.weir.broker.foundation.metadata.MetadataReplica;
import dev.weir.common.Endpoint;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.MetadataException;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImagePublisher;
import dev.weir.metadata.watch.ImageSubscription;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/// The [MetadataReplica] of an observer (a broker that does not vote). It receives metadata updates
/// from one voter at a time, and sends metadata history requests to the same voter.
///
/// Thread-safe. Images are published on the thread that processes the voter's updates.
public final class ObserverMetadataReplica implements MetadataReplica, AutoCloseable {

    private static final UUID NO_DIRECTORY = new UUID(0, 0);
    private static final long HISTORY_READ_TIMEOUT_MS = 20_000;

    private final UUID clusterId;
    private final int nodeId;
    private final ImagePublisher publisher = new ImagePublisher();
    private final MetadataFeedClient feed;
    private final Runnable onLeaderChange;
    private final Supplier<ClusterImage> nodeImage;
    private final Optional<TimelinePosition> storedPosition;
    private final BooleanSupplier hasAssignedReplicas;
    private volatile QuorumView view = QuorumView.getDefaultInstance();
    private volatile HaltCallback halt = (_, _) -> {};

    /// @param nodeImage returns the node's latest image, from which the first image must descend
    /// @param storedPosition the position that applies instead if that image has none
    /// @param hasAssignedReplicas returns whether the node has applied an image to its replicas
    /// @param addresses returns the internal addresses to try besides those of the known voters
    /// @param channelFactory opens a new channel, which the feed shuts down
    /// @param onLeaderChange called on the feed thread when the quorum leader may have changed
    public ObserverMetadataReplica(
            UUID clusterId,
            int nodeId,
            Supplier<ClusterImage> nodeImage,
            Optional<TimelinePosition> storedPosition,
            BooleanSupplier hasAssignedReplicas,
            Supplier<List<Endpoint>> addresses,
            Function<Endpoint, ManagedChannel> channelFactory,
            Runnable onLeaderChange) {
        this.clusterId = clusterId;
        this.nodeId = nodeId;
        this.onLeaderChange = onLeaderChange;
        this.nodeImage = nodeImage;
        this.storedPosition = storedPosition;
        this.hasAssignedReplicas = hasAssignedReplicas;
        this.feed =
                new MetadataFeedClient(
                        clusterId, nodeId, addresses, channelFactory, new PublishingReceiver());
    }

    /// Returns whether a voter that knows a leader is sending metadata.
    public boolean isReceiving() {
        return feed.isReceiving() && view.hasLeaderId();
    }

    /// Returns the address and reason of the latest refusal to send metadata to this node.
    Optional<String> refusal() {
        return feed.refusal();
    }

    /// Returns why this node refuses the metadata that it has found.
    Optional<String> mismatch() {
        return feed.mismatch();
    }

    /// Starts receiving metadata.
    ///
    /// @param halt called if this process must not continue
    public void start(HaltCallback halt) {
        this.halt = halt;
        feed.start();
    }

    /// Returns the quorum leader that the current voter last reported, if any.
    @Override
    public OptionalInt leader() {
        var latest = view;
        return latest.hasLeaderId() ? OptionalInt.of(latest.getLeaderId()) : OptionalInt.empty();
    }

    @Override
    public ImageSubscription subscribe(ImageListener listener) {
        return publisher.subscribe(listener);
    }

    @Override
    public QuorumStatus status() {
        var latest = view;
        return new QuorumStatus(
                clusterId,
                nodeId,
                NO_DIRECTORY,
                QuorumStatus.Role.OUT,
                leader(),
                latest.getTerm(),
                latest.getCommittedIndex(),
                publisher.image().offset(),
                publisher.image().offset(),
                false,
                true,
                latest.getVotersList().stream()
                        .map(
                                voter ->
                                        new QuorumStatus.VoterStatus(
                                                voter.getNodeId(),
                                                MetadataProtoConverter.id(voter.getDirectoryId()),
                                                voter.getAddress()))
                        .toList());
    }

    @Override
    public CompletionStage<ImageLookupResult> imageAt(long offset) {
        var result = new CompletableFuture<ImageLookupResult>();
        var channel = feed.channel();
        if (channel == null) {
            result.completeExceptionally(
                    Status.UNAVAILABLE
                            .withDescription(
                                    "cannot read metadata history: this node is not connected to a"
                                            + " quorum voter")
                            .asRuntimeException());
            return result;
        }
        MetadataFeedServiceGrpc.newStub(channel)
                .withDeadlineAfter(HISTORY_READ_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .readHistoricalImage(
                        ReadHistoricalImageRequest.newBuilder().setAtOffset(offset).build(),
                        new HistoricalImageObserver(result));
        return result;
    }

    @Override
    public void close() {
        feed.close();
        publisher.close();
    }

    /// Reassembles a historical image from the response stream.
    private static final class HistoricalImageObserver
            implements StreamObserver<ReadHistoricalImageResponse> {

        private final CompletableFuture<ImageLookupResult> result;
        private final MetadataFeedCodec.ImageAssembler assembler =
                new MetadataFeedCodec.ImageAssembler();

        private HistoricalImageObserver(CompletableFuture<ImageLookupResult> result) {
            this.result = result;
        }

        @Override
        public void onNext(ReadHistoricalImageResponse response) {
            try {
                switch (response.getResultCase()) {
                    case IMAGE ->
                            assembler
                                    .add(response.getImage())
                                    .ifPresent(
                                            image ->
                                                    result.complete(
                                                            new ImageLookupResult.Found(image)));
                    case UNAVAILABLE ->
                            result.complete(
                                    new ImageLookupResult.Unavailable(
                                            response.getUnavailable().getEarliest(),
                                            response.getUnavailable().getLatest()));
                    case RESULT_NOT_SET -> {}
                }
            } catch (MetadataException e) {
                result.completeExceptionally(e);
            }
        }

        @Override
        public void onError(Throwable failure) {
            result.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {
            result.completeExceptionally(
                    Status.INTERNAL
                            .withDescription(
                                    "the voter closed the stream before it sent a complete metadata"
                                            + " image")
                            .asRuntimeException());
        }
    }

    /// Publishes the feed's updates.
    private final class PublishingReceiver implements MetadataFeedClient.Receiver {

        @Override
        public ClusterImage image() {
            return publisher.image();
        }

        @Override
        public void onImage(ClusterImage image) {
            // A voter should never send an older image, so ignore one if it does.
            if (image.offset() >= publisher.image().offset()) {
                publisher.publish(image);
            }
            onLeaderChange.run();
        }

        @Override
        public void onChange(ClusterImage image, ImageDelta delta) {
            publisher.publish(image, delta);
        }

        @Override
        public ClusterImage nodeImage() {
            return nodeImage.get();
        }

        @Override
        public boolean hasAssignedReplicas() {
            return hasAssignedReplicas.getAsBoolean();
        }

        @Override
        public Optional<TimelinePosition> storedPosition() {
            return storedPosition;
        }

        @Override
        public void onFatal(String reason) {
            halt.halt(reason, null);
        }

        @Override
        public void onQuorum(QuorumView newView) {
            view = newView;
            onLeaderChange.run();
        }
    }
}
