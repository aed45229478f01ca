// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.api.internal.v1.FeedMetadataRequest;
import dev.weir.api.internal.v1.FeedMetadataResponse;
import dev.weir.api.internal.v1.HistoryUnavailable;
import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.api.internal.v1.ReadHistoricalImageRequest;
import dev.weir.api.internal.v1.ReadHistoricalImageResponse;
import dev.weir.broker.foundation.net.SenderVerifier;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.mailbox.IdleAwarePeriodicTask;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.quorum.MetadataQuorum;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.ArrayDeque;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;

/// Implements `weir.internal.v1.MetadataFeedService` on a voter: streams metadata updates to
/// observers (brokers that do not vote) and serves their metadata history requests.
///
/// One dedicated thread encodes and sends for all feeds. At most [#MAX_FEEDS] feeds can be open.
public final class MetadataFeedGrpcHandler
        extends MetadataFeedServiceGrpc.MetadataFeedServiceImplBase implements AutoCloseable {

    private static final int MAX_FEEDS = 1_000;

    /// How often to check for a leader change that is not accompanied by a metadata change.
    private static final long LEADER_CHECK_INTERVAL_MS = 250;

    private final MetadataQuorum quorum;
    private final Executor historyExecutor;
    private final ObserverTimelineTracker observers = new ObserverTimelineTracker();
    private final Set<MetadataFeedStream> feeds = ConcurrentHashMap.newKeySet();
    private final ScheduledThreadPoolExecutor feedExecutor;
    private final IdleAwarePeriodicTask leaderCheckTask;

    /// @param quorum this node's quorum member
    /// @param historyExecutor the bounded, single-threaded executor that reads the metadata history
    public MetadataFeedGrpcHandler(MetadataQuorum quorum, Executor historyExecutor) {
        this.quorum = quorum;
        this.historyExecutor = historyExecutor;
        feedExecutor =
                new ScheduledThreadPoolExecutor(1, new NamedThreadFactory("metadata-feed-out"));
        leaderCheckTask =
                new IdleAwarePeriodicTask(
                        feedExecutor,
                        LEADER_CHECK_INTERVAL_MS,
                        "quorum leader check for metadata feeds",
                        () -> !feeds.isEmpty(),
                        () -> feeds.forEach(MetadataFeedStream::signal));
    }

    @Override
    public void feedMetadata(
            FeedMetadataRequest request, StreamObserver<FeedMetadataResponse> responseObserver) {
        if (request.getNodeId() < 1 || request.getAfterOffset() < 0) {
            responseObserver.onError(
                    Status.INVALID_ARGUMENT
                            .withDescription(
                                    "node_id must be at least 1, and after_offset must not be"
                                            + " negative")
                            .asRuntimeException());
            return;
        }
        var refusal = SenderVerifier.check(request.getNodeId());
        if (refusal.isPresent()) {
            responseObserver.onError(refusal.get().asRuntimeException());
            return;
        }
        // An address that the observer has stored may belong to another cluster by now.
        var clusterId = quorum.identity().clusterId();
        if (!request.getClusterId().isEmpty()
                && !request.getClusterId().equals(MetadataProtoConverter.bytes(clusterId))) {
            responseObserver.onError(
                    Status.FAILED_PRECONDITION
                            .withDescription(
                                    "the node at this address belongs to another cluster, "
                                            + clusterId
                                            + "; check cluster.bootstrap and the id that was passed"
                                            + " to 'weir format'")
                            .asRuntimeException());
            return;
        }
        if (feeds.size() >= MAX_FEEDS) {
            responseObserver.onError(
                    Status.RESOURCE_EXHAUSTED
                            .withDescription(
                                    "this node already serves the maximum of "
                                            + MAX_FEEDS
                                            + " metadata feeds")
                            .asRuntimeException());
            return;
        }
        var position = TimelinePosition.parse(request.getPosition());
        observers.onCall(request.getNodeId(), position, quorum.image(), System.nanoTime());
        quorum.onObserverCall(request.getNodeId(), position);
        var onEnd = new Runnable[1];
        var feed =
                new MetadataFeedStream(
                        quorum,
                        position,
                        (ServerCallStreamObserver<FeedMetadataResponse>) responseObserver,
                        feedExecutor,
                        () -> onEnd[0].run());
        onEnd[0] = () -> feeds.remove(feed);
        feeds.add(feed);
        leaderCheckTask.wake();
        feed.start(OptionalLong.of(request.getAfterOffset()), request.getCanResume());
    }

    /// Returns the observers that have recently called with metadata that this voter's does not
    /// continue: `DIVERGED` or `OTHER_FORMATION` by node id. Thread-safe.
    public SortedMap<Integer, TimelineRelation> mismatchedObservers() {
        return observers.mismatches(quorum.image(), quorum.isActiveController(), System.nanoTime());
    }

    @Override
    public void readHistoricalImage(
            ReadHistoricalImageRequest request,
            StreamObserver<ReadHistoricalImageResponse> responseObserver) {
        var call = (ServerCallStreamObserver<ReadHistoricalImageResponse>) responseObserver;
        var responses = new ArrayDeque<ReadHistoricalImageResponse>();
        var isRead = new boolean[1];
        // Reading and sending both run on the single history thread. Parts are sent as the
        // transport becomes ready.
        Runnable send =
                () -> {
                    while (isRead[0] && call.isReady() && !responses.isEmpty()) {
                        call.onNext(responses.remove());
                        if (responses.isEmpty()) {
                            call.onCompleted();
                        }
                    }
                };
        call.setOnCancelHandler(() -> {});
        call.setOnReadyHandler(() -> runOnHistoryExecutor(call, send));
        runOnHistoryExecutor(
                call,
                () -> {
                    read(request, responses);
                    isRead[0] = true;
                    send.run();
                });
    }

    private void runOnHistoryExecutor(ServerCallStreamObserver<?> call, Runnable work) {
        try {
            historyExecutor.execute(
                    () -> {
                        try {
                            work.run();
                        } catch (RuntimeException e) {
                            call.onError(
                                    Status.INTERNAL
                                            .withDescription(
                                                    "failed to read the metadata history on this"
                                                            + " node")
                                            .withCause(e)
                                            .asRuntimeException());
                        }
                    });
        } catch (RejectedExecutionException e) {
            call.onError(
                    Status.RESOURCE_EXHAUSTED
                            .withDescription(
                                    "too many concurrent metadata history requests; retry later")
                            .asRuntimeException());
        }
    }

    private void read(
            ReadHistoricalImageRequest request, ArrayDeque<ReadHistoricalImageResponse> responses) {
        switch (quorum.history().imageAt(Math.max(0, request.getAtOffset()))) {
            case ImageLookupResult.Found(var image) ->
                    MetadataFeedCodec.encodeImage(image)
                            .forEach(
                                    part ->
                                            responses.add(
                                                    ReadHistoricalImageResponse.newBuilder()
                                                            .setImage(part)
                                                            .build()));
            case ImageLookupResult.Unavailable(var earliest, var latest) ->
                    responses.add(
                            ReadHistoricalImageResponse.newBuilder()
                                    .setUnavailable(
                                            HistoryUnavailable.newBuilder()
                                                    .setEarliest(earliest)
                                                    .setLatest(latest))
                                    .build());
        }
    }

    @Override
    public void close() {
        feedExecutor.shutdownNow();
    }
}
