// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the seeds that have found a bug, or that reach a rare scenario.
@Tag("long")
class RegressionSeedsTest {

    @BeforeAll
    static void disableLogging() {
        SimulatorLogging.disable();
    }

    /// In this seed, a follower's truncation needs a batch whose base offset and records are both
    /// corrupt.
    @Test
    void logThatFailsItsTruncationIsReplicatedAgain() {
        assertThat(SimulationScenario.CLUSTER.run(2625958916L, false).violation()).isNull();
    }

    /// In this seed, a new leader below the minimum ISR acknowledges a commit provisionally, and
    /// can store its marker only after further transactions have ended.
    @Test
    void commitSurvivesAProvisionalAcknowledgement() {
        assertThat(SimulationScenario.MISTAKES.run(2924426974L, false).violation()).isNull();
    }

    /// In seed 3854, a quorum recovery elects an outdated leader, whose local start then passes the
    /// end of the replica that has the missing records.
    @Test
    void resetAfterQuorumRecoveryDestroysNoLastCopy() {
        assertThat(SimulationScenario.TIERING.run(3854, false).violation()).isNull();
    }

    /// In this seed, all disks are restored, and the leader commits an empty state before it can
    /// read the store. Only the page of the next manifest shows that it belongs to a newer history.
    @Test
    void newerHistoryIsKeptIfOnlyItsPageListsOlderObjects() {
        assertThat(SimulationScenario.TIERING.run(551399947, false).violation()).isNull();
    }

    /// In this seed, tiering is disabled and enabled, and a quorum recovery loses both before the
    /// new uploads have reached the old end offset.
    @Test
    void runbookEndsTheConflictWithAShorterHistory() {
        assertThat(SimulationScenario.TIERING.run(551404584, false).violation()).isNull();
    }

    /// In this seed, an unclean election gives up the records of an uncommitted manifest, and a
    /// quorum recovery follows before the next commit.
    @Test
    void runbookEndsTheConflictWithAnUncommittedManifest() {
        assertThat(SimulationScenario.TIERING.run(1671241366, false).violation()).isNull();
    }

    /// In this seed, later batches overtake a transactional one, whose size then makes them exceed
    /// `retention.bytes`.
    @Test
    void retentionCountsABatchThatWasAppendedAfterLaterOnes() {
        assertThat(SimulationScenario.TIERING.run(2950011663L, false).violation()).isNull();
    }

    /// In this seed, the leader records a lost range while its clock is an hour ahead.
    @Test
    void lostRangeFromAClockJumpDoesNotDelayRetention() {
        assertThat(SimulationScenario.TIERING.run(551401596, false).violation()).isNull();
    }

    /// In this seed, the response for the first page is corrupt during the last upload.
    @Test
    void unreadablePageDelaysRetentionOnlyUntilTheNextCollection() {
        assertThat(SimulationScenario.TIERING.run(105617, false).violation()).isNull();
    }

    /// In this seed, a corrupt response causes a conflict while the ISR is below its minimum.
    @Test
    void conflictFromACorruptResponseEndsWhenTheIsrHasRecovered() {
        assertThat(SimulationScenario.TIERING.run(204573, false).violation()).isNull();
    }

    /// In this seed, the leader adopts a late manifest after a rollback, although the lost history
    /// has deleted its page.
    @Test
    void orphansAreCollectedOnceTheRecordsOfAMissingPageAreDeleted() {
        assertThat(SimulationScenario.TIERING.run(12898, false).violation()).isNull();
    }

    /// In this seed, a quorum recovery returns to a state that ends within a local segment, and the
    /// lost history has expired records by size.
    @Test
    void manifestThatExpiredRecordsBySizeIsAdoptedAfterARecovery() {
        assertThat(SimulationScenario.TIERING.run(8007592, false).violation()).isNull();
    }

    /// In this seed, a generation has more members than partitions.
    @Test
    void classicMemberWithoutPartitionsFollowsRebalances() {
        assertThat(SimulationScenario.CLASSIC.run(2723837253L, false).violation()).isNull();
    }

    /// In these seeds, the last copy of an acknowledged record is presumed uncommitted. In seed
    /// 7375, it is in a log that cannot be opened. In seed 7383, it is instead only in the page
    /// cache of a node that has lost its journal. In seed 900170, compaction copied a batch with a
    /// corrupt base offset. In seed 1011616, recovery deleted the segment after a corrupt one. In
    /// seed 7013256, the copy is in the page cache, and the journal's last frame is corrupt.
    @ParameterizedTest
    @ValueSource(longs = {1252, 5249, 7375, 7383, 900170, 1011616, 7013256})
    void operatorMistakesDestroyNoLastCopyInRegressionSeeds(long seed) {
        assertThat(SimulationScenario.MISTAKES.run(seed, false).violation()).isNull();
    }

    /// In seed 2034, a voter whose history was discarded had recovered in a later term than the
    /// kept history reaches. In the other seeds, a stale voter in a quorum of five relied on a
    /// restored voter that had not yet been found stale.
    @ParameterizedTest
    @ValueSource(longs = {2034, 13018, 13246})
    void voterInvariantsHoldInRegressionSeeds(long seed) {
        assertThat(SimulationScenario.VOTERS.run(seed, false).violation()).isNull();
    }

    /// Each of these combines corruption with a truncation, a restart or deleted records, except
    /// for 14192, where a restored disk has more records than were committed.
    @ParameterizedTest
    @ValueSource(longs = {2009, 7711, 9340, 11084, 13247, 14192, 16051})
    void clusterInvariantsHoldInRegressionSeeds(long seed) {
        assertThat(ClusterSimulation.runWithoutReassignments(seed).violation()).isNull();
    }

    /// Each of these flips two bits of one byte in a log that is then copied again.
    @ParameterizedTest
    @ValueSource(longs = {1682, 2479})
    void clusterInvariantsHoldAfterRepeatedCorruptionOfOneByte(long seed) {
        assertThat(SimulationScenario.CLUSTER.runRecorded(seed).violation()).isNull();
    }

    /// In this seed, the only in-sync replica has a corrupt range that ends with records which the
    /// others lack. They cannot join the ISR until they have repaired it.
    @Test
    void leaderIsRepairedByReplicasOutsideTheIsr() {
        assertThat(SimulationScenario.CLUSTER.run(3909275953L, false).violation()).isNull();
    }

    /// In this seed, the leader must push a corrupt deleted batch to two added replicas.
    @Test
    void leaderRepairsDeletedRecordsThatANewReplicaNeeds() {
        assertThat(SimulationScenario.CLUSTER.run(9108015, false).violation()).isNull();
    }

    /// In seed 862, a leader with a restored disk has uncommitted records below the deletion
    /// boundary.
    @Test
    void restoredLeaderCommitsNothingBelowDeletionBoundary() {
        assertThat(SimulationScenario.CLUSTER.runRecorded(862).violation()).isNull();
    }

    /// In seed 15677, a request for `min.insync.replicas=1` commits just after the faults end. With
    /// that value, only an operator could replace the leader that is then restored from an old
    /// copy.
    @Test
    void minInsyncIsRestoredAfterLateChange() {
        assertThat(SimulationScenario.CLUSTER.runRecorded(15677).violation()).isNull();
    }

    /// In seed 2919, a member of the ELR cannot open its log. In seed 5649, the last batch of a log
    /// has both a corrupt length and corrupt records. In seed 9819, a truncation reads such a
    /// batch. In seed 17390, the last deleted batch has a corrupt base offset.
    @ParameterizedTest
    @ValueSource(longs = {2919, 5649, 9819, 17390})
    void corruptReplicasAreRestoredInRegressionSeeds(long seed) {
        assertThat(SimulationScenario.CLUSTER.runRecorded(seed).violation()).isNull();
    }

    /// In seed 8397, a paused node becomes the only replica, commits its log and loses the
    /// leadership, all in the turn in which it resumes.
    @Test
    void leadershipWithinOneTurnMayCommit() {
        assertThat(SimulationScenario.CLUSTER.runRecorded(8397).violation()).isNull();
    }

    /// In seed 578, an admin client alters an offset while the release of its partition is not yet
    /// written. In seeds 826 and 7117, a commit that changes nothing is confirmed after the next
    /// owner's commit. In seed 11886, a deposed coordinator tells a static member that it is
    /// unknown.
    @ParameterizedTest
    @ValueSource(longs = {578, 826, 7117, 11886})
    void groupInvariantsHoldInRegressionSeeds(long seed) {
        assertThat(SimulationScenario.GROUPS.run(seed, false).violation()).isNull();
    }

    @Test
    void expiredIdMayExhaustItsNextProducerIdWithinOneAppend() {
        assertThat(SimulationScenario.TRANSACTIONS.run(1008803, false).violation()).isNull();
    }
}
