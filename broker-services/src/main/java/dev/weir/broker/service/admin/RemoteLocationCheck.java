// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.remote.RemoteLocations;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.RemoteStorageConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreLocation;
import dev.weir.remote.store.StoreProbe;
import dev.weir.time.Clock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Checks a location for tiered storage from this node, before it becomes the cluster's setting.
/// Thread-safe; never blocks.
///
/// Only the node that receives the change is checked. A dry run is checked too, so an operator can
/// test another node's access by sending it the same command with `--dry-run`.
final class RemoteLocationCheck {

    private static final long TIMEOUT_MS = 60_000;
    private static final int MAX_CONCURRENT_CHECKS = 4;
    private static final int MAX_SAMPLED_PARTITIONS = 10;

    private final BrokerConfig config;
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_CHECKS);

    RemoteLocationCheck(BrokerConfig config) {
        this.config = config;
    }

    /// Probes the location in `image`, if it has one. Throws, or fails with, `INVALID_CONFIG` if
    /// the location is unusable, or lacks the remote logs that the image refers to.
    CompletableFuture<Boolean> check(ClusterImage image, RequestContext caller) {
        var location = RemoteStorageConfig.of(image.configs()).map(this::parse).orElse(null);
        if (location == null) {
            return CompletableFuture.completedFuture(true);
        }
        if (image.activation().timelines().formationId().isEmpty()) {
            throw unusable(
                    "object names need an id that the cluster gets at the first controller election"
                            + " after its upgrade; restart the active controller");
        }
        if (!permits.tryAcquire()) {
            throw unusable("earlier checks are still waiting for the store; try again later");
        }
        var result = new CompletableFuture<Boolean>();
        var thread =
                Thread.ofVirtual()
                        .name("weir-store-probe")
                        .start(() -> run(location, image, result));
        // The error must reach the caller before its deadline.
        long timeoutMs = caller.timeoutMs(Clock.SYSTEM.monotonicMs(), TIMEOUT_MS) * 3 / 4;
        return result.completeOnTimeout(false, timeoutMs, TimeUnit.MILLISECONDS)
                .thenApply(
                        isComplete -> {
                            if (!isComplete) {
                                thread.interrupt();
                                throw unusable(
                                        "the store did not respond within %d ms; check remote.storage.endpoint, remote.storage.region and the node's HTTPS_PROXY"
                                                .formatted(timeoutMs));
                            }
                            return true;
                        });
    }

    private StoreLocation parse(RemoteStorageConfig settings) {
        StoreLocation location;
        try {
            location = RemoteLocations.parse(settings);
        } catch (IllegalArgumentException e) {
            throw unusable(String.valueOf(e.getMessage()));
        }
        if (location instanceof StoreLocation.Directory
                && !config.get(BrokerConfigKey.REMOTE_STORAGE_FILE_ENABLE)) {
            throw unusable(
                    "a file: URL needs remote.storage.file.enable=true in the configuration file of"
                            + " every node");
        }
        return location;
    }

    private void run(
            StoreLocation location, ClusterImage image, CompletableFuture<Boolean> result) {
        try (var store = location.create()) {
            StoreProbe.run(store);
            requireRemoteLogs(store, image);
        } catch (ObjectStoreException e) {
            result.completeExceptionally(unusable(String.valueOf(e.getMessage())));
        } catch (RuntimeException | LinkageError e) {
            result.completeExceptionally(e);
        } finally {
            permits.release();
        }
        result.complete(true);
    }

    /// Another endpoint can have a bucket of the same name. One manifest suffices as evidence, so
    /// that a damaged partition does not prevent a change of address.
    private void requireRemoteLogs(ObjectStore store, ClusterImage image) {
        var uploaded = image.topics().findPartitions(state -> !state.remoteLog().isEmpty());
        if (!uploaded.isEmpty()
                && uploaded.stream()
                        .limit(MAX_SAMPLED_PARTITIONS)
                        .noneMatch(id -> hasManifest(store, image, id))) {
            throw unusable(
                    "the store lacks the cluster's uploaded records; remote.storage.endpoint and"
                            + " remote.storage.region must lead to the same bucket as before");
        }
    }

    /// An upload may have replaced the image's manifest with a later one.
    private static boolean hasManifest(ObjectStore store, ClusterImage image, TopicIdPartition id) {
        var keys =
                new PartitionKeys(image.activation().timelines().formationId().orElseThrow(), id);
        long version = image.topics().partition(id).orElseThrow().remoteLog().version();
        return store.anyMatch(
                keys.prefix(ObjectKind.MANIFEST),
                object ->
                        keys.parse(object.key())
                                .filter(name -> name.id().version() >= version)
                                .isPresent());
    }

    private ApiException unusable(String reason) {
        return new ApiException(
                ApiError.of(
                        ErrorReason.INVALID_CONFIG,
                        "node "
                                + config.nodeId()
                                + " cannot use this location for tiered storage: "
                                + reason));
    }
}
