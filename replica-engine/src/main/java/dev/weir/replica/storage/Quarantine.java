// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogException;
import dev.weir.log.PartitionLog;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.core.Assignment;
import dev.weir.replica.recovery.DamagedCopy;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionServices;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Replaces corrupt logs with empty ones that the leader refills, and protects the quarantined
/// files until that is done: the leader may turn out to have lost the same records.
///
/// Thread-safe.
final class Quarantine {

    private static final Logger LOG = LoggerFactory.getLogger(Quarantine.class);

    private final LogDirectory directory;
    private final PartitionServices services;
    private final Set<TopicIdPartition> refilling = ConcurrentHashMap.newKeySet();

    Quarantine(LogDirectory directory, PartitionServices services) {
        this.directory = directory;
        this.services = services;
        directory.quarantine().pending().forEach(log -> refilling.add(log.partition()));
    }

    /// Opens a partition. A corrupt log is quarantined if another replica leads without it.
    LocalPartition open(ReplicaChange.Assigned next, RecoveryMode mode, long highWatermark) {
        LocalPartition partition;
        try {
            partition = openLocal(next, mode, highWatermark);
        } catch (LogException e) {
            if (!DamagedCopy.isDamage(e)
                    || !DamagedCopy.isHeldByOthers(
                            next.assignment(), services.identity().nodeId())) {
                throw e;
            }
            var aside = directory.setAside(next.id(), services.clocks().wallMs().getAsLong());
            refilling.add(next.id());
            LOG.atWarn()
                    .addKeyValue("partition", next.id())
                    .log(
                            "The log is corrupt and is refilled from the leader: {}; its files are"
                                    + " now in {}",
                            e.getMessage(),
                            aside);
            partition = openLocal(next, mode, highWatermark);
        }
        follow(partition, next.assignment());
        return partition;
    }

    private LocalPartition openLocal(
            ReplicaChange.Assigned next, RecoveryMode mode, long highWatermark) {
        var nowMs = services.clocks().wallMs().getAsLong();
        var log = PartitionLog.open(directory, next.id(), next.logConfig(), mode, nowMs);
        for (var finding : log.recovery().findings()) {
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
        return new LocalPartition(log, highWatermark, services);
    }

    /// Ends the protection once the replica is in the ISR. Only then does it wait for the disk.
    void follow(LocalPartition partition, Assignment assignment) {
        if (assignment.isr().contains(services.identity().nodeId())
                && refilling.remove(partition.id())) {
            try {
                directory.quarantine().refilled(partition.id());
            } catch (LogException e) {
                services.onLogFailure().accept(e);
            }
        }
        partition.setRefilling(refilling.contains(partition.id()));
    }

    /// The log was rebuilt from everything that is intact, including the quarantined files.
    void salvaged(TopicIdPartition id) {
        refilling.remove(id);
    }

    /// Removes the quarantined logs that are due. A pending one goes only after its partition was
    /// deleted or reassigned, or when a refill is under way and lacks space. Waits for the disk.
    void removeDue(PartitionRegistry partitions, Strays strays) {
        directory
                .quarantine()
                .removeDue(
                        services.clocks().wallMs().getAsLong(),
                        id ->
                                partitions
                                        .find(id)
                                        .map(it -> !isRefillOutOfSpace(it.status()))
                                        .orElseGet(() -> strays.mayBeOrphan(id)));
    }

    /// Without a leader there is no refill, and a salvage needs the quarantined files.
    private static boolean isRefillOutOfSpace(PartitionStatus status) {
        return status.isFull() && status.leaderId() != Assignment.NO_LEADER;
    }
}
