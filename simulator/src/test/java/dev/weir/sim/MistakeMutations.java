// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inController;
import static dev.weir.sim.Mutation.inLog;
import static dev.weir.sim.Mutation.inReplica;

import java.util.List;

/// Deliberate bugs that [MistakeSimulation], the simulation of operator mistakes, must detect. Each
/// bug breaks a safeguard, such as a check that prevents deleting the last copy of a record.
final class MistakeMutations {
    private static final String REPLICA = "replica-engine/src/main/java/dev/weir/replica/";

    /// Mutations that are detected within a few seeds. [MutationTest] runs them by default.
    static final List<Mutation> QUICK =
            List.of(
                    // Records are deleted only on evidence (ADR 0044).
                    new Mutation(
                                    "records from before an unclean election count as never"
                                            + " committed",
                                    "LAST_COPY_DESTROYED",
                                    REPLICA + "quarantine/DeletionEvidence.java",
                                    "offset >= highWatermark && recordEpoch >= uncleanEpoch",
                                    "true")
                            .withLikelySeed(16),
                    // One state of the metadata must descend from another (ADR 0045).
                    new Mutation(
                                    "a timeline descends from every position on an earlier one",
                                    "LAST_COPY_DESTROYED REPLICAS_DIFFER FALSE_HEALTH",
                                    "server-common/src/main/java/dev/weir/common/timeline/TimelineHistory.java",
                                    "position.offset() <= timelines.get(i + 1).branchOffset()",
                                    "true")
                            .withLikelySeed(605),
                    new Mutation(
                                    "a stray partition is deleted under any metadata",
                                    "LAST_COPY_DESTROYED FALSE_HEALTH",
                                    REPLICA + "storage/StrayPartitionTracker.java",
                                    "origin.isEmpty() || origin.get().orphans().contains(id)",
                                    "false")
                            .withLikelySeed(6),
                    inController(
                                    "a restored voter assigns leader epochs a second time",
                                    "LAST_COPY_DESTROYED REPLICAS_DIFFER FALSE_HEALTH",
                                    "EpochSkip",
                                    "state.leaderEpoch() + epochs",
                                    "state.leaderEpoch()")
                            .withLikelySeed(1548456),
                    // Logs are compared before an incomplete replica leads (ADR 0046).
                    inReplica(
                                    "a log that has missed a removed tombstone is continued",
                                    "REPLICAS_DIFFER",
                                    "RecopyPolicy",
                                    "open.purgeOffset() != leaderPurgeOffset",
                                    "false")
                            .withLikelySeed(39),
                    new Mutation(
                                    "a compacted log is continued after losing committed records",
                                    "REPLICAS_DIFFER",
                                    REPLICA + "quarantine/RecordDisposer.java",
                                    "log.requireRecopyIfCompacted();",
                                    "")
                            .withLikelySeed(15),
                    inLog(
                                    "a marker is removed although the next one has another outcome",
                                    "REPLICAS_DIFFER ABORTED_RECORD_SERVED NEEDS_OPERATOR",
                                    "compaction/RedundantMarkers",
                                    "previous.isCommit() == marker.isCommit()",
                                    "true")
                            .withLikelySeed(28));

    private MistakeMutations() {}
}
