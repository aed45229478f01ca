// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

import dev.weir.api.internal.v1.FeedMetadataResponse;
import dev.weir.api.internal.v1.ImagePart;
import dev.weir.api.internal.v1.QuorumPeer;
import dev.weir.api.internal.v1.QuorumView;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageWatch;
import dev.weir.metadata.watch.ImageWatchEvent;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// One broker's feed: sends while the transport takes more, so that a slow broker costs no more
/// than the watch's own bounded queue and the parts of one image.
///
/// **Threading:** state belongs to the feeders' one thread.
final class MetadataFeedStream {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataFeedStream.class);

    /// A feed on which nothing else happens says what is known of the quorum this often.
    static final long KEEPALIVE_INTERVAL_MS = 1_000;

    private final MetadataQuorum quorum;
    private final ServerCallStreamObserver<FeedMetadataResponse> call;
    private final Executor executor;
    private final Runnable onEnd;
    private final AtomicBoolean isSendScheduled = new AtomicBoolean();
    private final ArrayDeque<ImagePart> parts = new ArrayDeque<>();
    private @Nullable ImageWatch watch;
    private @Nullable OptionalInt lastSentLeader;
    private long lastSentAtNs;
    private boolean isClosed;

    /// @param executor one thread
    /// @param onEnd run once, when the stream is over
    MetadataFeedStream(
            MetadataQuorum quorum,
            ServerCallStreamObserver<FeedMetadataResponse> call,
            Executor executor,
            Runnable onEnd) {
        this.quorum = quorum;
        this.call = call;
        this.executor = executor;
        this.onEnd = onEnd;
    }

    /// @param afterOffset the last offset that the broker has seen
    void start(OptionalLong afterOffset) {
        call.setOnReadyHandler(this::signal);
        call.setOnCancelHandler(() -> enqueue(this::end));
        enqueue(() -> watch = quorum.watch(afterOffset, this::signal));
        signal();
    }

    /// There may be something to send. Any thread, also the one that applies metadata.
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
            LOG.debug("a feed gets nothing more: the node stops", e);
        }
    }

    /// A feed of which a step failed may lack a change: the broker opens another one.
    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A metadata feed failed", e);
            if (!isClosed) {
                end();
                call.onError(
                        Status.INTERNAL.withDescription("the feed failed").asRuntimeException());
            }
        }
    }

    private void send() {
        sendQuorumViewIfDue();
        while (!isClosed && watch != null && call.isReady()) {
            var part = parts.poll();
            if (part != null) {
                call.onNext(FeedMetadataResponse.newBuilder().setImage(part).build());
                continue;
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
            case ImageWatchEvent.Snapshot(var image) ->
                    parts.addAll(MetadataFeedCodec.encodeImage(image));
            case ImageWatchEvent.Delta(var image, var delta) ->
                    call.onNext(
                            FeedMetadataResponse.newBuilder()
                                    .setChange(MetadataFeedCodec.encodeChange(image, delta))
                                    .build());
            case ImageWatchEvent.Dropped(var reason) -> {
                end();
                call.onError(
                        Status.UNAVAILABLE
                                .withDescription("the feed ended: " + reason)
                                .asRuntimeException());
            }
        }
    }

    /// A voter that has lost the quorum says so, and the broker then asks another one; also every
    /// now and then, because a voter that says nothing at all may hang.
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

    private static QuorumView view(QuorumStatus status) {
        var view =
                QuorumView.newBuilder()
                        .setTerm(status.term())
                        .setCommittedIndex(Math.max(0, status.commitIndex()));
        status.leaderId().ifPresent(view::setLeaderId);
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
        parts.clear();
        if (watch != null) {
            watch.close();
        }
        onEnd.run();
    }
}
