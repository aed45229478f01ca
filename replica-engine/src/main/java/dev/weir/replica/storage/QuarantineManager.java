// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.PartitionLog;
import dev.weir.log.error.LogException;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.quarantine.QuarantinePolicy;
import dev.weir.replica.quarantine.RecordDisposer;
import dev.weir.replica.quarantine.SoleReplicaLossPolicy;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Moves corrupt logs aside (quarantines them) and replaces them with empty logs that are refilled
/// by replication from the leader. The quarantined files are kept at least until the refill is
/// complete, because the leader may turn out to have lost the same records. If they missed an
/// unclean election or were replaced by a salvage, they stay until an operator discards them.
///
/// Thread-safe.
final class QuarantineManager {

    private static final Logger LOG = LoggerFactory.getLogger(QuarantineManager.class);

    private final LogDirectory directory;
    private final PartitionContext context;
    private final Set<TopicIdPartition> refilling = ConcurrentHashMap.newKeySet();

    /// The errors with which the next open of a log fails; see [#rejectNextOpen].
    private final Map<TopicIdPartition, LogException> rejected = new ConcurrentHashMap<>();

    /// The logs that failed to open only because another replica could still replace them.
    private final Set<TopicIdPartition> withUnverifiedProducers = ConcurrentHashMap.newKeySet();

    QuarantineManager(LogDirectory directory, PartitionContext context) {
        this.directory = directory;
        this.context = context;
        directory.quarantine().pending().forEach(log -> refilling.add(log.entry().partition()));
    }

    /// Opens a partition. A corrupt log is quarantined if [QuarantinePolicy#mayQuarantine] allows
    /// it.
    ///
    /// @param isUnverified whether the log needs the recovery of an unverified directory; a log
    ///   with its own marker gets it in any case
    LocalPartition open(
            ReplicaAssignmentChange.Assigned next, boolean isUnverified, long highWatermark) {
        LocalPartition partition;
        try {
            partition = openLocal(next, isUnverified, highWatermark);
        } catch (LogException e) {
            if (!QuarantinePolicy.isCorruption(e)
                    || !QuarantinePolicy.mayQuarantine(
                            next.assignment(), context.identity().nodeId())) {
                throw e;
            }
            var quarantined = directory.quarantineLog(next.id(), context.clocks().wallMs());
            refilling.add(next.id());
            LOG.atWarn()
                    .addKeyValue("partition", next.id())
                    .log(
                            "The log is corrupt and will be replicated again from the leader: {};"
                                    + " its files were moved to {}",
                            e.getMessage(),
                            quarantined);
            partition = openLocal(next, isUnverified, highWatermark);
        }
        int nodeId = context.identity().nodeId();
        int leaderId = next.assignment().leaderId();
        if ((leaderId == nodeId || leaderId == PartitionAssignment.NO_LEADER)
                && next.assignment().isr().contains(nodeId)
                && refilling.remove(next.id())) {
            // An interrupted salvage may have written this log, which is no evidence of a refill.
            runGuarded(() -> directory.quarantine().markRefilled(next.id()));
        }
        onAssignment(partition, next.assignment());
        return partition;
    }

    private LocalPartition openLocal(
            ReplicaAssignmentChange.Assigned next, boolean isUnverified, long highWatermark) {
        withUnverifiedProducers.remove(next.id());
        var rejection = rejected.remove(next.id());
        if (rejection != null) {
            throw rejection;
        }
        boolean isMarked = directory.isUnverified(next.id());
        var mode = next.recoveryMode(context.identity().nodeId(), isUnverified || isMarked);
        var nowMs = context.clocks().wallMs();
        var log = PartitionLog.open(directory, next.id(), next.logConfig(), mode, nowMs);
        for (var finding : log.recoveryReport().findings()) {
            LOG.atInfo()
                    .addKeyValue("partition", next.id())
                    .log("Recovery of {}: {} {}", finding.file(), finding.rule(), finding.detail());
        }
        if (mode == RecoveryMode.KEEP_VALID_PREFIX) {
            LOG.atWarn()
                    .addKeyValue("partition", next.id())
                    .log(
                            "Recovered the log in mode {} after an I/O error or the loss of the"
                                    + " journal; kept offsets [{}, {})",
                            mode,
                            log.logStartOffset(),
                            log.logEndOffset());
        }
        if (SoleReplicaLossPolicy.mustReachHighWatermark(
                next.assignment(), context.identity().nodeId(), next.config().durability(), mode)) {
            boolean hasLostJournal = isUnverified && directory.hasLostJournal();
            log.requireEndOffset(
                    SoleReplicaLossPolicy.requiredEndOffset(
                            log.logEndOffset(), highWatermark, hasLostJournal));
        }
        try {
            requireVerifiedIfReplaceable(log, next);
            log.inferLostCompactionState(highWatermark);
            if (isMarked) {
                directory.markVerified(next.id());
            }
            return new LocalPartition(log, highWatermark, context);
        } catch (LogException e) {
            // Otherwise no retry could open the log.
            log.close();
            throw e;
        }
    }

    private void requireVerifiedIfReplaceable(
            PartitionLog log, ReplicaAssignmentChange.Assigned next) {
        if (QuarantinePolicy.isIrreplaceable(next.assignment(), context.identity().nodeId())) {
            return;
        }
        try {
            log.requireVerifiedProducerState();
        } catch (LogException.CorruptLogException e) {
            withUnverifiedProducers.add(next.id());
            throw e;
        }
    }

    /// Returns whether [#open] can now succeed for a log that it has found to be corrupt.
    boolean mayOpenAgain(ReplicaAssignmentChange.Assigned next) {
        int nodeId = context.identity().nodeId();
        return QuarantinePolicy.mayQuarantine(next.assignment(), nodeId)
                || (withUnverifiedProducers.contains(next.id())
                        && QuarantinePolicy.isIrreplaceable(next.assignment(), nodeId));
    }

    /// Passes the quarantined files to [RecordDisposer#onRefilled] once the replica is in the ISR.
    /// Blocks on the disk only in that case.
    void onAssignment(LocalPartition partition, PartitionAssignment assignment) {
        if (assignment.isr().contains(context.identity().nodeId())
                && refilling.remove(partition.id())) {
            runGuarded(
                    () ->
                            RecordDisposer.onRefilled(
                                    partition.log(),
                                    assignment.uncleanEpoch(),
                                    assignment.reopenedEpoch(),
                                    context.clocks().wallMs()));
        }
        partition.setRefilling(refilling.contains(partition.id()));
    }

    /// Makes the next [#open] treat the log as corrupt, even if recovery would accept it.
    void rejectNextOpen(TopicIdPartition id, LogException corruption) {
        rejected.put(id, corruption);
    }

    /// Reverts [#rejectNextOpen].
    void allowOpen(TopicIdPartition id) {
        rejected.remove(id);
    }

    /// Records that the log was rebuilt from all intact data, including the quarantined files.
    void onSalvaged(TopicIdPartition id) {
        refilling.remove(id);
    }

    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (LogException e) {
            context.onLogFailure().accept(e);
        }
    }
}
