// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.quarantine;

import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.PartitionLog;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.quarantine.QuarantineEntry;
import dev.weir.log.quarantine.QuarantineEntry.Reason;
import dev.weir.log.quarantine.ReplacedLog;
import dev.weir.log.salvage.LogRebuilder;
import dev.weir.replica.core.replication.ReplicaMessage;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/// Removes records from a replica without destroying what may be their last copy (ADR 0044).
/// Records are deleted only if [DeletionEvidence] shows that they are no longer needed. Otherwise
/// they are first saved durably in the quarantine, from which an operator can restore them. No
/// other class may truncate, reset, replace or delete a log.
///
/// After a power loss, a follower may have records that the restarted leader lacks. They were
/// probably never committed, but they could be committed records that the leader has lost. The
/// follower therefore quarantines them as *presumed uncommitted*. This is not reported as a
/// problem, because any power loss can cause it. Without a report, no operator would discard these
/// records, so they expire after 7 days.
///
/// Stateless. All methods block on the disk, are durable on return, and throw
/// [dev.weir.log.error.LogException] if the disk fails. After a `DiskFullException`, a call may be
/// repeated. The parameter `uncleanEpoch` is the partition's last unclean leader epoch, or 0, and
/// `nowMs` is the wall-clock time.
public final class RecordDisposer {

    private static final Logger LOG = LoggerFactory.getLogger(RecordDisposer.class);

    /// How long records that are presumed uncommitted stay in quarantine.
    static final long PRESUMED_UNCOMMITTED_RETENTION_MS = TimeUnit.DAYS.toMillis(7);

    private RecordDisposer() {}

    /// Truncates a follower's log where it diverges from the leader's.
    ///
    /// Records from before `reopenedEpoch` are only presumed to be uncommitted, because that
    /// leader's disk may have lost them unnoticed. They are kept until [#deleteExpired].
    ///
    /// If the records may have been committed, compaction may have removed earlier ones in their
    /// favor, which the leader still serves. A compacted log must then be copied again.
    ///
    /// @param reopenedEpoch see [dev.weir.replica.core.partition.PartitionAssignment#reopenedEpoch]
    /// @return the new log end offset; see [PartitionLog#truncateTo]
    public static long truncate(
            PartitionLog log,
            long offset,
            long highWatermark,
            int uncleanEpoch,
            int reopenedEpoch,
            long nowMs) {
        if (hasRecordsFrom(log, offset)) {
            int epoch = log.epochs().epochAt(offset).orElse(0);
            var evidence =
                    DeletionEvidence.forTruncation(offset, epoch, highWatermark, uncleanEpoch);
            if (evidence.isEmpty()) {
                log.requireRecopyIfCompacted();
            }
            if (evidence.isPresent() && epoch < reopenedEpoch) {
                var entry = log.quarantineFrom(offset, Reason.PRESUMED_UNCOMMITTED, nowMs);
                logPresumption(log.partition(), describeFrom(log, offset), entry);
            } else {
                quarantineUnless(evidence, log, offset, nowMs);
            }
        }
        return log.truncateTo(offset);
    }

    /// Deletes the entries that have been presumed uncommitted for 7 days. No other entry expires.
    /// Call it only while the wall clock is trusted.
    public static void deleteExpired(LogDirectory directory, long nowMs) {
        for (var entry : directory.quarantine().list()) {
            if (entry.reason() == Reason.PRESUMED_UNCOMMITTED
                    && nowMs - entry.timeMs().orElse(nowMs) >= PRESUMED_UNCOMMITTED_RETENTION_MS) {
                delete(directory, entry, new DeletionEvidence.LogsCompared());
            }
        }
    }

    /// Empties a follower's log and restarts it at the leader's log start offset; see
    /// [PartitionLog#resetTo]. Matching leader epochs are no evidence that the leader has the
    /// records, because a salvage keeps the epochs of the offsets that it loses.
    ///
    /// The records that a recopy replaces are kept until [#onCopyEnded]. Any other reset removes
    /// only records that are below the leader's log start offset or were never committed.
    ///
    /// @param isElectable whether the replica is in the ISR or ELR
    public static void reset(
            PartitionLog log,
            ReplicaMessage.Reset reset,
            LeaderEpochHistory history,
            ProducerStates states,
            int uncleanEpoch,
            boolean isElectable,
            long nowMs) {
        if (hasRecordsFrom(log, log.logStartOffset())) {
            var origin =
                    new ReplacedLog.Origin(log.logEndOffset(), log.reconciledEpoch(), isElectable);
            var evidence = DeletionEvidence.forReplacedLog(origin.reconciledEpoch(), uncleanEpoch);
            long from = Math.max(log.logStartOffset(), reset.logStart());
            if (evidence.isPresent()
                    && reset.isRecopy()
                    && hasRecordsFrom(log, from)
                    && !isCoveredByReplacedLog(log, uncleanEpoch)) {
                logReplacement(log.partition(), log.keepAsReplaced(from, origin, nowMs));
            } else {
                quarantineUnless(evidence, log, log.logStartOffset(), nowMs);
            }
        }
        log.resetTo(reset.logStart(), history, states, reset.purgeOffset());
    }

    /// Empties the log of an elected replica, and restarts it at the end of the remote log. The
    /// records are quarantined, because the remote log may have others at their offsets.
    public static void resetToRemoteEnd(PartitionLog log, RemoteLogState remote, long nowMs) {
        if (hasRecordsFrom(log, log.logStartOffset())) {
            quarantineUnless(Optional.empty(), log, log.logStartOffset(), nowMs);
        }
        long endOffset = remote.endOffset();
        log.resetTo(
                endOffset,
                LeaderEpochHistory.empty()
                        .assign(Math.max(0, remote.lastLeaderEpoch()), endOffset - 1),
                new ProducerStates(ProducerStates.DEFAULT_MAX_PRODUCERS, endOffset));
    }

    /// Returns whether the log is an unfinished copy of offsets that are still kept. Copies that
    /// start again therefore do not accumulate.
    private static boolean isCoveredByReplacedLog(PartitionLog log, int uncleanEpoch) {
        return log.directory().quarantine().replaced(log.partition()).stream()
                .map(ReplacedLog::origin)
                .anyMatch(
                        old ->
                                old.endOffset() >= log.logEndOffset()
                                        && old.reconciledEpoch() >= uncleanEpoch);
    }

    /// Decides on a replaced log once its replica has copied the same offsets again, or an unclean
    /// epoch has begun. In the second case, it stays in quarantine.
    public static void onCopyEnded(LogDirectory directory, ReplacedLog log, int uncleanEpoch) {
        var evidence =
                DeletionEvidence.forReplacedLog(log.origin().reconciledEpoch(), uncleanEpoch);
        if (evidence.isPresent()) {
            delete(directory, log.entry(), evidence.get());
        } else {
            directory.quarantine().retain(log);
            logQuarantine(log.entry().partition(), "the replaced log", log.entry().directory());
        }
    }

    /// An incomplete truncation is a retry, whose first attempt has already decided.
    private static boolean hasRecordsFrom(PartitionLog log, long offset) {
        return !log.isTruncationIncomplete() && offset < log.logEndOffset();
    }

    private static void quarantineUnless(
            Optional<DeletionEvidence> evidence, PartitionLog log, long offset, long nowMs) {
        var records = describeFrom(log, offset);
        if (evidence.isPresent()) {
            logDeletion(log.partition(), records, evidence.get());
        } else {
            logQuarantine(
                    log.partition(), records, log.quarantineFrom(offset, Reason.TRUNCATED, nowMs));
        }
    }

    private static String describeFrom(PartitionLog log, long offset) {
        return "offsets %d to %d".formatted(offset, log.logEndOffset() - 1);
    }

    /// Removes a replica that the metadata no longer assigns to the directory. That metadata must
    /// descend from the one that assigned it. The log's writer must not be running.
    ///
    /// @param uncleanEpoch empty if the topic was deleted, which also deletes what this history has
    ///   quarantined for the partition
    public static void removeReplica(
            LogDirectory directory, TopicIdPartition id, OptionalInt uncleanEpoch, long nowMs) {
        if (uncleanEpoch.isEmpty()) {
            var evidence = new DeletionEvidence.TopicDeleted();
            for (var entry : directory.quarantine().entriesOf(id)) {
                if (entry.reason() != Reason.ORPHANED
                        && entry.reason() != Reason.DISCARDED_HISTORY) {
                    delete(directory, entry, evidence);
                }
            }
            delete(directory, id, evidence);
            return;
        }
        var evidence =
                DeletionEvidence.forReplacedLog(
                        directory.reconciledEpoch(id), uncleanEpoch.getAsInt());
        deleteOrQuarantine(directory, id, evidence, Reason.REMOVED, nowMs);
    }

    /// Like [#removeReplica], for a replica whose records the other replicas may lack.
    public static void quarantineReplica(LogDirectory directory, TopicIdPartition id, long nowMs) {
        deleteOrQuarantine(directory, id, Optional.empty(), Reason.REMOVED, nowMs);
    }

    /// Moves the closed log of an earlier replica out of the way of one that a reassignment adds.
    /// It is kept at least until [#onCopyEnded].
    public static void replaceLeftovers(
            LogDirectory directory, TopicIdPartition id, int uncleanEpoch, long nowMs) {
        if (directory.hasSegments(id) && directory.reconciledEpoch(id) >= uncleanEpoch) {
            logReplacement(id, directory.keepAsReplaced(id, nowMs));
        } else {
            quarantineReplica(directory, id, nowMs);
        }
    }

    /// Moves a replica that the metadata has no record of out of the way of a new one.
    public static void removeOrphan(LogDirectory directory, TopicIdPartition id, long nowMs) {
        deleteOrQuarantine(directory, id, Optional.empty(), Reason.ORPHANED, nowMs);
    }

    /// The logs that the replica has not finished copying again stay in quarantine, because
    /// corruption on the leader may be what stopped it.
    private static void deleteOrQuarantine(
            LogDirectory directory,
            TopicIdPartition id,
            Optional<DeletionEvidence> evidence,
            Reason reason,
            long nowMs) {
        deleteEmptyDamaged(directory, id);
        directory.quarantine().retainAll(id);
        if (evidence.isPresent()) {
            delete(directory, id, evidence.get());
        } else if (!directory.hasSegments(id)) {
            delete(directory, id, new DeletionEvidence.NoRecords());
        } else {
            logQuarantine(id, "the replica", directory.quarantineReplica(id, reason, nowMs));
        }
    }

    /// Decides on the corrupt logs of a partition once an in-sync replica has replaced them. A log
    /// with records that the new one lacks is treated like a [truncated][#truncate] tail.
    public static void onRefilled(
            PartitionLog refilled, int uncleanEpoch, int reopenedEpoch, long nowMs) {
        var directory = refilled.directory();
        var id = refilled.partition();
        for (var log : directory.quarantine().pending(id)) {
            var entry = log.entry();
            int epoch = directory.reconciledEpoch(entry);
            var evidence = DeletionEvidence.forReplacedLog(epoch, uncleanEpoch);
            if (evidence.isPresent()
                    && epoch < reopenedEpoch
                    && ifEmpty(directory, entry).isEmpty()
                    && !contains(refilled, epoch, directory.reader(entry).endOffset())) {
                directory
                        .quarantine()
                        .reclassify(entry, Reason.PRESUMED_UNCOMMITTED, nowMs)
                        .ifPresent(kept -> logPresumption(id, "the corrupt log", kept));
            } else {
                evidence.or(() -> ifEmpty(directory, entry))
                        .ifPresent(it -> delete(directory, entry, it));
            }
        }
        directory.quarantine().markRefilled(id);
    }

    /// Returns whether a log has a leader epoch up to `endOffset`, exclusive.
    private static boolean contains(PartitionLog log, int epoch, long endOffset) {
        return log.epochs()
                .endOffsetFor(epoch, log.logEndOffset())
                .filter(end -> end.leaderEpoch() == epoch && end.endOffset() >= endOffset)
                .isPresent();
    }

    /// Replaces a closed log with a salvaged one. A salvage may drop intact batches, so the
    /// segments that it does not reuse stay in quarantine.
    public static void installSalvaged(
            LogDirectory directory, TopicIdPartition id, LogRebuilder staged, long nowMs) {
        directory.install(id, staged, nowMs);
        deleteEmptyDamaged(directory, id);
    }

    private static void deleteEmptyDamaged(LogDirectory directory, TopicIdPartition id) {
        for (var entry : directory.quarantine().entriesOf(id)) {
            if (entry.reason() == Reason.DAMAGED) {
                ifEmpty(directory, entry).ifPresent(it -> delete(directory, entry, it));
            }
        }
    }

    private static Optional<DeletionEvidence> ifEmpty(
            LogDirectory directory, QuarantineEntry entry) {
        return directory.reader(entry).sizeBytes() == 0
                ? Optional.of(new DeletionEvidence.NoRecords())
                : Optional.empty();
    }

    /// Deletes an entry of the quarantine at an operator's request.
    public static void discard(LogDirectory directory, QuarantineEntry entry) {
        delete(directory, entry, new DeletionEvidence.DiscardedByOperator());
    }

    /// Deletes an orphaned partition at an operator's request.
    public static void discardOrphan(LogDirectory directory, TopicIdPartition id) {
        directory.quarantine().retainAll(id);
        delete(directory, id, new DeletionEvidence.DiscardedByOperator());
    }

    private static void delete(
            LogDirectory directory, TopicIdPartition id, DeletionEvidence evidence) {
        directory.delete(id);
        logDeletion(id, "the replica", evidence);
    }

    private static void delete(
            LogDirectory directory, QuarantineEntry entry, DeletionEvidence evidence) {
        directory.deleteQuarantined(entry);
        logDeletion(entry.partition(), entry.directory().toString(), evidence);
    }

    private static void logDeletion(
            TopicIdPartition id, String records, DeletionEvidence evidence) {
        LOG.atInfo()
                .addKeyValue("partition", id)
                .addKeyValue("evidence", evidence)
                .log("Deleting {}", records);
    }

    private static void logPresumption(TopicIdPartition id, String records, Path entry) {
        LOG.atInfo()
                .addKeyValue("partition", id)
                .log(
                        "Keeping {} in {} for 7 days; the records that the leader lacks are"
                                + " presumed uncommitted",
                        records,
                        entry);
    }

    private static void logReplacement(TopicIdPartition id, Path entry) {
        LOG.atInfo()
                .addKeyValue("partition", id)
                .log("Keeping the old log in {} until its offsets have been copied again", entry);
    }

    private static void logQuarantine(TopicIdPartition id, String records, Path entry) {
        LOG.atWarn()
                .addKeyValue("partition", id)
                .log(
                        "Quarantined {} in {}, which may be the last copy of committed records; see"
                                + " 'weir quarantine list'",
                        records,
                        entry);
    }
}
