// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

import dev.weir.api.internal.v1.FeedMetadataRequest;
import dev.weir.api.internal.v1.FeedMetadataResponse;
import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.api.internal.v1.QuorumView;
import dev.weir.client.net.ActivityInterceptor;
import dev.weir.client.net.TransferProgress;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.mailbox.PeriodicTask;
import dev.weir.metadata.MetadataException;
import dev.weir.metadata.common.Endpoint;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Keeps a feed of the metadata up: from one voter after the other until one has a leader, and from
/// the next when it ends. It goes on after the last offset seen, and never back.
///
/// **Threading:** state belongs to one thread of its own, on which images are published too.
final class MetadataFeedClient implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataFeedClient.class);

    /// Between two voters while none feeds.
    private static final long RETRY_MS = 100;

    /// How long a voter may have no leader before another one is asked.
    private static final long LEADERLESS_TIMEOUT_MS = 1_500;

    /// How long a voter may say nothing before another one is asked.
    private static final long IDLE_TIMEOUT_MS = 3 * MetadataFeedStream.KEEPALIVE_INTERVAL_MS;

    private static final long WARN_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    /// Messages on their way to this thread.
    private static final int WINDOW = 16;

    /// Who is told.
    interface Receiver {

        /// The newest image, to know what a change changes.
        ClusterImage image();

        /// A whole image, never older than the last.
        void onImage(ClusterImage image);

        /// The next image.
        void onChange(ClusterImage image, ImageDelta delta);

        /// What the voter knows about the quorum.
        void onQuorum(QuorumView view);
    }

    private final int nodeId;
    private final List<Endpoint> bootstrap;
    private final Function<Endpoint, ManagedChannel> channelFactory;
    private final Receiver receiver;
    private final ScheduledThreadPoolExecutor executor;
    private volatile @Nullable Feed feed;
    private QuorumView view = QuorumView.getDefaultInstance();
    private final Map<Endpoint, Long> lastWarnedAtNs = new HashMap<>();
    private int attempts;
    private boolean isClosed;

    /// @param bootstrap internal addresses of nodes, to begin with
    /// @param channelFactory opens a connection for its caller alone
    MetadataFeedClient(
            int nodeId,
            List<Endpoint> bootstrap,
            Function<Endpoint, ManagedChannel> channelFactory,
            Receiver receiver) {
        this.nodeId = nodeId;
        this.bootstrap = List.copyOf(bootstrap);
        this.channelFactory = channelFactory;
        this.receiver = receiver;
        executor = new ScheduledThreadPoolExecutor(1, new NamedThreadFactory("metadata-feed-in"));
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        executor.setContinueExistingPeriodicTasksAfterShutdownPolicy(false);
    }

    void start() {
        schedule(this::connect, 0);
        var _ =
                PeriodicTask.start(
                        executor,
                        MetadataFeedStream.KEEPALIVE_INTERVAL_MS,
                        "the metadata feed is watched over",
                        this::disconnectIfUnresponsive,
                        this::onStepFailed);
    }

    /// A process that is stopped keeps its connections.
    private void disconnectIfUnresponsive() {
        var current = feed;
        if (current == null) {
            return;
        }
        if (current.progress.hasAdvanced()) {
            current.lastReceivedAtNs = current.connection.activity().receivedAtNs();
        }
        if (System.nanoTime() - current.lastReceivedAtNs
                > TimeUnit.MILLISECONDS.toNanos(IDLE_TIMEOUT_MS)) {
            onFeedEnded(current, "it says nothing");
        }
    }

    /// The voter that feeds now, for questions about the past; null while there is none. Any
    /// thread.
    @Nullable ManagedChannel channel() {
        var current = feed;
        return current == null ? null : current.channel;
    }

    /// Voters that the image knows an address of, then the configured addresses.
    private List<Endpoint> candidates() {
        var candidates = new LinkedHashSet<Endpoint>();
        for (var voter : view.getVotersList()) {
            receiver.image()
                    .brokers()
                    .broker(voter.getNodeId())
                    .ifPresent(b -> candidates.add(b.registration().internalEndpoint()));
        }
        candidates.addAll(bootstrap);
        return new ArrayList<>(candidates);
    }

    private void connect() {
        if (isClosed || feed != null) {
            return;
        }
        var candidates = candidates();
        lastWarnedAtNs.keySet().retainAll(candidates);
        var address = candidates.get(attempts++ % candidates.size());
        var next = new Feed(address, channelFactory.apply(address));
        feed = next;
        MetadataFeedServiceGrpc.newStub(next.channel)
                .withInterceptors(next.connection)
                .feedMetadata(
                        FeedMetadataRequest.newBuilder()
                                .setNodeId(nodeId)
                                .setAfterOffset(receiver.image().offset())
                                .build(),
                        next);
    }

    private void onFeedEnded(Feed endedFeed, String reason) {
        onFeedEnded(endedFeed, reason, endedFeed.hasReceivedImage ? 0 : RETRY_MS);
    }

    private void onFeedEnded(Feed endedFeed, String reason, long backoffMs) {
        if (feed != endedFeed) {
            return;
        }
        feed = null;
        endedFeed.channel.shutdownNow();
        if (endedFeed.hasReceivedImage) {
            LOG.info("the metadata feed of {} ended: {}", endedFeed.address, reason);
        } else {
            warnRateLimited(endedFeed.address, reason);
        }
        schedule(this::connect, backoffMs);
    }

    /// Says why a voter does not feed: once, and then each minute, however often it is asked.
    private void warnRateLimited(Endpoint address, String reason) {
        long nowNs = System.nanoTime();
        var warnedAtNs = lastWarnedAtNs.get(address);
        if (warnedAtNs == null || nowNs - warnedAtNs >= WARN_INTERVAL_NS) {
            lastWarnedAtNs.put(address, nowNs);
            LOG.warn("no metadata from {}: {}", address, reason);
        }
    }

    private void schedule(Runnable task, long delayMs) {
        try {
            var _ = executor.schedule(() -> runGuarded(task), delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("the metadata feed is not opened again: the node stops", e);
        }
    }

    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A step of the metadata feed failed", e);
            onStepFailed(e);
        }
    }

    /// A feed of which a step failed may lack a change, and is asked for one message less from then
    /// on: it ends, and another one is opened.
    private void onStepFailed(Throwable failure) {
        var current = feed;
        if (current != null) {
            onFeedEnded(current, "a step failed: " + failure, RETRY_MS);
        } else {
            schedule(this::connect, RETRY_MS);
        }
    }

    @Override
    public void close() {
        try {
            executor.execute(
                    () -> {
                        isClosed = true;
                        if (feed != null) {
                            feed.channel.shutdownNow();
                        }
                    });
        } catch (RejectedExecutionException alreadyClosed) {
            return;
        }
        executor.shutdown();
        try {
            if (!executor.awaitTermination(5, TimeUnit.SECONDS)) {
                LOG.warn("the thread of the metadata feed did not end");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static String describe(Status status) {
        var cause = status.getCause();
        return status.getCode()
                + " "
                + status.getDescription()
                + (cause == null ? "" : ": " + cause.getMessage());
    }

    /// One stream from one voter.
    private final class Feed
            implements ClientResponseObserver<FeedMetadataRequest, FeedMetadataResponse> {

        private final Endpoint address;
        private final ManagedChannel channel;
        private final ActivityInterceptor connection = new ActivityInterceptor();
        private final TransferProgress progress = new TransferProgress(connection::activity);
        private final MetadataFeedCodec.ImageAssembler assembler =
                new MetadataFeedCodec.ImageAssembler();
        private @Nullable ClientCallStreamObserver<FeedMetadataRequest> call;
        private boolean hasReceivedImage;
        private long lastReceivedAtNs = System.nanoTime();

        private Feed(Endpoint address, ManagedChannel channel) {
            this.address = address;
            this.channel = channel;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<FeedMetadataRequest> observer) {
            observer.disableAutoRequestWithInitial(WINDOW);
            call = observer;
        }

        @Override
        public void onNext(FeedMetadataResponse response) {
            schedule(
                    () -> {
                        handle(response);
                        if (call != null) {
                            call.request(1);
                        }
                    },
                    0);
        }

        private void handle(FeedMetadataResponse response) {
            if (feed != this) {
                return;
            }
            lastReceivedAtNs = System.nanoTime();
            try {
                switch (response.getEventCase()) {
                    case IMAGE ->
                            assembler
                                    .add(response.getImage())
                                    .ifPresent(
                                            image -> {
                                                hasReceivedImage = true;
                                                receiver.onImage(image);
                                            });
                    case CHANGE -> {
                        var applied =
                                MetadataFeedCodec.applyChange(
                                        receiver.image(), response.getChange());
                        receiver.onChange(applied.image(), applied.delta());
                    }
                    case QUORUM -> onQuorumView(response.getQuorum());
                    case EVENT_NOT_SET -> {}
                }
            } catch (MetadataException | IllegalArgumentException e) {
                LOG.warn("the metadata feed of {} is not understood", address, e);
                onFeedEnded(this, "not understood");
            }
        }

        private void onQuorumView(QuorumView newView) {
            view = newView;
            receiver.onQuorum(newView);
            if (!newView.hasLeaderId()) {
                schedule(
                        () -> {
                            if (feed == this && !view.hasLeaderId()) {
                                onFeedEnded(this, "it has no leader");
                            }
                        },
                        LEADERLESS_TIMEOUT_MS);
            }
        }

        @Override
        public void onError(Throwable failure) {
            var status = Status.fromThrowable(failure);
            schedule(() -> onFeedEnded(this, describe(status)), 0);
        }

        @Override
        public void onCompleted() {
            schedule(() -> onFeedEnded(this, "it ended the stream"), 0);
        }
    }
}
