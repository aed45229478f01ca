// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment;

import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments;
import dev.weir.metadata.controller.core.ControllerCommand.ReportVerifiedReplicas;
import dev.weir.metadata.controller.core.ReassignmentStage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/// Scans a local replica for corruption before a reassignment makes it the only replica of its
/// partition. If the replica is intact, this class tells the controller.
///
/// A reassignment that only lowers the replication factor copies no data. Without this scan,
/// corruption would go unnoticed until the other replicas, which are needed for a repair, had been
/// deleted.
///
/// Replicas are scanned one at a time, and a restarted node starts over. If a replica is already
/// known to be corrupt, its scan waits until the background repair has finished.
///
/// Thread-safe. At most one check is scheduled or running at a time, and only that check accesses
/// the unsynchronized fields.
public final class RemainingReplicaVerifier implements ImageListener {
    private static final Logger LOG = LoggerFactory.getLogger(RemainingReplicaVerifier.class);
    private static final long CHECK_INTERVAL_MS = 250;
    private static final long RETRY_INTERVAL_MS = 5_000;

    /// The time after which a check starts no further scan, and reports what it has.
    private static final long REPORT_INTERVAL_MS = 2_000;

    private final int nodeId;
    private final CommandSubmitter submitter;
    private final DataDirectories storage;
    private final Scheduler timers;
    private final Executor executor;
    private final AtomicBoolean isChecking = new AtomicBoolean();

    /// The waiting replicas that a scan has found intact.
    private final Set<TopicIdPartition> verified = new HashSet<>();

    /// Creates a verifier, which the caller must subscribe to metadata changes.
    public RemainingReplicaVerifier(
            int nodeId,
            CommandSubmitter submitter,
            DataDirectories storage,
            Scheduler timers,
            Executor executor) {
        this.nodeId = nodeId;
        this.submitter = submitter;
        this.storage = storage;
        this.timers = timers;
        this.executor = executor;
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        scheduleIf(!image.topics().reassigning().isEmpty(), CHECK_INTERVAL_MS);
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        onSnapshot(image);
    }

    private void scheduleIf(boolean isNeeded, long delayMs) {
        if (isNeeded && isChecking.compareAndSet(false, true)) {
            try {
                var _ = timers.schedule(delayMs, this::startCheck);
            } catch (RejectedExecutionException closing) {
                LOG.debug("The verification ends because the node is shutting down", closing);
            }
        }
    }

    private void startCheck() {
        var _ =
                CompletableFuture.completedFuture(image())
                        .thenComposeAsync(this::scanWaiting, executor)
                        .thenCompose(_ -> report(image()))
                        .whenComplete((_, failure) -> afterCheck(failure));
    }

    private void afterCheck(@Nullable Throwable failure) {
        if (failure != null) {
            LOG.warn(
                    "The verification of replicas failed and will be retried: {}",
                    failure.getMessage());
        }
        // One more check forgets the scans, which must not count for a later reassignment.
        boolean hasScans = !verified.isEmpty();
        isChecking.set(false);
        scheduleIf(
                hasScans || waiting(image()).findAny().isPresent(),
                failure == null ? CHECK_INTERVAL_MS : RETRY_INTERVAL_MS);
    }

    private CompletionStage<Void> scanWaiting(ClusterImage image) {
        verified.removeIf(id -> !isWaiting(image, id));
        var due =
                new ArrayList<>(
                        waiting(image)
                                .filter(id -> !verified.contains(id) && hasNoKnownFault(id))
                                .toList());
        // A scan that keeps failing must not always come first.
        Collections.shuffle(due);
        return scanNext(due.iterator(), Clock.SYSTEM.monotonicMs() + REPORT_INTERVAL_MS);
    }

    private CompletionStage<Void> scanNext(Iterator<TopicIdPartition> due, long deadlineMs) {
        if (!due.hasNext() || Clock.SYSTEM.monotonicMs() >= deadlineMs) {
            return CompletableFuture.allOf();
        }
        var id = due.next();
        return storage.scrub(id, () -> isWaiting(image(), id))
                .thenComposeAsync(
                        isIntact -> {
                            if (isIntact) {
                                verified.add(id);
                            }
                            return scanNext(due, deadlineMs);
                        },
                        executor);
    }

    private CompletionStage<?> report(ClusterImage image) {
        var epochs = new TreeMap<TopicIdPartition, Integer>();
        for (var id : verified) {
            if (epochs.size() < AlterReassignments.MAX_PARTITIONS
                    && isWaiting(image, id)
                    && hasNoKnownFault(id)) {
                epochs.put(id, image.topics().partition(id).orElseThrow().partitionEpoch());
            }
        }
        if (epochs.isEmpty()) {
            return CompletableFuture.allOf();
        }
        return submitter.submitWithoutAuthor(
                new ReportVerifiedReplicas(nodeId, epochs), CommandResult.Done.class);
    }

    private Stream<TopicIdPartition> waiting(ClusterImage image) {
        return image.topics().reassigning().stream().filter(id -> isWaiting(image, id));
    }

    private boolean isWaiting(ClusterImage image, TopicIdPartition id) {
        return image.topics()
                        .partition(id)
                        .filter(state -> state.targetReplicas().equals(List.of(nodeId)))
                        .isPresent()
                && ReassignmentStage.of(image, id) instanceof ReassignmentStage.Verifying;
    }

    private boolean hasNoKnownFault(TopicIdPartition id) {
        return storage.partitions()
                .find(id)
                .map(Partition::status)
                .filter(status -> !status.isCorrupt() && status.offlineReason().isEmpty())
                .isPresent();
    }

    private ClusterImage image() {
        return submitter.metadata().image();
    }
}
