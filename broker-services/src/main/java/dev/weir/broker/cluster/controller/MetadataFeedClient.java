// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.api.internal.v1.FeedMetadataRequest;
import dev.weir.api.internal.v1.FeedMetadataResponse;
import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.api.internal.v1.QuorumView;
import dev.weir.broker.foundation.metadata.TimelineMessages;
import dev.weir.client.net.ActivityInterceptor;
import dev.weir.client.net.TransferProgress;
import dev.weir.common.Endpoint;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.mailbox.PeriodicTask;
import dev.weir.metadata.MetadataException;
import dev.weir.metadata.UnsupportedFeatureLevelException;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.image.RecoveryEpoch;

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
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/// Streams metadata updates from a quorum voter to an observer (a broker that does not vote). It
/// switches to the next voter when the stream ends, stalls, or its voter has no leader, and always
/// resumes after the last offset received.
///
/// It never publishes an image that lacks changes which the node has applied (ADR 0045). A starting
/// node makes an exception after a quorum recovery, or if its position is too old to be compared.
///
/// State is confined to a dedicated thread, which also publishes the images.
final class MetadataFeedClient implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataFeedClient.class);

    /// The delay before trying the next voter after a failed attempt.
    private static final long RETRY_MS = 100;

    /// How long a voter may report no leader before the next one is tried.
    private static final long LEADERLESS_TIMEOUT_MS = 1_500;

    /// The delay before trying the next voter after one whose metadata does not match.
    private static final long MISMATCH_RETRY_MS = 500;

    /// How long a voter may be behind this node before the next one is tried.
    private static final long BEHIND_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(3);

    /// How long a voter may send nothing before the next one is tried.
    private static final long IDLE_TIMEOUT_MS = 3 * MetadataFeedStream.KEEPALIVE_INTERVAL_MS;

    private static final long WARN_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    /// The maximum number of messages that are queued for the feed thread.
    private static final int WINDOW = 16;

    /// Receives the feed's updates on the feed thread.
    interface Receiver {

        /// Returns the latest image, to which the next change is applied.
        ClusterImage image();

        /// Called with a full image, which is never older than the previous one.
        void onImage(ClusterImage image);

        /// Called with the image that results from a change.
        void onChange(ClusterImage image, ImageDelta delta);

        /// Called with the voter's view of the quorum.
        void onQuorum(QuorumView view);

        /// Returns the latest image of this process. Before the feed's first image, it is empty
        /// unless the node has read the metadata from its own quorum member.
        ClusterImage nodeImage();

        /// Returns whether this process has applied an image to its replicas. A voter that is
        /// suspended while it starts has only loaded its snapshot.
        boolean hasAssignedReplicas();

        /// Returns the position under which an earlier process last used the data directories.
        Optional<TimelinePosition> storedPosition();

        /// Called once if this process cannot follow the cluster's metadata. The feed has ended for
        /// good.
        ///
        /// @param reason the cause and the remedy, in one line
        void onFatal(String reason);
    }

    private final UUID clusterId;
    private final int nodeId;
    private final Supplier<List<Endpoint>> bootstrap;
    private final Function<Endpoint, ManagedChannel> channelFactory;
    private final Receiver receiver;
    private final ScheduledThreadPoolExecutor executor;
    private volatile @Nullable Feed feed;
    private volatile @Nullable String refusal;
    private volatile @Nullable String mismatch;
    private QuorumView view = QuorumView.getDefaultInstance();
    private final Map<Endpoint, Long> lastWarnedAtNs = new HashMap<>();

    /// Whether the receiver has an image, and has processed every change since without an error.
    private boolean canResume;

    private int attempts;
    private boolean isClosed;

    /// @param bootstrap returns the internal addresses to try besides those of the known voters
    /// @param channelFactory opens a new channel, which this class shuts down
    MetadataFeedClient(
            UUID clusterId,
            int nodeId,
            Supplier<List<Endpoint>> bootstrap,
            Function<Endpoint, ManagedChannel> channelFactory,
            Receiver receiver) {
        this.clusterId = clusterId;
        this.nodeId = nodeId;
        this.bootstrap = bootstrap;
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
                        "metadata feed liveness check",
                        this::disconnectIfUnresponsive,
                        this::onStepFailed);
    }

    /// Closes a feed that has been idle for too long. A frozen process keeps its connections open.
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
            onFeedEnded(current, "no message received for " + IDLE_TIMEOUT_MS + " ms");
        }
    }

    /// Returns whether a feed is open and has delivered an image. Thread-safe.
    boolean isReceiving() {
        var current = feed;
        return current != null && current.hasReceivedImage;
    }

    /// Returns the address and reason of the latest refusal that needs an operator, such as a wrong
    /// cluster id. Thread-safe.
    Optional<String> refusal() {
        return Optional.ofNullable(refusal);
    }

    /// Returns why the metadata of a voter does not continue this node's, unless another voter has
    /// sent a matching image since. Thread-safe.
    Optional<String> mismatch() {
        return Optional.ofNullable(mismatch);
    }

    /// Returns the channel to the current voter for metadata history requests, or `null` if there
    /// is none. Thread-safe.
    @Nullable ManagedChannel channel() {
        var current = feed;
        return current == null ? null : current.channel;
    }

    /// Returns the addresses of the voters that are registered in the image, followed by the
    /// bootstrap addresses.
    private List<Endpoint> candidates() {
        var candidates = new LinkedHashSet<Endpoint>();
        for (var voter : view.getVotersList()) {
            receiver.image()
                    .brokers()
                    .broker(voter.getNodeId())
                    .ifPresent(b -> candidates.add(b.registration().internalEndpoint()));
        }
        candidates.addAll(bootstrap.get());
        return new ArrayList<>(candidates);
    }

    /// Returns the image that the feed must continue. It is empty only while the node is starting.
    private ClusterImage appliedImage() {
        var received = receiver.image();
        return received.offset() > 0 ? received : receiver.nodeImage();
    }

    private void connect() {
        if (isClosed || feed != null) {
            return;
        }
        var candidates = candidates();
        if (candidates.isEmpty()) {
            schedule(this::connect, RETRY_MS);
            return;
        }
        lastWarnedAtNs.keySet().retainAll(candidates);
        var address = candidates.get(attempts++ % candidates.size());
        var image = receiver.image();
        var position =
                image.offset() > 0
                        ? image.position()
                        : receiver.nodeImage().position().or(receiver::storedPosition);
        var next = new Feed(address, channelFactory.apply(address), position);
        feed = next;
        MetadataFeedServiceGrpc.newStub(next.channel)
                .withInterceptors(next.connection)
                .feedMetadata(
                        FeedMetadataRequest.newBuilder()
                                .setClusterId(MetadataProtoConverter.bytes(clusterId))
                                .setNodeId(nodeId)
                                .setCanResume(canResume && image.position().isPresent())
                                .setAfterOffset(
                                        position.map(TimelinePosition::offset)
                                                .orElse(image.offset()))
                                .setPosition(position.map(TimelinePosition::toString).orElse(""))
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
            LOG.info("The metadata feed from {} ended: {}", endedFeed.address, reason);
        } else {
            warnRateLimited(endedFeed.address, reason);
        }
        schedule(this::connect, backoffMs);
    }

    /// Logs why a voter could not be used, at most once per minute for each address.
    private void warnRateLimited(Endpoint address, String reason) {
        long nowNs = System.nanoTime();
        var warnedAtNs = lastWarnedAtNs.get(address);
        if (warnedAtNs == null || nowNs - warnedAtNs >= WARN_INTERVAL_NS) {
            lastWarnedAtNs.put(address, nowNs);
            LOG.warn("Cannot receive metadata from {}: {}", address, reason);
        }
    }

    private void schedule(Runnable task, long delayMs) {
        try {
            var _ = executor.schedule(() -> runGuarded(task), delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a metadata feed task because the node is shutting down", e);
        }
    }

    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("Failed to process the metadata feed", e);
            onStepFailed(e);
        }
    }

    /// Reopens the feed after an internal error. The old stream may have missed a change, and its
    /// flow-control window would be one message smaller.
    private void onStepFailed(Throwable failure) {
        canResume = false;
        var current = feed;
        if (current != null) {
            onFeedEnded(current, "internal error: " + failure, RETRY_MS);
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
                LOG.warn("The metadata feed thread did not terminate within 5 seconds");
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

    /// One feed stream from one voter.
    private final class Feed
            implements ClientResponseObserver<FeedMetadataRequest, FeedMetadataResponse> {

        private final Endpoint address;
        private final ManagedChannel channel;

        /// This node's position when the feed was opened.
        private final Optional<TimelinePosition> openedAt;

        private final long openedAtNs = System.nanoTime();
        private final ActivityInterceptor connection = new ActivityInterceptor();
        private final TransferProgress progress = new TransferProgress(connection::activity);
        private final MetadataFeedCodec.ImageAssembler assembler =
                new MetadataFeedCodec.ImageAssembler();
        private @Nullable ClientCallStreamObserver<FeedMetadataRequest> call;
        private volatile boolean hasReceivedImage;
        private long lastReceivedAtNs = System.nanoTime();

        private Feed(
                Endpoint address, ManagedChannel channel, Optional<TimelinePosition> openedAt) {
            this.openedAt = openedAt;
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
                    case IMAGE -> assembler.add(response.getImage()).ifPresent(this::onImage);
                    case CHANGE -> {
                        var applied =
                                MetadataFeedCodec.applyChange(
                                        receiver.image(), response.getChange());
                        receiver.onChange(applied.image(), applied.delta());
                    }
                    case RESUMED -> {
                        hasReceivedImage = true;
                        mismatch = null;
                    }
                    case QUORUM -> onQuorumView(response.getQuorum());
                    case EVENT_NOT_SET -> {}
                }
            } catch (UnsupportedFeatureLevelException e) {
                // Every voter would send the same metadata.
                endForGood(String.valueOf(e.getMessage()));
            } catch (MetadataException | IllegalArgumentException e) {
                LOG.warn("Received an invalid message on the metadata feed from {}", address, e);
                canResume = false;
                onFeedEnded(this, "invalid message");
            }
        }

        private void onImage(ClusterImage image) {
            var applied = appliedImage().position();
            var own = applied.or(() -> openedAt);
            var relation = own.map(image::relationTo).orElse(TimelineRelation.UNKNOWN);
            if (endIfNotContinued(own, relation, image.offset(), view.hasLeaderId())) {
                return;
            }
            if (relation == TimelineRelation.BEHIND) {
                onFeedEnded(this, "the voter sent an older image", RETRY_MS);
            } else if (relation == TimelineRelation.UNKNOWN
                    && applied.isPresent()
                    && receiver.hasAssignedReplicas()) {
                // A starting node keeps the replicas that the image lacks as orphans.
                endForGood(
                        "this process has missed too many controller changes to verify the cluster"
                                + " metadata: start this node again");
            } else {
                hasReceivedImage = true;
                mismatch = null;
                receiver.onImage(image);
                canResume = true;
                // Loading a large image is not silence of the voter.
                lastReceivedAtNs = System.nanoTime();
            }
        }

        /// Returns how the voter's metadata relates to this node's, before it has sent an image.
        private TimelineRelation relationOf(QuorumView voter) {
            var relation = TimelineRelation.parse(voter.getRelation());
            var image = appliedImage();
            // A voter that is merely lagging is at an ancestor of this node's image.
            boolean isOnOtherBranch =
                    relation == TimelineRelation.BEHIND
                            && image.position().isPresent()
                            && TimelinePosition.parse(voter.getPosition())
                                    .filter(
                                            position ->
                                                    image.relationTo(position)
                                                            == TimelineRelation.DIVERGED)
                                    .isPresent();
            return isOnOtherBranch ? TimelineRelation.DIVERGED : relation;
        }

        /// Ends the feed if the voter's metadata, which has reached `offset`, is known not to
        /// continue this node's. Halts the node if it must not try another voter.
        ///
        /// @return whether the feed has ended
        private boolean endIfNotContinued(
                Optional<TimelinePosition> own,
                TimelineRelation relation,
                long offset,
                boolean hasLeader) {
            long appliedOffset = appliedImage().offset();
            if (own.isPresent() && relation == TimelineRelation.OTHER_FORMATION) {
                // The original voters may still run at other addresses.
                skipMismatched(TimelineMessages.formedAgain(own.get()));
            } else if (RecoveryEpoch.isRecoveredSince(offset, appliedOffset)) {
                onFeedEnded(
                        this,
                        "the voter does not have the metadata of the recovered quorum",
                        RETRY_MS);
            } else if (appliedOffset > 0 && RecoveryEpoch.isRecoveredSince(appliedOffset, offset)) {
                // Even if nothing was lost, the controller accepts only a new process (ADR 0032).
                // Applying the recovered metadata would also look like the deletion of the topics
                // that the surviving voter lacked.
                endForGood(
                        "the metadata quorum was recovered with 'weir recover-quorum', and this"
                            + " process may have metadata that was lost: start this node again");
            } else if (own.isEmpty()
                    || relation != TimelineRelation.DIVERGED
                    || RecoveryEpoch.isRecoveredSince(own.get().offset(), offset)) {
                return false;
            } else if (appliedOffset > 0 && hasLeader) {
                // That controller knows this process, and would accept its requests.
                endForGood(TimelineMessages.rolledBack(own.get()));
            } else {
                skipMismatched(TimelineMessages.rolledBack(own.get()));
            }
            return true;
        }

        private void skipMismatched(String cause) {
            var description = "refused the metadata of " + address + ": " + cause;
            if (mismatch == null) {
                LOG.error("This node {}", description);
            }
            mismatch = description;
            // Commands for the leader's node id might reach the controller of that metadata.
            view = view.toBuilder().clearLeaderId().build();
            receiver.onQuorum(view);
            onFeedEnded(this, cause, MISMATCH_RETRY_MS);
        }

        private void endForGood(String reason) {
            isClosed = true;
            onFeedEnded(this, "this node is halting");
            receiver.onFatal(reason);
        }

        private void onQuorumView(QuorumView newView) {
            var relation = hasReceivedImage ? TimelineRelation.DESCENDS : relationOf(newView);
            if (endIfNotContinued(
                    openedAt, relation, newView.getCommittedIndex(), newView.hasLeaderId())) {
                return;
            }
            if (relation == TimelineRelation.BEHIND
                    && openedAt.isPresent()
                    && System.nanoTime() - openedAtNs >= BEHIND_TIMEOUT_NS) {
                var cause = TimelineMessages.behind(openedAt.get());
                refusal = address + ": " + cause;
                onFeedEnded(this, cause);
                return;
            }
            view = newView;
            receiver.onQuorum(newView);
            if (!newView.hasLeaderId()) {
                schedule(
                        () -> {
                            if (feed == this && !view.hasLeaderId()) {
                                onFeedEnded(this, "the voter has no quorum leader");
                            }
                        },
                        LEADERLESS_TIMEOUT_MS);
            }
        }

        @Override
        public void onError(Throwable failure) {
            var status = Status.fromThrowable(failure);
            if (status.getCode() == Status.Code.FAILED_PRECONDITION) {
                refusal = address + ": " + status.getDescription();
            }
            schedule(() -> onFeedEnded(this, describe(status)), 0);
        }

        @Override
        public void onCompleted() {
            schedule(() -> onFeedEnded(this, "the voter closed the stream"), 0);
        }
    }
}
