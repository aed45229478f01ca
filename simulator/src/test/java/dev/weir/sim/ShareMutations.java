// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inGroup;
import static dev.weir.sim.Mutation.inShare;

import java.util.List;

/// Bugs that are injected into share groups to check that the simulator detects them. Each
/// invariant has at least one.
final class ShareMutations {

    static final List<Mutation> QUICK =
            List.of(
                    inShare(
                            "does not store that a record is finished",
                            "FINISHED ORDER DEAD STUCK",
                            "UnfinishedRecords",
                            "byOffset.remove(record.offset); onChanged.accept(record.offset);",
                            "byOffset.remove(record.offset);"),
                    inShare(
                            "makes an accepted record available again",
                            "FINISHED DEAD",
                            "PartitionDeliveries",
                            "range.forEach(records::finish); accepted +=",
                            "range.forEach(accepted == 0 ? records::makeWaiting : records::finish);"
                                    + " accepted +="),
                    inShare(
                            "ends locks after half their duration",
                            "HOLDER",
                            "RecordLock",
                            "= context.config.lockDurationMs;",
                            "= context.config.lockDurationMs / 2;"),
                    inShare(
                            "forgets locks in a failover",
                            "ACK HOLDER",
                            "PartitionDeliveries",
                            "records.makeAcquired(record, locks.computeIfAbsent(status, newLock));",
                            "{}"),
                    inShare(
                                    "accepts the acknowledgement of another session",
                                    "ACK",
                                    "PartitionDeliveries",
                                    "|| !acknowledgement.matches(lock.status, holder.id)",
                                    "")
                            .withLikelySeed(16),
                    inShare(
                                    "confirms a renewal without a commit",
                                    "ACK",
                                    "PollProcessor",
                                    "context.host.confirmLeadership();",
                                    "")
                            .withLikelySeed(164),
                    inShare(
                            "does not block a key during a retry delay",
                            "ORDER",
                            "UnfinishedRecords",
                            "previous.keyHash == record.keyHash",
                            "previous.keyHash == record.keyHash && previous.state !="
                                    + " RecordState.DELAYED"),
                    inShare(
                                    "finishes records whose dead letters were not written",
                                    "LOST ORDER",
                                    "SharePartition",
                                    "outcome.copied().forEach(",
                                    "outcome.task().letters().stream().map(ShareTask.DeadLetter::offset).forEach(")
                            .withLikelySeed(5),
                    inShare(
                                    "writes the header before the pages",
                                    "LOST ORDER",
                                    "SharePartition",
                                    "pages.write(records); writeHeader();",
                                    "writeHeader(); pages.write(records);")
                            .withLikelySeed(8),
                    inShare(
                                    "skips the records that do not fit a limit",
                                    "LOST ORDER",
                                    "SharePartition",
                                    "return run.firstOffset() + i;",
                                    "return summary.nextOffset();")
                            .withLikelySeed(2),
                    inShare(
                                    "counts a lost response as a delivery",
                                    "COUNT DEAD",
                                    "PollProcessor",
                                    "holder.undoLocksAfter(poll.receivedSequence());",
                                    "")
                            .withLikelySeed(4),
                    inShare(
                                    "forgets retry delays in a failover",
                                    "DELAY",
                                    "PartitionDeliveries",
                                    "case Status.Delayed status -> delay(record, status);",
                                    "case Status.Delayed status -> {}")
                            .withLikelySeed(6),
                    inShare(
                            "gives a record up one delivery too early",
                            "DEAD LOST ORDER",
                            "PartitionDeliveries",
                            "record.deliveryCount >= limit",
                            "record.deliveryCount >= limit - 1"),
                    inShare(
                            "discards a failing record although the group has no delivery limit",
                            "LOST ORDER",
                            "ShareGroupConfig",
                            "hasDeadLetterTopic ? DEFAULT_LIMIT : NO_LIMIT",
                            "DEFAULT_LIMIT"),
                    inShare(
                            "retries a failing record without the longest delay",
                            "DELAY",
                            "ShareGroupConfig",
                            "if (isFailingAfter(deliveryCount, 0))",
                            "if (false)"),
                    inShare(
                            "delivers a failing record together with others",
                            "ALONE",
                            "ShareGroupConfig",
                            "Math.max(1, ordinaryAttempts() - 2)",
                            "Math.max(1, deliveryLimit - 2)"),
                    inShare(
                            "uses an attempt when a worker stops in order",
                            "ATTEMPT DEAD LOST ORDER",
                            "LockHolder",
                            "case STOPPED -> locks().forEach(RecordLock::returnRecords);",
                            "case STOPPED -> locks().forEach(RecordLock::endUnacknowledged);"),
                    inShare(
                            "uses an attempt when a lock expires after its node has failed",
                            "ATTEMPT DEAD LOST ORDER",
                            "RecordLock",
                            "holder.isInterrupted() ||"
                                    + " !context.isUnfenced(holder.id.incarnation())",
                            "false"),
                    inShare(
                            "uses no attempt when a worker crashes",
                            "COUNT",
                            "LockHolder",
                            "case FAILED -> locks().forEach(RecordLock::endUnacknowledged);",
                            "case FAILED -> locks().forEach(RecordLock::returnRecords);"),
                    inShare(
                            "ends a gRPC worker's locks when its node fails",
                            "HOLDER ACK",
                            "LockHolder",
                            "if (id.isKafka())",
                            "if (true)"),
                    inShare(
                            "leaves a resumed lock with the session that has ended",
                            "HOLDER ACK",
                            "PartitionDeliveries",
                            "this, holder, old.status",
                            "this, old.holder, old.status"),
                    inShare(
                            "keeps truncated records",
                            "OFFSET",
                            "SharePartition",
                            "deliveries.removeFrom(nextOffset);",
                            ""),
                    inShare(
                                    "compares only the last leader epoch",
                                    "LOST ORDER OFFSET COUNT",
                                    "LogVersion",
                                    "end.leaderEpoch() == own.leaderEpoch()",
                                    "true")
                            .withLikelySeed(7),
                    inShare(
                                    "ignores where a common epoch ended in the log that was read",
                                    "LOST ORDER OFFSET COUNT",
                                    "LogVersion",
                                    "Math.min(ownEndOffset, end.endOffset())",
                                    "end.endOffset()")
                            .withLikelySeed(7),
                    inShare(
                            "forgets the leader epochs in a failover",
                            "LOST ORDER OFFSET",
                            "PositionValidation",
                            "log = header.log();",
                            "log = LogVersion.inEpoch(validatedEpoch);"),
                    inShare(
                                    "serves Kafka's consumers during an unacknowledged loss",
                                    "REPLACED",
                                    "LossHold",
                                    "partition.hasUnacknowledgedLoss()",
                                    "false")
                            .withLikelySeed(28),
                    inShare(
                            "makes gRPC members wait for the acknowledgement of a loss",
                            "STUCK",
                            "PartitionDeliveries",
                            "return holder.id.isKafka()",
                            "return true"),
                    inShare(
                            "keeps Kafka's consumers waiting after the acknowledgement",
                            "STUCK",
                            "LossHold",
                            "partition.hasUnacknowledgedLoss()",
                            "partition.uncleanEpoch() > 0"),
                    inShare(
                                    "rewinds after an unrecorded loss without reporting it",
                                    "REPLACED",
                                    "SharePartition",
                                    "validation.provesUnrecordedLoss(version, nextOffset)",
                                    "false")
                            .withLikelySeed(99),
                    inShare(
                            "waits for a loss to be recorded that it does not report",
                            "STUCK",
                            "UnrecordedLoss",
                            "context.host.run(new ShareTask.ReportLoss(context.group, id));",
                            ""),
                    inShare(
                            "skips the records that it has read ahead and dropped",
                            "LOST ORDER",
                            "SharePartition",
                            "nextOffset = dropped.getFirst().offset;",
                            ""),
                    inShare(
                            "does not wake waiting sessions",
                            "STUCK",
                            "ShareGroup",
                            "waiters.wakeFor(partition);",
                            ""),
                    inGroup(
                            "keeps the memory of records after a failover",
                            "MEMORY",
                            "ShareGroupTable",
                            "recordCharges.resize(0, null);",
                            ""));

    private ShareMutations() {}
}
