// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.admin.EffectiveConfigs;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.LimitUsage;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.watch.ImageWatch;
import dev.weir.metadata.watch.ImageWatchEvent;
import dev.weir.replica.core.fetch.LogBounds;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.time.Clock;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Serves all reads of the cluster metadata, with authorization, from this node's copy. Offsets are
/// read through `OffsetLookupService`, and groups through the group services.
///
/// As in Kafka, reading the brokers and the topics that the caller may describe requires no
/// permission on the cluster. Reading the metadata history and watching for changes require
/// `DESCRIBE` on the cluster. A rejected request throws, or fails its stage with, an
/// [ApiException].
///
/// Thread-safe; never blocks.
public final class MetadataReadService {

    private final MetadataSource metadata;
    private final AccessControl access;
    private final EffectiveConfigs configs;
    private final PartitionRegistry partitions;
    private final int maxWatches;
    private final Semaphore watchPermits;

    /// @param partitions the replicas on this node
    /// @param maxWatches the maximum number of concurrent watches, each of which holds a bounded
    ///   queue
    public MetadataReadService(
            MetadataSource metadata,
            AccessControl access,
            EffectiveConfigs configs,
            PartitionRegistry partitions,
            int maxWatches) {
        this.metadata = metadata;
        this.access = access;
        this.configs = configs;
        this.partitions = partitions;
        this.maxWatches = maxWatches;
        watchPermits = new Semaphore(maxWatches);
    }

    /// Returns the number of open watches and their limit.
    public LimitUsage watchUsage() {
        return LimitUsage.ofCount(
                "metadata-watches",
                maxWatches - watchPermits.availablePermits(),
                maxWatches,
                "increase metadata.watches.max");
    }

    /// Returns the latest metadata.
    public MetadataView view(RequestContext caller) {
        return view(caller, metadata.image());
    }

    private MetadataView view(RequestContext caller, ClusterImage image) {
        return new MetadataView(image, caller, access, configs);
    }

    /// Returns the latest metadata to a caller that may describe the cluster.
    public MetadataView clusterView(RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return view(caller);
    }

    /// Returns the latest metadata to a caller that has `DESCRIBE_CONFIGS` on the cluster.
    public MetadataView configView(RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE_CONFIGS);
        return view(caller);
    }

    /// Returns the latest metadata once it has reached offset `minimum`, or fails with
    /// `METADATA_OFFSET_NOT_REACHED`. Dependent actions may run on the thread that applies
    /// metadata.
    public CompletionStage<MetadataView> viewAtLeast(RequestContext caller, long minimum) {
        if (minimum <= metadata.image().offset()) {
            return CompletableFuture.completedStage(view(caller));
        }
        long waitMs = caller.timeoutMs(Clock.SYSTEM.monotonicMs(), ApiLimits.ACK_TIMEOUT_MS);
        return metadata.imageAtLeast(minimum)
                .toCompletableFuture()
                .orTimeout(waitMs, TimeUnit.MILLISECONDS)
                .exceptionally(failure -> failOffsetNotReached(minimum, failure))
                .thenApply(image -> view(caller, image));
    }

    private ClusterImage failOffsetNotReached(long minimum, Throwable failure) {
        if (!(failure instanceof TimeoutException)) {
            throw new ApiException(StreamErrors.stopping());
        }
        long offset = metadata.image().offset();
        var message =
                "timed out waiting for metadata offset %d; this node is at offset %d"
                        .formatted(minimum, offset);
        throw new ApiException(
                ApiError.of(ErrorReason.METADATA_OFFSET_NOT_REACHED, message)
                        .with("latest", offset));
    }

    /// Returns a future that completes when the metadata has passed `offset`. It stays registered
    /// until then, so a caller that waits repeatedly must reuse it.
    public CompletableFuture<?> changeAfter(long offset) {
        return metadata.imageAtLeast(offset + 1).thenApply(_ -> true).toCompletableFuture();
    }

    /// Returns the metadata at a past offset, filtered by the caller's current permissions.
    public CompletionStage<MetadataView> viewAt(RequestContext caller, long offset) {
        access.requireCluster(caller, Operation.DESCRIBE);
        if (offset < 0) {
            throw new ApiException(ApiError.badField("at_offset", "must be 0 or more"));
        }
        return metadata.imageAt(offset).thenApply(lookup -> view(caller, found(lookup, offset)));
    }

    private static ClusterImage found(ImageLookupResult lookup, long offset) {
        return switch (lookup) {
            case ImageLookupResult.Found(var image) -> image;
            case ImageLookupResult.Unavailable(long earliest, long latest) -> {
                var message =
                        "metadata offset %d is not available; the available offsets are %d to %d"
                                .formatted(offset, earliest, latest);
                throw new ApiException(
                        ApiError.of(ErrorReason.METADATA_OFFSET_UNAVAILABLE, message)
                                .with("earliest", earliest)
                                .with("latest", latest));
            }
        };
    }

    /// Returns a new map of the registered brokers by node id.
    public SortedMap<Integer, BrokerMetadata> brokers() {
        return MetadataView.brokers(metadata.image());
    }

    /// Returns the node that leads the quorum, if this node knows one.
    public OptionalInt controllerId() {
        return metadata.status().leaderId();
    }

    /// Returns the latest state of a partition, or empty if it does not exist.
    public Optional<PartitionState> partition(ResolvedTopic topic, int number) {
        return metadata.image()
                .topics()
                .topic(topic.topicId())
                .flatMap(found -> TopicMetadata.of(found).partition(number));
    }

    /// Returns the log start offset and high watermark of a partition if this node leads it.
    public Optional<LogBounds> localBounds(TopicMetadata topic, int number) {
        return partitions
                .find(new TopicIdPartition(topic.topicId(), number))
                .filter(replica -> !replica.isUnopened())
                .map(replica -> replica.status())
                .filter(status -> status.leading())
                .map(
                        status ->
                                new LogBounds(
                                        status.logStartOffset(),
                                        status.highWatermark(),
                                        status.lastStableOffset()));
    }

    /// Opens a watch, which the caller must close.
    ///
    /// @param afterOffset the last metadata offset that the caller has seen, if any
    /// @param signal called when there is more to poll; must only enqueue work
    public Watch watch(RequestContext caller, OptionalLong afterOffset, Runnable signal) {
        access.requireCluster(caller, Operation.DESCRIBE);
        if (afterOffset.orElse(0) < 0) {
            throw new ApiException(ApiError.badField("after_offset", "must be 0 or more"));
        }
        if (!watchPermits.tryAcquire()) {
            var message =
                    "this node has reached its limit of "
                            + maxWatches
                            + " metadata watches; use another node, or increase"
                            + " metadata.watches.max";
            throw new ApiException(
                    ApiError.of(ErrorReason.WATCH_LIMIT, message)
                            .withViolation("watches", "at most " + maxWatches + " per node"));
        }
        return new Watch(caller, metadata.watch(afterOffset, signal));
    }

    /// An event of a watch.
    ///
    /// @param changes the difference from the previous event; empty if `view` replaces the reader's
    ///   state
    public record Update(MetadataView view, Optional<MetadataView.Changes> changes) {}

    /// A bounded queue of the metadata changes that one caller may see. Not thread-safe.
    public final class Watch {

        private final RequestContext caller;
        private final ImageWatch images;
        private Object permissions;

        private Watch(RequestContext caller, ImageWatch images) {
            this.caller = caller;
            this.images = images;
            this.permissions = access.permissionsVersion(caller);
        }

        /// Returns the next event, if there is one. After the caller's permissions have changed,
        /// the event replaces the reader's state, because other topics may be visible.
        ///
        /// @throws ApiException if the reader has fallen too far behind or may no longer describe
        ///   the cluster, or if the node is stopping
        public Optional<Update> poll() {
            var event = images.poll();
            while (event.orElse(null) instanceof ImageWatchEvent.Delta(_, var delta)
                    && RemoteLogChanged.isAllOf(delta.records())) {
                event = images.poll();
            }
            return event.map(this::update);
        }

        private Update update(ImageWatchEvent event) {
            var previous = permissions;
            permissions = access.permissionsVersion(caller);
            access.requireCluster(caller, Operation.DESCRIBE);
            return switch (event) {
                case ImageWatchEvent.Delta(var image, _) when !permissions.equals(previous) ->
                        new Update(view(caller, image), Optional.empty());
                case ImageWatchEvent.Snapshot(var image) ->
                        new Update(view(caller, image), Optional.empty());
                case ImageWatchEvent.Delta(var image, var delta) -> {
                    var view = view(caller, image);
                    yield new Update(view, Optional.of(view.changes(delta)));
                }
                case ImageWatchEvent.Dropped(var reason) ->
                        throw new ApiException(
                                reason == ImageWatchEvent.DropReason.CLOSING
                                        ? StreamErrors.stopping()
                                        : ApiError.of(
                                                ErrorReason.WATCH_TOO_SLOW,
                                                "the watch fell too far behind the metadata"
                                                    + " changes; start a new watch after the last"
                                                    + " offset received"));
            };
        }

        /// Ends the watch. Must be called exactly once.
        public void close() {
            images.close();
            watchPermits.release();
        }
    }
}
