// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ConfigsImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.time.Scheduler;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Looks up the filters of consumer groups, and checks that members apply them (ADR 0060).
///
/// A group's filter is an expression in its configuration that selects the records it receives.
/// Members commit past all other records. If two members used different filters, the assignment of
/// partitions would decide which records the group misses. Each member therefore declares the
/// filter that it applies, and may be in the group only while that is the stored one.
///
/// This node may not yet know of a change that another node has acknowledged. A commit of filtered
/// records is therefore checked only after [#awaitLatest].
///
/// These checks prevent mistakes, but not abuse: a client with `READ` on the group can commit any
/// offset.
///
/// A filter saves traffic to `Consume` clients, but no disk reads and no traffic between nodes.
/// `Fetch` is never filtered, because it sends stored batches without decoding them.
///
/// Thread-safe; never blocks.
public final class GroupFilters implements ImageListener {

    /// Long enough for the election of a controller, and well below the default session timeout.
    private static final long BARRIER_TIMEOUT_MS = 5_000;

    private static final long BARRIER_BACKOFF_MS = 100;

    /// Brings this node's metadata up to date.
    @FunctionalInterface
    public interface ReadBarrier {

        /// Completes with true once the metadata has every change that was committed before this
        /// call, or with false if that cannot be confirmed now. Must not block or fail.
        CompletableFuture<Boolean> confirm();
    }

    private final Supplier<ClusterImage> image;
    private final ReadBarrier barrier;
    private final Scheduler scheduler;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
    private volatile ConfigsImage lastConfigs = ConfigsImage.EMPTY;

    GroupFilters(Supplier<ClusterImage> image, ReadBarrier barrier, Scheduler scheduler) {
        this.barrier = barrier;
        this.image = image;
        this.scheduler = scheduler;
    }

    /// Returns a group's filter in this node's latest metadata, or an empty string if it has none.
    public String of(String group) {
        return of(image.get(), group);
    }

    static String of(ClusterImage image, String group) {
        return image.configs()
                .explicitValue(new ConfigScope.Group(group), GroupConfigKeys.FILTER.name())
                .filter(expression -> !expression.isBlank())
                .orElse("");
    }

    /// Waits until this node knows every change of a filter that was acknowledged before this call.
    ///
    /// @return fails with the retriable `NOT_COORDINATOR` if the metadata quorum does not respond
    public CompletableFuture<Void> awaitLatest(String group) {
        var result = new CompletableFuture<Void>();
        try {
            var timeout =
                    scheduler.schedule(
                            BARRIER_TIMEOUT_MS,
                            () -> result.completeExceptionally(unconfirmed(group)));
            var _ = result.thenRun(() -> timeout.cancel(false));
            confirmUntilDone(result);
        } catch (RejectedExecutionException _) {
            result.completeExceptionally(new ApiException(StreamErrors.stopping()));
        }
        return result;
    }

    private void confirmUntilDone(CompletableFuture<Void> result) {
        Consumer<Boolean> onResult =
                isConfirmed -> {
                    if (isConfirmed) {
                        result.complete(null);
                    } else if (!result.isDone()) {
                        var _ =
                                scheduler.schedule(
                                        BARRIER_BACKOFF_MS, () -> confirmUntilDone(result));
                    }
                };
        var _ = barrier.confirm().thenAccept(onResult);
    }

    private static ApiException unconfirmed(String group) {
        return new ApiException(
                ApiError.of(
                        ErrorReason.NOT_COORDINATOR,
                        "the offsets of group '"
                                + group
                                + "' were not committed, because the metadata quorum did not"
                                + " confirm its filter; retry"));
    }

    /// Checks the filter that a member declares.
    ///
    /// @param applied empty if the member applies none
    /// @throws ApiException `GROUP_FILTER_MISMATCH` if it is not the group's. The message omits the
    ///   expression, because reading it requires `DESCRIBE_CONFIGS`
    void requireApplied(String group, String applied) {
        if (of(group).equals(applied)) {
            return;
        }
        var problem =
                applied.isEmpty()
                        ? "has a filter, which this member cannot apply; read with the gRPC call"
                                + " Consume or 'weir consume', or use another group"
                        : "does not have the filter that this member applies; restart the member"
                                + " with the filter that 'weir group config' shows";
        throw new ApiException(
                ApiError.of(ErrorReason.GROUP_FILTER_MISMATCH, "group '" + group + "' " + problem));
    }

    /// Runs `listener` on the scheduler's thread whenever a filter may have changed.
    void addListener(Runnable listener) {
        listeners.add(listener);
    }

    void removeListener(Runnable listener) {
        listeners.remove(listener);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Each change of a value creates a new image.
    public void onSnapshot(ClusterImage newest) {
        boolean isChanged = newest.configs() != lastConfigs;
        lastConfigs = newest.configs();
        if (isChanged && !listeners.isEmpty()) {
            try {
                var _ = scheduler.schedule(0, () -> listeners.forEach(Runnable::run));
            } catch (RejectedExecutionException _) {
                // The node is stopping, which ends the streams of all members.
            }
        }
    }

    @Override
    public void onDelta(ClusterImage newest, ImageDelta delta) {
        onSnapshot(newest);
    }
}
