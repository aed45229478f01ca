// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.api.internal.v1.FeedMetadataResponse;
import dev.weir.api.internal.v1.QuorumPeer;
import dev.weir.api.internal.v1.QuorumView;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageWatch;
import dev.weir.metadata.watch.ImageWatchEvent;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Collections;
import java.util.Iterator;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Sends metadata updates from a voter to one observer. It sends only while the transport is ready,
/// so a slow observer holds at most the watch's bounded queue and one part of an image.
///
/// State is confined to the single thread that serves all feeds.
final class MetadataFeedStream {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataFeedStream.class);

    /// The interval at which the quorum view is sent as a keepalive.
    static final long KEEPALIVE_INTERVAL_MS = 1_000;

    private final MetadataQuorum quorum;
    private final Optional<TimelinePosition> observerPosition;
    private final ServerCallStreamObserver<FeedMetadataResponse> call;
    private final Executor executor;
    private final Runnable onEnd;
    private final AtomicBoolean isSendScheduled = new AtomicBoolean();
    private Iterator<byte[]> frames = Collections.emptyIterator();
    private boolean mayResume;
    private @Nullable ImageWatch watch;
    private @Nullable OptionalInt lastSentLeader;
    private long lastSentAtNs;
    private boolean isClosed;

    /// @param observerPosition the position in the observer's request
    /// @param executor a single-threaded executor
    /// @param onEnd runs once, when the stream ends
    MetadataFeedStream(
            MetadataQuorum quorum,
            Optional<TimelinePosition> observerPosition,
            ServerCallStreamObserver<FeedMetadataResponse> call,
            Executor executor,
            Runnable onEnd) {
        this.quorum = quorum;
        this.observerPosition = observerPosition;
        this.call = call;
        this.executor = executor;
        this.onEnd = onEnd;
    }

    /// Starts the feed.
    ///
    /// @param afterOffset the last metadata offset that the observer has
    /// @param canResume whether the observer has the image at its position
    void start(OptionalLong afterOffset, boolean canResume) {
        call.setOnReadyHandler(this::signal);
        call.setOnCancelHandler(() -> enqueue(this::end));
        enqueue(
                () -> {
                    mayResume = canResume;
                    watch = quorum.watch(afterOffset, this::signal);
                });
        signal();
    }

    /// Schedules a send. Thread-safe, and may be called on the thread that applies metadata.
    void signal() {
        if (isSendScheduled.compareAndSet(false, true)) {
            enqueue(
                    () -> {
                        isSendScheduled.set(false);
                        send();
                    });
        }
    }

    private void enqueue(Runnable task) {
        try {
            executor.execute(() -> runGuarded(task));
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a metadata feed task because the node is shutting down", e);
        }
    }

    /// Runs a task and fails the stream if it throws, because a change may have been missed. The
    /// observer then opens a new feed.
    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("Failed to send the metadata feed to an observer", e);
            if (!isClosed) {
                end();
                call.onError(
                        Status.INTERNAL
                                .withDescription("the metadata feed failed with an internal error")
                                .asRuntimeException());
            }
        }
    }

    private void send() {
        sendQuorumViewIfDue();
        while (!isClosed && watch != null && call.isReady()) {
            if (frames.hasNext()) {
                sendImagePart();
                // The other feeds get a turn, or their observers would time out behind a large
                // image.
                signal();
                return;
            }
            var event = watch.poll();
            if (event.isEmpty()) {
                return;
            }
            send(event.get());
        }
    }

    private void send(ImageWatchEvent event) {
        switch (event) {
            case ImageWatchEvent.Snapshot(var image) -> startImage(image);
            case ImageWatchEvent.Delta(var image, var delta) ->
                    call.onNext(
                            FeedMetadataResponse.newBuilder()
                                    .setChange(MetadataFeedCodec.encodeChange(image, delta))
                                    .build());
            case ImageWatchEvent.Dropped(var reason) -> {
                end();
                call.onError(
                        Status.UNAVAILABLE
                                .withDescription("the metadata feed ended: " + reason)
                                .asRuntimeException());
            }
        }
    }

    /// Brings the observer to `image`, with only the batches that it has missed if possible.
    private void startImage(ClusterImage image) {
        var missed =
                observerPosition
                        .filter(_ -> mayResume)
                        .flatMap(position -> quorum.recentBatches().between(position, image));
        mayResume = false;
        if (missed.isEmpty()) {
            frames = ImageSnapshotCodec.frames(image);
            return;
        }
        call.onNext(FeedMetadataResponse.newBuilder().setResumed(true).build());
        for (var entry : missed.get()) {
            call.onNext(
                    FeedMetadataResponse.newBuilder()
                            .setChange(MetadataFeedCodec.encodeChange(entry))
                            .build());
        }
    }

    private void sendImagePart() {
        var part = MetadataFeedCodec.nextPart(frames);
        if (part.getLast()) {
            // Releases the image.
            frames = Collections.emptyIterator();
        }
        call.onNext(FeedMetadataResponse.newBuilder().setImage(part).build());
    }

    /// Sends the quorum view when the leader changes, so that the observer can leave a voter that
    /// has lost the quorum, and periodically, so that it can detect a hung voter.
    private void sendQuorumViewIfDue() {
        var leader = quorum.leaderHint();
        long nowNs = System.nanoTime();
        var isKeepaliveDue =
                nowNs - lastSentAtNs >= TimeUnit.MILLISECONDS.toNanos(KEEPALIVE_INTERVAL_MS);
        if (isClosed || (leader.equals(lastSentLeader) && !isKeepaliveDue) || !call.isReady()) {
            return;
        }
        lastSentLeader = leader;
        lastSentAtNs = nowNs;
        call.onNext(FeedMetadataResponse.newBuilder().setQuorum(view(quorum.status())).build());
    }

    private QuorumView view(QuorumStatus status) {
        var view =
                QuorumView.newBuilder()
                        .setTerm(status.term())
                        .setCommittedIndex(Math.max(0, status.commitIndex()));
        status.leaderId().ifPresent(view::setLeaderId);
        var image = quorum.image();
        image.position().ifPresent(position -> view.setPosition(position.toString()));
        observerPosition.ifPresent(position -> view.setRelation(image.relationTo(position).name()));
        for (var voter : status.voters()) {
            view.addVoters(
                    QuorumPeer.newBuilder()
                            .setNodeId(voter.nodeId())
                            .setDirectoryId(MetadataProtoConverter.bytes(voter.directoryId()))
                            .setAddress(voter.address()));
        }
        return view.build();
    }

    private void end() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        frames = Collections.emptyIterator();
        if (watch != null) {
            watch.close();
        }
        onEnd.run();
    }
}
