// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.broker.service.remote.RecoveryHold;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand;
import dev.weir.metadata.record.RemoteLogTombstone;
import dev.weir.remote.core.JobFailure;
import dev.weir.remote.log.TopicPurge;
import dev.weir.remote.store.ObjectStoreException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Removes the objects of topics that were deleted or are no longer tiered. It runs on the active
/// controller's node.
///
/// The metadata has a *tombstone* for each such topic, which permits deleting its objects after a
/// delay. This class starts the delay, deletes the objects when it has passed, and then removes the
/// tombstone. All steps can be repeated, so two nodes may overlap.
///
/// The tombstone is removed when a listing finds no more objects. An upload that was in progress
/// can add objects after the topic's deletion, so this final listing must begin at least 10 minutes
/// after the topic was deleted.
///
/// If the topic becomes tiered again before the purge, only the tombstone is removed. The leaders
/// then collect the old objects as garbage.
///
/// [#check] is called by one thread, and does not block.
final class TombstonePurger {

    private static final Logger LOG = LoggerFactory.getLogger(TombstonePurger.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /// A large topic then lets the other tombstones have a turn.
    private static final long TURN_MS = 5 * 60_000;

    /// An upload that was in progress can write objects for this long, so its tombstone must
    /// remain.
    private static final long LATE_UPLOAD_MS = 10 * 60_000;

    private final UploadDependencies node;
    private final HeartbeatPoller heartbeat;

    /// The tombstones without objects that wait for late uploads.
    private final Set<RemoteLogTombstone> emptied = ConcurrentHashMap.newKeySet();

    private final Map<RemoteLogTombstone, JobFailure> failures = new ConcurrentHashMap<>();
    private CompletableFuture<?> starting = CompletableFuture.completedFuture(true);
    private CompletableFuture<?> purging = CompletableFuture.completedFuture(true);
    private volatile boolean isClosed;

    TombstonePurger(UploadDependencies node, HeartbeatPoller heartbeat) {
        this.heartbeat = heartbeat;
        this.node = node;
    }

    /// Starts the steps that are due, and returns why objects cannot be deleted.
    Optional<String> check() {
        var tombstones = node.metadata().image().topics().tombstones().values();
        if (tombstones.isEmpty() || !node.metadata().status().isActiveController()) {
            failures.clear();
            emptied.clear();
            return Optional.empty();
        }
        long nowMs = node.clock().monotonicMs();
        var added =
                tombstones.stream()
                        .filter(each -> !each.isStarted())
                        .limit(RemoteLogCommand.MAX_ITEMS)
                        .toList();
        if (!added.isEmpty() && starting.isDone() && node.clock().mayExpire().getAsBoolean()) {
            starting = submit(new RemoteLogCommand.StartDeleteDelay(added, node.clock().wallMs()));
        }
        failures.keySet().removeIf(each -> !isDue(each));
        emptied.removeIf(each -> !isDue(each) || haveUploadsEnded(each));
        if (purging.isDone()) {
            var due =
                    tombstones.stream()
                            .filter(
                                    each ->
                                            isDue(each)
                                                    && !emptied.contains(each)
                                                    && failureOf(each)
                                                                    .map(JobFailure::retryMs)
                                                                    .orElse(nowMs)
                                                            <= nowMs)
                            .toList();
            if (!due.isEmpty()) {
                purging =
                        CompletableFuture.runAsync(
                                () -> due.forEach(this::purge),
                                node.storage().uploadExecutor(ResourceOwner.SYSTEM));
            }
        }
        return failures.keySet().stream()
                .flatMap(
                        each ->
                                PartitionReport.lasting(failureOf(each), nowMs)
                                        .map(
                                                reason ->
                                                        "the formerly tiered topic "
                                                                + each.name()
                                                                + ": "
                                                                + reason)
                                        .stream())
                .findFirst();
    }

    /// Ends a running purge. Thread-safe.
    void close() {
        isClosed = true;
    }

    private Optional<JobFailure> failureOf(RemoteLogTombstone tombstone) {
        return Optional.ofNullable(failures.get(tombstone));
    }

    /// Uses the current metadata, so raising the delay stops a purge.
    private boolean isDue(RemoteLogTombstone tombstone) {
        var image = node.metadata().image();
        long delayMs = RecoveryHold.deleteDelayMs(image);
        return !isClosed
                && tombstone.isStarted()
                && delayMs >= 0
                && node.clock().wallMs() - tombstone.delayStartMs() >= delayMs
                && tombstone.equals(image.topics().tombstones().get(tombstone.topicId()))
                && node.clock().mayExpire().getAsBoolean();
    }

    private boolean haveUploadsEnded(RemoteLogTombstone tombstone) {
        return node.clock().wallMs() - tombstone.delayStartMs() >= LATE_UPLOAD_MS;
    }

    private void purge(RemoteLogTombstone tombstone) {
        if (!isDue(tombstone)) {
            return;
        }
        boolean isFinal = haveUploadsEnded(tombstone);
        try {
            if (TopicTieringConfig.isEnabled(
                    node.metadata().image().configs(), tombstone.topicId())) {
                // After a rollback, the leaders may have adopted some of the objects. They collect
                // the others.
                submit(new RemoteLogCommand.RemoveTombstones(List.of(tombstone))).join();
                return;
            }
            var purge =
                    new TopicPurge(
                            node.storage().store(),
                            node.storage().formationId(),
                            tombstone.topicId(),
                            tombstone.maxVersion(),
                            tombstone.delayStartMs());
            var otherCluster = heartbeat.findOtherCluster().or(heartbeat::findConflictMarker);
            if (otherCluster.isPresent()) {
                onFailure(tombstone, otherCluster.get());
                return;
            }
            // The turn begins with the first deletion, because checking many partitions can take
            // longer.
            var endMs = new AtomicLong(Long.MAX_VALUE);
            switch (purge.run(
                    () -> {
                        long nowMs = node.clock().monotonicMs();
                        return isDue(tombstone)
                                && heartbeat.findConflictMarker().isEmpty()
                                && nowMs < endMs.accumulateAndGet(nowMs + TURN_MS, Math::min);
                    })) {
                case TopicPurge.Outcome.Done _ when !isFinal -> {
                    failures.remove(tombstone);
                    emptied.add(tombstone);
                }
                case TopicPurge.Outcome.Done _ -> {
                    LOG.info(
                            "Deleted the objects of the formerly tiered topic {}",
                            tombstone.name());
                    submit(new RemoteLogCommand.RemoveTombstones(List.of(tombstone))).join();
                }
                case TopicPurge.Outcome.Incomplete _ -> failures.remove(tombstone);
                case TopicPurge.Outcome.InUse(var key) ->
                        onFailure(
                                tombstone,
                                "another cluster has written "
                                        + key
                                        + ", and may need the objects");
            }
        } catch (ObjectStoreException e) {
            onFailure(tombstone, String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("Failed to delete objects because of an internal error", e);
            onFailure(tombstone, "an internal error occurred; see the node's log");
        }
    }

    private void onFailure(RemoteLogTombstone tombstone, String reason) {
        LOG.warn(
                "Failed to delete the objects of the formerly tiered topic {}, and will retry: {}",
                tombstone.name(),
                reason);
        failures.compute(
                tombstone,
                (_, previous) ->
                        JobFailure.after(
                                previous, reason, node.limits(), node.clock().monotonicMs()));
    }

    private CompletableFuture<?> submit(RemoteLogCommand command) {
        return node.metadata().gateway().submit(command, TIMEOUT).toCompletableFuture();
    }
}
