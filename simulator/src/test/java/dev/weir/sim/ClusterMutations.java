// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inController;
import static dev.weir.sim.Mutation.inReplica;

import java.util.List;

/// Bugs that are injected into the real sources to check that the cluster simulator detects them.
/// There is at least one for each invariant.
final class ClusterMutations {

    private static final String WRITE_BEHIND_POLICY =
            "replica-engine/src/main/java/dev/weir/replica/shell/WriteBehindPolicy.java";

    /// The mutations that are detected within a few seeds. They run in every build.
    static final List<Mutation> QUICK =
            List.of(
                    new Mutation(
                                    "appends are buffered with durability=replicated",
                                    "I",
                                    WRITE_BEHIND_POLICY,
                                    "durability == Durability.FSYNC",
                                    "true")
                            .withJournal()
                            .withLikelySeed(9),
                    new Mutation(
                                    "a follower acknowledges buffered appends",
                                    "I",
                                    WRITE_BEHIND_POLICY,
                                    "ack.withoutUnflushedRecords()",
                                    "ack")
                            .withJournal()
                            .withLikelySeed(2),
                    inController(
                                    "a replica with a torn tail leads without a comparison",
                                    "A1 B1 H",
                                    "LogComparison",
                                    "torn.size() < 2",
                                    "torn.size() < 1")
                            .withLikelySeed(106),
                    inController(
                                    "the shorter of two logs is elected",
                                    "A1 B1 H Q",
                                    "LogComparison",
                                    "Collections.max(ends, BY_LENGTH)",
                                    "Collections.min(ends, BY_LENGTH)")
                            .withLikelySeed(6),
                    inReplica(
                            "commits unflushed records with durability fsync",
                            "A1 Q I",
                            "replication/ReplicaOffsets",
                            "return durability == Durability.FSYNC ? durableOffset :"
                                    + " appendedOffset;",
                            "return appendedOffset;"),
                    inReplica(
                            "acknowledges records that are appended but not committed",
                            "A1",
                            "ProduceProcessor",
                            "context.highWatermark().offset(), pending -> complete",
                            "context.ends().appended(), pending -> complete"),
                    inReplica(
                            "acknowledges a duplicate with the wrong offset",
                            "A2",
                            "ProduceValidator",
                            "new Decision.Duplicate(baseOffset, maxTimestampMs);",
                            "new Decision.Duplicate(Math.max(0, baseOffset - 1), maxTimestampMs);"),
                    inReplica(
                            "applies a response's partition epoch but not its ISR",
                            "S",
                            "CommittedPartitionState",
                            "isr = accepted.isr();",
                            "isr = isr.isEmpty() ? accepted.isr() : isr;"),
                    inController(
                            "elects any live replica",
                            "A1 Q",
                            "PartitionLeaderElector",
                            "live(id, partition, partition.elr(), context)",
                            "live(id, partition, partition.replicas(), context)"),
                    inReplica(
                            "commits records while the ISR is below its minimum size",
                            "A1 A2 Q",
                            "LeaderState",
                            "if (isTooSmall || !committed.elr().isEmpty()) {",
                            "if (committed.isr().isEmpty()) {"),
                    inReplica(
                                    "treats a diverged log as matching the leader's",
                                    "A2 B1 B2 Q",
                                    "LogDivergenceResult",
                                    "return end.leaderEpoch() == lastEpoch && fetchOffset <="
                                            + " end.endOffset()",
                                    "return fetchOffset <= logEnd")
                            .withLikelySeed(5),
                    inReplica(
                            "a new follower truncates its log to its high watermark",
                            "B1 Q",
                            "FollowerState",
                            "        this.wasInIsr = isInIsr();\n        open(laneByIsr());",
                            "        this.wasInIsr = isInIsr();\n"
                                + "        truncating = true;\n"
                                + "        context.emit(new"
                                + " ReplicaEffect.TruncateTo(context.highWatermark().offset()));"),
                    inReplica(
                            "appends a push regardless of its base offset",
                            "W A2 B1 B2 BROKEN C D H I Q",
                            "FollowerState",
                            "if (push.baseOffset() != context.ends().appended()) {",
                            "if (push.baseOffset() < 0) {"),
                    inReplica(
                            "a follower's high watermark can decrease",
                            "C",
                            "HighWatermark",
                            "offset = Math.max(offset, leaderHighWatermark);",
                            "offset = leaderHighWatermark;"),
                    inReplica(
                                    "a follower serves uncommitted records",
                                    "D",
                                    "status/ReplicaStateSnapshot",
                                    "? new FetchDecision.Read(endOffset) : new"
                                            + " FetchDecision.Wait();",
                                    "? new FetchDecision.Read(logEndOffset) : new"
                                            + " FetchDecision.Wait();")
                            .withLikelySeed(4),
                    inReplica(
                            "a leader serves a client that has seen a newer epoch",
                            "C D E",
                            "status/ReplicaStateSnapshot",
                            "|| isLastResort) && isEpochCurrent(knownEpoch);",
                            "|| isLastResort);"),
                    inReplica(
                            "serves uncommitted records",
                            "D",
                            "status/ReplicaStateSnapshot",
                            "if (offset < endOffset) {\n"
                                    + "            return new FetchDecision.Read(endOffset);",
                            "if (offset < logEndOffset) {\n"
                                    + "            return new FetchDecision.Read(logEndOffset);"),
                    inController(
                                    "does not detect an unresponsive broker",
                                    "H",
                                    "BrokerHeartbeatManager",
                                    "markUnresponsive(entry.getKey(), stream.deadlineMs, brokers);",
                                    "lastProbeId++;")
                            .withLikelySeed(27),
                    inController(
                            "a leader change does not increment the leader epoch",
                            "E BROKEN",
                            "PartitionTransitions",
                            ".leaderEpoch(before.leaderEpoch() + 1)",
                            ""),
                    inReplica(
                            "stores a duplicate",
                            "F1",
                            "ProduceValidator",
                            "new Decision.Duplicate(baseOffset, maxTimestampMs);",
                            "new Decision.Append();"),
                    inReplica(
                            "accepts a batch after a sequence gap",
                            "F2",
                            "ProduceValidator",
                            "case SequenceCheck.OutOfOrder(int expected) ->",
                            "case SequenceCheck.OutOfOrder(int expected) when expected >= 0 ->"
                                    + " new Decision.Append();\n"
                                    + "            case SequenceCheck.OutOfOrder(int expected) ->"),
                    inReplica(
                            "never sends the high watermark to an idle follower",
                            "H",
                            "FollowerSessionManager",
                            "if (needsPush(follower) && idleMs",
                            "if (isBehind(follower) && idleMs"),
                    new Mutation(
                            "a flush completes without syncing its segments",
                            "I Q BROKEN",
                            "log-engine/src/main/java/dev/weir/log/LogFlush.java",
                            "scope.parts().forEach(SegmentFlush::run);",
                            "scope.parts().size();"),
                    inReplica(
                                    "retention removes uncommitted records",
                                    "G BROKEN",
                                    "ReplicaStateMachine",
                                    "? Math.min(context.highWatermark().offset(),"
                                            + " leader.minDurableOffset())",
                                    "? ends.appended() + 0 * leader.minDurableOffset()")
                            .withLikelySeed(2),
                    inReplica(
                            "serves deleted records that are still in the log",
                            "J",
                            "status/ReplicaStateSnapshot",
                            "return Math.max(logStartOffset, deletedEndOffset);",
                            "return logStartOffset;"),
                    new Mutation(
                            "a leader change loses the deletion boundary",
                            "J R",
                            "metadata-quorum/src/main/java/dev/weir/metadata/record/PartitionState.java",
                            "return toBuilder().apply(change).build();",
                            "return"
                                + " toBuilder().apply(change).deleted(DeletionBoundary.NONE).build();"),
                    new Mutation(
                                    "reads sealed segments without verifying checksums",
                                    "M B2 D",
                                    "log-engine/src/main/java/dev/weir/log/segment/SegmentReader.java",
                                    "if (!range.isIntact(buffer)) {",
                                    "if (range.sizeBytes() < 0) {")
                            .withLikelySeed(14),
                    new Mutation(
                                    "repairs a corrupt range with its own corrupt bytes",
                                    "M",
                                    "log-engine/src/main/java/dev/weir/log/repair/LogScrubber.java",
                                    "copy(part, reader).filter(",
                                    "copy(part, reader).map(it -> buffer.duplicate()).filter(")
                            .withLikelySeed(37),
                    new Mutation(
                                    "recovery truncates a log at a corrupt batch",
                                    "I Q",
                                    "log-engine/src/main/java/dev/weir/log/recovery/LogRecovery.java",
                                    "if (rule.action() == Action.FAIL) {",
                                    "if (rule.action() == Action.FAIL) {\n"
                                            + "return scan.isEmpty() ? Action.DROP\n"
                                            + ": Action.TRUNCATE; }\n"
                                            + "if (request.mode() == null) {")
                            .withLikelySeed(299),
                    new Mutation(
                                    "a quarantined log is not replicated again",
                                    "H M",
                                    "replica-engine/src/main/java/dev/weir/replica/quarantine/QuarantinePolicy.java",
                                    "return assignment.leaderId() != PartitionAssignment.NO_LEADER",
                                    "return assignment.leaderId() < PartitionAssignment.NO_LEADER")
                            .withLikelySeed(299),
                    inController(
                                    "a wiped directory keeps its membership",
                                    "Q",
                                    "RegisterBrokerDecider",
                                    "if (!command.directories().contains(directory)",
                                    "if (command.directories().isEmpty()")
                            .withLikelySeed(35),
                    inController(
                                    "a leader keeps its leadership when it registers again",
                                    "E A1 Q H C BROKEN",
                                    "RegisterBrokerDecider",
                                    "if (state.isLedBy(nodeId)) {",
                                    "if (state.isLedBy(nodeId) && state.isr().isEmpty()) {")
                            .withLikelySeed(55),
                    inController(
                            "responds to a caller before the command is committed",
                            "R",
                            "ActiveController",
                            "pending.propose(batch, encoded.length, List.of(new"
                                    + " PendingProposals.DeferredReply.Commit(id, result)));",
                            "pending.propose(batch, encoded.length, List.of());\n"
                                    + "effects.add(new Reply(id, new CommandOutcome.Committed("
                                    + "result, applied.offset() + 1)));"),
                    inReplica(
                                    "a follower truncates committed records that its leader lacks",
                                    "B1",
                                    "ReplicaContext",
                                    "return logEnd >= committedEnd || epochBefore(committedEnd) <"
                                            + " committed.uncleanEpoch();",
                                    "return logEnd >= 0 || epochBefore(committedEnd) < 0;")
                            .withLikelySeed(398),
                    inController(
                                    "an older copy of a directory keeps its membership",
                                    "Q A1",
                                    "RegisterBrokerDecider",
                                    "return !command.lastIncarnations().isEmpty()",
                                    "return command.directories().isEmpty()")
                            .withLikelySeed(37),
                    inReplica(
                                    "a follower joins before the start of the leader's epoch",
                                    "T Q",
                                    "LeaderState",
                                    "var reachesEpochStart = end >= epochStartOffset;",
                                    "var reachesEpochStart = true;")
                            .withLikelySeed(2),
                    inReplica(
                            "a follower joins below the high watermark",
                            "Q",
                            "LeaderState",
                            "var reachesHighWatermark = end >= context.highWatermark().offset();",
                            "var reachesHighWatermark = end >= 0;"));

    /// The mutations that are detected within 10,000 seeds. Run them with `-Dsim.mutations=all`.
    ///
    /// A leader that counts acknowledgements from any session is not included. The lanes, the
    /// incarnations in ISR proposals and the loss of membership after a lost page cache mask that
    /// bug, and 4,000 seeds do not detect it. `FollowerSessionManagerTest` tests the check
    /// directly.
    static final List<Mutation> RARE =
            List.of(
                    new Mutation(
                            "deletes segments before the log start offset is checkpointed",
                            "I BROKEN",
                            "log-engine/src/main/java/dev/weir/log/LogCleanupPlanner.java",
                            "&& first.endOffset() <= start.checkpointedOffset()",
                            "&& first.endOffset() <= start.offset()"),
                    new Mutation(
                            "trusts the offsets and epochs of a corrupt range",
                            "M B2 D",
                            "log-engine/src/main/java/dev/weir/log/segment/ChecksummedBatchRange.java",
                            "return chain == to.chain();",
                            "return chain != 0 || to.chain() == 0;"),
                    new Mutation(
                            "reports corruption to readers although other replicas have the"
                                    + " records",
                            "M",
                            "replica-engine/src/main/java/dev/weir/replica/shell/PartitionReader.java",
                            "if (!repairSource.hasOtherReplicas() &&",
                            "if ((!repairSource.hasOtherReplicas() || !command.allowFollower())"
                                    + " &&"),
                    inReplica(
                            "returns the latest offset before the high watermark reaches the epoch"
                                    + " start",
                            "C",
                            "status/ReplicaStateSnapshot",
                            "highWatermark >= leader.epochStartOffset();",
                            "leader.epochStartOffset() >= 0;"),
                    inReplica(
                            "a non-empty ELR does not hold back the high watermark",
                            "Q",
                            "LeaderState",
                            "isTooSmall || !committed.elr().isEmpty()",
                            "isTooSmall"),
                    inReplica(
                            "accepts messages from any session",
                            "W B1 B2 A2",
                            "FollowerState",
                            "!message.session().equals(session)",
                            "session == null"),
                    inReplica(
                            "a proposal rejected for an ineligible member is never replaced",
                            "H",
                            "IsrProposalTracker",
                            "if (rejected.ineligible()) {",
                            "if (rejected.ineligible() && pendingMembers.isEmpty()) {"),
                    inController(
                            "a failed directory is never restored",
                            "H R",
                            "RegisterBrokerDecider",
                            "&& isRestored(directory, command)) {",
                            "&& isRestored(directory, command) && directory.version() > 99) {"),
                    inController(
                            "a replica on a failed disk keeps its membership",
                            "Q",
                            "RegisterBrokerDecider",
                            "possiblyIncomplete.contains(directory)",
                            "directory.version() > 99"),
                    inController(
                            "a replica that lost its page cache keeps its membership",
                            "Q",
                            "RegisterBrokerDecider",
                            "return !command.isSameBoot() && !countsAsFsync;",
                            "return !command.isSameBoot() && !countsAsFsync && nodeIdIsNone();\n"
                                    + "    }\n\n    private static boolean nodeIdIsNone() {\n"
                                    + "        return false;"),
                    new Mutation(
                            "applies a metadata batch after a sequence gap",
                            "R BROKEN",
                            "metadata-quorum/src/main/java/dev/weir/metadata/image/ClusterImage.java",
                            "return batch.seq() == activation.lastSeq() + 1",
                            "return batch.seq() > activation.lastSeq()"),
                    inReplica(
                            "applies an ISR response regardless of its partition epoch",
                            "S R",
                            "LeaderState",
                            "return accepted.partitionEpoch() >"
                                    + " context.committed().partitionEpoch();",
                            "return true;"),
                    inController(
                            "accepts an ISR change based on a stale partition epoch",
                            "S Q BROKEN H R",
                            "PartitionLeaderRequest",
                            "return state.partitionEpoch() == partitionEpoch",
                            "return state.partitionEpoch() >= partitionEpoch"),
                    inReplica(
                            "a proposed member does not hold back the high watermark",
                            "Q A1",
                            "IsrProposalTracker",
                            "members.addAll(pendingMembers);",
                            ""),
                    inReplica(
                            "confirms durability fsync before all members have flushed",
                            "Q",
                            "FsyncConfirmationTracker",
                            "if (sessions.durableEndOf(member) < requiredEndOffset) {",
                            "if (sessions.durableEndOf(member) < -1) {"));

    private ClusterMutations() {}
}
