// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.api.internal.v1.QuorumView;
import dev.weir.api.internal.v1.ReadHistoricalImageRequest;
import dev.weir.api.internal.v1.ReadHistoricalImageResponse;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.MetadataException;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.common.Endpoint;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImagePublisher;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.metadata.watch.ImageWatch;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;

/// The [MetadataSource] of an observer (a broker that does not vote). It receives metadata updates
/// from one voter at a time, and sends metadata history requests to the same voter.
///
/// Thread-safe. Images are published on the feed thread.
public final class ObserverMetadataSource implements MetadataSource, AutoCloseable {

    private static final UUID NO_DIRECTORY = new UUID(0, 0);
    private static final long HISTORY_READ_TIMEOUT_MS = 20_000;

    private final UUID clusterId;
    private final int nodeId;
    private final ImagePublisher publisher = new ImagePublisher();
    private final MetadataFeedClient feed;
    private final RemoteControllerGateway gateway;
    private volatile QuorumView view = QuorumView.getDefaultInstance();
    private volatile HaltCallback halt = (_, _) -> {};

    /// @param bootstrap the internal addresses to try first; not empty
    /// @param channelFactory opens a new channel, which the feed shuts down
    /// @param channels returns the channel for commands to a node's internal listener, or `null`
    ///   for an unknown node
    /// @param heartbeatChannels like `channels`, for heartbeats
    public ObserverMetadataSource(
            UUID clusterId,
            int nodeId,
            List<Endpoint> bootstrap,
            Function<Endpoint, ManagedChannel> channelFactory,
            IntFunction<@Nullable Channel> channels,
            IntFunction<@Nullable Channel> heartbeatChannels) {
        this.clusterId = clusterId;
        this.nodeId = nodeId;
        this.gateway =
                new RemoteControllerGateway(
                        new ControllerLocator(
                                nodeId,
                                null,
                                this::leader,
                                List::of,
                                channels,
                                heartbeatChannels,
                                publisher::imageAtLeast));
        this.feed =
                new MetadataFeedClient(nodeId, bootstrap, channelFactory, new PublishingReceiver());
    }

    /// Starts receiving metadata.
    ///
    /// @param halt called if this process must not continue
    public void start(HaltCallback halt) {
        this.halt = halt;
        feed.start();
    }

    /// Returns the quorum leader that the current voter last reported, if any.
    public OptionalInt leader() {
        var latest = view;
        return latest.hasLeaderId() ? OptionalInt.of(latest.getLeaderId()) : OptionalInt.empty();
    }

    @Override
    public ClusterImage image() {
        return publisher.image();
    }

    @Override
    public CompletionStage<ClusterImage> imageAtLeast(long offset) {
        return publisher.imageAtLeast(offset);
    }

    @Override
    public ImageSubscription subscribe(ImageListener listener) {
        return publisher.subscribe(listener);
    }

    @Override
    public ImageWatch watch(OptionalLong fromOffset, Runnable signal) {
        return publisher.watch(fromOffset, signal);
    }

    @Override
    public ControllerGateway gateway() {
        return gateway;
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
                image().offset(),
                image().offset(),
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
        gateway.close();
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
            gateway.onPossibleLeaderChange();
        }

        @Override
        public void onChange(ClusterImage image, ImageDelta delta) {
            publisher.publish(image, delta);
        }

        @Override
        public void onUnsupportedFeatureLevel(String reason) {
            halt.halt(reason, null);
        }

        @Override
        public void onQuorumRecovered() {
            halt.halt(
                    "the metadata quorum was recovered with 'weir recover-quorum', and this process"
                            + " may have metadata that was lost: start this node again",
                    null);
        }

        @Override
        public void onQuorum(QuorumView newView) {
            view = newView;
            gateway.onPossibleLeaderChange();
        }
    }
}
