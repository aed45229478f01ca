// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.error.LogException;
import dev.weir.log.recovery.TornTailException;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus.Fault;
import dev.weir.replica.quarantine.QuarantinePolicy;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Opens the logs of a data directory's partitions. If a log cannot be opened, the partition
/// becomes an [OfflinePartition], and this class remembers what must happen before the next
/// attempt.
///
/// Thread-safe. Different partitions can be opened in parallel.
final class PartitionOpener {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionOpener.class);

    private final LogDirectory directory;
    private final PartitionContext context;
    private final PartitionTable partitions;
    private final PartitionRemover remover;
    private final QuarantineManager quarantine;
    private final UnverifiedLogs unverifiedLogs;
    private final HighWatermarkCheckpointer highWatermarks;

    /// The partitions that failed to open because of a temporary shortage of resources.
    private final Set<TopicIdPartition> pendingRetries = ConcurrentHashMap.newKeySet();

    /// The partitions whose logs are corrupt. Each is quarantined and reopened empty as soon as the
    /// metadata shows that other replicas have all committed records.
    private final Set<TopicIdPartition> corrupt = ConcurrentHashMap.newKeySet();

    /// Offline partitions to open once the metadata has recorded their torn tail.
    private final Set<TopicIdPartition> tornTails = ConcurrentHashMap.newKeySet();

    /// Offline partitions to open once this node is not their leader.
    private final Set<TopicIdPartition> awaitingResignation = ConcurrentHashMap.newKeySet();

    /// The step that starts an opened partition and makes it visible to lookups.
    @FunctionalInterface
    interface Activation {

        Activation NONE = () -> {};

        void run();

        default Activation runNow() {
            run();
            return NONE;
        }
    }

    PartitionOpener(
            LogDirectory directory,
            PartitionContext context,
            PartitionTable partitions,
            PartitionRemover remover,
            QuarantineManager quarantine,
            UnverifiedLogs unverifiedLogs,
            HighWatermarkCheckpointer highWatermarks) {
        this.directory = directory;
        this.context = context;
        this.partitions = partitions;
        this.remover = remover;
        this.quarantine = quarantine;
        this.unverifiedLogs = unverifiedLogs;
        this.highWatermarks = highWatermarks;
    }

    /// Opens the log of a partition. Blocks on the disk.
    Activation open(ReplicaAssignmentChange.Assigned next) {
        var opened = openOrOffline(next);
        return () -> start(next, opened, () -> partitions.publish(opened));
    }

    /// Opens the log of a lazy partition, and puts the result in its place. Blocks on the disk.
    void openLazy(LazyPartition lazy) {
        var next = lazy.assigned();
        var opened = openOrOffline(next);
        start(next, opened, () -> {});
        lazy.onOpened(opened, () -> partitions.replace(lazy, opened));
    }

    private Partition openOrOffline(ReplicaAssignmentChange.Assigned next) {
        var id = next.id();
        if (remover.isBeingRemoved(id)) {
            pendingRetries.add(id);
            return new OfflinePartition(
                    id,
                    next.assignment(),
                    "the previous replica of the partition on this node is still being closed");
        }
        try {
            var partition =
                    quarantine.open(
                            next, unverifiedLogs.contains(id), highWatermarks.lastKnown(id));
            pendingRetries.remove(id);
            corrupt.remove(id);
            unverifiedLogs.remove(id);
            return partition;
        } catch (TornTailException e) {
            LOG.atInfo()
                    .addKeyValue("partition", id)
                    .log(
                            "{}; the replica leads only after its log has been compared with"
                                    + " another",
                            e.getMessage());
            pendingRetries.remove(id);
            tornTails.add(id);
            return new OfflinePartition(
                    id, next.assignment(), e.getMessage() + "", Fault.TORN_TAIL);
        } catch (RuntimeException e) {
            // A failure of one partition must not prevent the others from opening.
            return onOpenFailed(next, e);
        }
    }

    private OfflinePartition onOpenFailed(
            ReplicaAssignmentChange.Assigned next, RuntimeException e) {
        var id = next.id();
        LOG.atError()
                .addKeyValue("partition", id)
                .setCause(e)
                .log("Failed to open the partition's log; the replica is offline");
        if (e instanceof LogException.ResourcesExhaustedException
                || e instanceof LogException.DiskFullException) {
            pendingRetries.add(id);
        } else {
            pendingRetries.remove(id);
        }
        boolean isLost = QuarantinePolicy.isCorruption(e);
        if (isLost) {
            corrupt.add(id);
            unverifiedLogs.defer(id);
        }
        if (e instanceof LogException failure) {
            context.onLogFailure().accept(failure);
        }
        return new OfflinePartition(
                id, next.assignment(), e.getMessage() + "", isLost ? Fault.LOST : Fault.OFFLINE);
    }

    private void start(ReplicaAssignmentChange.Assigned next, Partition opened, Runnable publish) {
        if (opened instanceof LocalPartition local) {
            partitions.activity().add(local);
            local.start(next.assignment(), next.config(), next.logConfig(), publish);
            // The partition was not notified of a directory failure that happened before it was
            // published.
            directory.failure().ifPresent(e -> local.onDirectoryFailed(e.getMessage() + ""));
        } else {
            publish.run();
        }
    }

    /// Returns the partitions that failed to open because of a temporary shortage of resources.
    List<TopicIdPartition> pendingRetries() {
        return List.copyOf(pendingRetries);
    }

    /// Treats an offline partition like one whose log has failed to open because it is corrupt.
    void markLost(TopicIdPartition id) {
        if (partitions.get(id) instanceof OfflinePartition offline) {
            corrupt.add(id);
            partitions.publish(
                    new OfflinePartition(id, offline.assignment(), offline.reason(), Fault.LOST));
        }
    }

    /// Makes [#maybeReopen] open an offline partition once this node is not its leader.
    void awaitResignation(TopicIdPartition id) {
        awaitingResignation.add(id);
    }

    /// Returns the work that opens an offline partition, if the metadata has ended its wait. Calls
    /// for one partition must not overlap.
    Optional<Supplier<Activation>> maybeReopen(ReplicaAssignmentChange.Assigned next) {
        var id = next.id();
        int nodeId = context.identity().nodeId();
        boolean hasResigned =
                awaitingResignation.contains(id) && next.assignment().leaderId() != nodeId;
        boolean isTornTailRecorded = tornTails.contains(id) && !next.mustReportTornTail();
        boolean mayOpenAgain = corrupt.contains(id) && quarantine.mayOpenAgain(next);
        if (!hasResigned && !isTornTailRecorded && !mayOpenAgain) {
            return Optional.empty();
        }
        if (hasResigned) {
            awaitingResignation.remove(id);
        }
        // If the tail still has to be reported, the open fails and adds the partition again.
        tornTails.remove(id);
        return Optional.of(() -> open(next));
    }

    /// Drops what is known about a partition that is no longer assigned.
    void onRemoved(TopicIdPartition id) {
        pendingRetries.remove(id);
        corrupt.remove(id);
        unverifiedLogs.remove(id);
        tornTails.remove(id);
        awaitingResignation.remove(id);
        quarantine.allowOpen(id);
    }
}
