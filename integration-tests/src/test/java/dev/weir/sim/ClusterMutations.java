// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inController;
import static dev.weir.sim.Mutation.inReplica;

import java.util.List;

/// Rules of which the simulator must see that they are missing, at least one for each invariant.
final class ClusterMutations {

    /// Seen within a few seeds: part of every build.
    static final List<Mutation> QUICK =
            List.of(
                    inReplica(
                            "commits what is only appended, at durability fsync",
                            "A1 Q I",
                            "ReplicaOffsets",
                            "return durability == Durability.FSYNC ? durableOffset :"
                                    + " appendedOffset;",
                            "return appendedOffset;"),
                    inReplica(
                            "acknowledges what is only appended",
                            "A1",
                            "ProduceProcessor",
                            "context.highWatermark().offset(), pending -> accept",
                            "context.ends().appended(), pending -> accept"),
                    inReplica(
                            "acknowledges a duplicate at another offset",
                            "A2",
                            "ProduceValidator",
                            "new Decision.Duplicate(baseOffset, maxTimestampMs);",
                            "new Decision.Duplicate(Math.max(0, baseOffset - 1), maxTimestampMs);"),
                    inReplica(
                            "takes an answer's partition epoch without its ISR",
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
                            "commits with too small an ISR",
                            "A1 A2 Q",
                            "LeaderState",
                            "if (isTooSmall || !committed.elr().isEmpty()) {",
                            "if (committed.isr().isEmpty()) {"),
                    inReplica(
                            "a diverged log is taken for the leader's",
                            "A2 B1 B2 Q",
                            "LogComparison",
                            "return end.leaderEpoch() == lastEpoch && fetchOffset <="
                                    + " end.endOffset()",
                            "return fetchOffset <= logEnd"),
                    inReplica(
                            "a new follower cuts its log at its high watermark",
                            "B1 Q",
                            "FollowerState",
                            "        this.wasInIsr = isInIsr();\n        open(laneByIsr());",
                            "        this.wasInIsr = isInIsr();\n"
                                + "        truncating = true;\n"
                                + "        context.emit(new"
                                + " ReplicaEffect.TruncateTo(context.highWatermark().offset()));"),
                    inReplica(
                            "appends a push wherever it begins",
                            "W A2 B1 B2 BROKEN C D H I Q",
                            "FollowerState",
                            "if (push.baseOffset() != context.ends().appended()) {",
                            "if (push.baseOffset() < 0) {"),
                    inReplica(
                            "a follower's high watermark is what it was told last",
                            "C",
                            "HighWatermark",
                            "offset = Math.max(offset, leaderHighWatermark);",
                            "offset = leaderHighWatermark;"),
                    inReplica(
                            "a follower shows all that it has",
                            "D",
                            "ReplicaStateSnapshot",
                            "? new FetchDecision.Read(highWatermark)\n"
                                    + "                : new FetchDecision.Wait();",
                            "? new FetchDecision.Read(logEndOffset) : new FetchDecision.Wait();"),
                    inReplica(
                            "a leader answers who knows a newer epoch",
                            "C D E",
                            "ReplicaStateSnapshot",
                            "|| isLastResort) && isEpochCurrent(knownEpoch);",
                            "|| isLastResort);"),
                    inReplica(
                            "shows what is not committed",
                            "D",
                            "ReplicaStateSnapshot",
                            "if (offset < highWatermark) {\n"
                                    + "            return new FetchDecision.Read(highWatermark);",
                            "if (offset < logEndOffset) {\n"
                                    + "            return new FetchDecision.Read(logEndOffset);"),
                    inController(
                            "a broker that falls silent is not missed",
                            "H",
                            "BrokerHeartbeatManager",
                            "markUnresponsive(entry.getKey(), stream.deadlineMs, brokers);",
                            "lastProbeId++;"),
                    inController(
                            "a change of leader does not raise the leader epoch",
                            "E BROKEN",
                            "PartitionTransitions",
                            "                leader,\n                before.leaderEpoch() + 1,",
                            "                leader,\n                before.leaderEpoch(),"),
                    inReplica(
                            "stores a duplicate",
                            "F1",
                            "ProduceValidator",
                            "new Decision.Duplicate(baseOffset, maxTimestampMs);",
                            "new Decision.Append();"),
                    inReplica(
                            "takes a sequence with a gap before it",
                            "F2",
                            "ProduceValidator",
                            "case SequenceCheck.OutOfOrder(int expected) ->",
                            "case SequenceCheck.OutOfOrder(int expected) when expected >= 0 ->"
                                    + " new Decision.Append();\n"
                                    + "            case SequenceCheck.OutOfOrder(int expected) ->"),
                    inReplica(
                            "never tells an idle follower the high watermark",
                            "H",
                            "FollowerSessionManager",
                            "if (needsPush(follower) && idleMs >= IDLE_PUSH_MS) {",
                            "if (isBehind(follower) && idleMs >= IDLE_PUSH_MS) {"),
                    new Mutation(
                            "a flush proves what was appended while it ran",
                            "I Q BROKEN",
                            "log-engine/src/main/java/dev/weir/log/LogFlush.java",
                            "scope.parts().forEach(SegmentFlush::run);",
                            "scope.parts().size();"),
                    inReplica(
                            "retention removes what is not committed",
                            "G BROKEN",
                            "ReplicaStateMachine",
                            "? Math.min(context.highWatermark().offset(),"
                                    + " leader.minDurableOffset())",
                            "? ends.appended() + 0 * leader.minDurableOffset()"),
                    inReplica(
                            "shows what was deleted, and the log still has",
                            "J",
                            "ReplicaStateSnapshot",
                            "return Math.max(logStartOffset, deletedEndOffset);",
                            "return logStartOffset;"),
                    new Mutation(
                            "a change of leader forgets what was deleted",
                            "J R",
                            "metadata-quorum/src/main/java/dev/weir/metadata/record/PartitionState.java",
                            "change.uncleanEpoch(),\n                deleted);",
                            "change.uncleanEpoch(),\n                DeletionBoundary.NONE);"),
                    new Mutation(
                            "what lies still is read unchecked",
                            "M B2 D",
                            "log-engine/src/main/java/dev/weir/log/segment/SegmentReader.java",
                            "if (!range.isIntact(buffer)) {",
                            "if (range.sizeBytes() < 0) {"),
                    new Mutation(
                            "damage is mended with itself",
                            "M",
                            "log-engine/src/main/java/dev/weir/log/recovery/LogScrub.java",
                            "? copy(part).filter(",
                            "? copy(part).map(it -> buffer.duplicate()).filter("),
                    new Mutation(
                            "a log is cut where a disk has changed it",
                            "I Q",
                            "log-engine/src/main/java/dev/weir/log/recovery/LogRecovery.java",
                            "if (!mayDiscard(rule, scan)) {\n"
                                    + "            throw new LogException.CorruptLogException(\n"
                                    + "                    files.log(base),",
                            "if (request.mode() == null) {\n"
                                    + "            throw new LogException.CorruptLogException(\n"
                                    + "                    files.log(base),"),
                    new Mutation(
                            "a log that was set aside is not filled again",
                            "H M",
                            "replica-engine/src/main/java/dev/weir/replica/recovery/DamagedCopy.java",
                            "return assignment.leaderId() != PartitionAssignment.NO_LEADER",
                            "return assignment.leaderId() < PartitionAssignment.NO_LEADER"),
                    inController(
                            "a wiped directory keeps its membership",
                            "Q",
                            "RegisterBrokerDecider",
                            "if (!command.directories().contains(directory)",
                            "if (command.directories().isEmpty()"),
                    inController(
                            "a leader's registration leaves its leadership as it was",
                            "E A1 Q H C BROKEN",
                            "RegisterBrokerDecider",
                            "if (state.isLedBy(nodeId)) {",
                            "if (state.isLedBy(nodeId) && state.isr().isEmpty()) {"),
                    inController(
                            "tells a caller before the log has it",
                            "R",
                            "ActiveController",
                            "pending.propose(batch, encoded.length, new"
                                    + " PendingProposals.DeferredReply.Commit(id, result));",
                            "pending.propose(batch, encoded.length);\n"
                                    + "effects.add(new Reply(id, new CommandOutcome.Committed("
                                    + "result, applied.offset() + 1)));"),
                    inReplica(
                            "a follower gives up committed records that its leader lacks",
                            "B1",
                            "ReplicaContext",
                            "return logEnd >= committedEnd || epochBefore(committedEnd) <"
                                    + " committed.uncleanEpoch();",
                            "return logEnd >= 0 || epochBefore(committedEnd) < 0;"),
                    inController(
                            "an older copy of a directory keeps its membership",
                            "Q A1",
                            "RegisterBrokerDecider",
                            "return !command.lastIncarnations().isEmpty()",
                            "return command.directories().isEmpty()"),
                    inReplica(
                            "a follower joins before the start of the leader's epoch",
                            "T Q",
                            "LeaderState",
                            "var reachesEpochStart = end >= epochStartOffset;",
                            "var reachesEpochStart = true;"),
                    inReplica(
                            "a follower joins below the high watermark",
                            "Q",
                            "LeaderState",
                            "var reachesHighWatermark = end >= context.highWatermark().offset();",
                            "var reachesHighWatermark = end >= 0;"));

    /// Seen within 10,000 seeds: `-Dsim.plants=all`.
    ///
    /// Not here: a leader that counts acknowledgements of any session. What those would let pass is
    /// held by the lanes, the incarnations in a proposal and the membership lost with a page cache;
    /// 4,000 seeds do not tell it from the real one. `FollowerSessionManagerTest` has the rule
    /// itself.
    static final List<Mutation> RARE =
            List.of(
                    new Mutation(
                            "files go before the log start is written down",
                            "I BROKEN",
                            "log-engine/src/main/java/dev/weir/log/LogCleaner.java",
                            "&& first.endOffset() <= start.checkpointedOffset()",
                            "&& first.endOffset() <= start.offset()"),
                    new Mutation(
                            "offsets and epochs of a damaged part are believed",
                            "M B2 D",
                            "log-engine/src/main/java/dev/weir/log/segment/SegmentRange.java",
                            "return chain == to.chain();",
                            "return chain != 0 || to.chain() == 0;"),
                    new Mutation(
                            "readers hear of damage though others have what they want",
                            "M",
                            "replica-engine/src/main/java/dev/weir/replica/shell/PartitionReader.java",
                            "if (!repairSource.hasOtherReplicas()) {",
                            "if (!repairSource.hasOtherReplicas() || !command.allowFollower()) {"),
                    inReplica(
                            "answers latest-offset before its epoch is committed",
                            "C",
                            "ReplicaStateSnapshot",
                            "highWatermark >= leader.epochStartOffset();",
                            "leader.epochStartOffset() >= 0;"),
                    inReplica(
                            "an ELR that has members does not hold the high watermark",
                            "Q",
                            "LeaderState",
                            "isTooSmall || !committed.elr().isEmpty()",
                            "isTooSmall"),
                    inReplica(
                            "takes messages of any session",
                            "W B1 B2 A2",
                            "FollowerState",
                            "!message.session().equals(session)",
                            "session == null"),
                    inReplica(
                            "a proposal refused for a member is never replaced",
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
                            "what a failed disk holds keeps its membership",
                            "Q",
                            "RegisterBrokerDecider",
                            "hasOtherCompleteReplica(state, nodeId, registered)",
                            "directory.version() > 99"),
                    inController(
                            "a lost page cache keeps its membership",
                            "Q",
                            "RegisterBrokerDecider",
                            "return !command.isSameBoot() && !countsAsFsync;",
                            "return !command.isSameBoot() && !countsAsFsync && nodeIdIsNone();\n"
                                    + "    }\n\n    private static boolean nodeIdIsNone() {\n"
                                    + "        return false;"),
                    new Mutation(
                            "a batch applies with a gap before it",
                            "R BROKEN",
                            "metadata-quorum/src/main/java/dev/weir/metadata/image/ClusterImage.java",
                            "return batch.seq() == activation.lastSeq() + 1",
                            "return batch.seq() > activation.lastSeq()"),
                    inReplica(
                            "an answer applies whatever partition epoch it names",
                            "S R",
                            "LeaderState",
                            "return accepted.partitionEpoch() >"
                                    + " context.committed().partitionEpoch();",
                            "return true;"),
                    inController(
                            "an ISR changes whatever partition epoch it is based on",
                            "S Q BROKEN H R",
                            "PartitionLeaderRequest",
                            "return state.partitionEpoch() == partitionEpoch",
                            "return state.partitionEpoch() >= partitionEpoch"),
                    inReplica(
                            "a proposed member does not hold the high watermark",
                            "Q A1",
                            "IsrProposalTracker",
                            "members.addAll(pendingMembers);",
                            ""),
                    inReplica(
                            "fsync is confirmed before it is proved",
                            "Q",
                            "FsyncConfirmationTracker",
                            "if (sessions.durableEndOf(member) < requiredEndOffset) {",
                            "if (sessions.durableEndOf(member) < -1) {"));

    private ClusterMutations() {}
}
