// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogException;
import dev.weir.log.PartitionLog;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.core.PartitionAssignment;
import dev.weir.replica.recovery.QuarantinePolicy;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Replaces corrupt logs with empty ones that the leader refills, and protects the quarantined
/// files until that is done: the leader may turn out to have lost the same records.
///
/// Thread-safe.
final class QuarantineManager {

    private static final Logger LOG = LoggerFactory.getLogger(QuarantineManager.class);

    private final LogDirectory directory;
    private final PartitionContext context;
    private final Set<TopicIdPartition> refilling = ConcurrentHashMap.newKeySet();

    QuarantineManager(LogDirectory directory, PartitionContext context) {
        this.directory = directory;
        this.context = context;
        directory.quarantine().pending().forEach(log -> refilling.add(log.partition()));
    }

    /// Opens a partition. A corrupt log is quarantined if another replica leads without it.
    LocalPartition open(ReplicaChange.Assigned next, RecoveryMode mode, long highWatermark) {
        LocalPartition partition;
        try {
            partition = openLocal(next, mode, highWatermark);
        } catch (LogException e) {
            if (!QuarantinePolicy.isCorruption(e)
                    || !QuarantinePolicy.mayQuarantine(
                            next.assignment(), context.identity().nodeId())) {
                throw e;
            }
            var quarantined =
                    directory.quarantineLog(next.id(), context.clocks().wallMs().getAsLong());
            refilling.add(next.id());
            LOG.atWarn()
                    .addKeyValue("partition", next.id())
                    .log(
                            "The log is corrupt and is refilled from the leader: {}; its files are"
                                    + " now in {}",
                            e.getMessage(),
                            quarantined);
            partition = openLocal(next, mode, highWatermark);
        }
        onAssignment(partition, next.assignment());
        return partition;
    }

    private LocalPartition openLocal(
            ReplicaChange.Assigned next, RecoveryMode mode, long highWatermark) {
        var nowMs = context.clocks().wallMs().getAsLong();
        var log = PartitionLog.open(directory, next.id(), next.logConfig(), mode, nowMs);
        for (var finding : log.recoveryReport().findings()) {
            LOG.atInfo()
                    .addKeyValue("partition", next.id())
                    .log("Recovery of {}: {} {}", finding.file(), finding.rule(), finding.detail());
        }
        if (mode != RecoveryMode.KEEP_ALL) {
            LOG.atWarn()
                    .addKeyValue("partition", next.id())
                    .log(
                            "After the failure of its directory ({}): kept offsets {} to {}",
                            mode,
                            log.logStartOffset(),
                            log.logEndOffset());
        }
        return new LocalPartition(log, highWatermark, context);
    }

    /// Ends the protection once the replica is in the ISR. Only then does it wait for the disk.
    void onAssignment(LocalPartition partition, PartitionAssignment assignment) {
        if (assignment.isr().contains(context.identity().nodeId())
                && refilling.remove(partition.id())) {
            try {
                directory.quarantine().markRefilled(partition.id());
            } catch (LogException e) {
                context.onLogFailure().accept(e);
            }
        }
        partition.setRefilling(refilling.contains(partition.id()));
    }

    /// The log was rebuilt from everything that is intact, including the quarantined files.
    void onSalvaged(TopicIdPartition id) {
        refilling.remove(id);
    }

    /// Removes the quarantined logs that are due. A pending one goes only after its partition was
    /// deleted or reassigned, or when a refill is under way and lacks space. Waits for the disk.
    void deleteExpired(PartitionRegistry partitions, StrayPartitionTracker strays) {
        directory
                .quarantine()
                .deleteExpired(
                        context.clocks().wallMs().getAsLong(),
                        id ->
                                partitions
                                        .find(id)
                                        .map(it -> !isRefillOutOfSpace(it.status()))
                                        .orElseGet(() -> strays.mayBeOrphan(id)));
    }

    /// Without a leader there is no refill, and a salvage needs the quarantined files.
    private static boolean isRefillOutOfSpace(PartitionStatus status) {
        return status.isDiskFull() && status.leaderId() != PartitionAssignment.NO_LEADER;
    }
}
