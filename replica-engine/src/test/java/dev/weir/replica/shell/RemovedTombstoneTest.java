// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.log.LogConfig;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.quarantine.QuarantineEntry;
import dev.weir.log.quarantine.QuarantineEntry.Reason;
import dev.weir.log.quarantine.QuarantineReader;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/// Tests that a deleted key does not survive on a follower (node 3) that missed the key's
/// tombstone, because compaction had already removed the tombstone on the leader. The key's record
/// is in the first segment of the log, and the tombstone in a later segment.
class RemovedTombstoneTest {
    private final InMemoryReplicaCluster cluster = new InMemoryReplicaCluster(3);
    private SimulatedDisk oldVolume = new SimulatedDisk();
    private SimulatedDisk oldVolumeOfNode2 = new SimulatedDisk();
    private SimulatedDisk volumeBeforeTombstone = new SimulatedDisk();
    private long tombstoneOffset;
    private int keys;

    @BeforeEach
    void writeAndDeleteKey() {
        cluster.logConfig =
                new LogConfig(
                        1_000,
                        1_000_000_000L,
                        4_096,
                        true,
                        RetentionPolicy.FOREVER,
                        new CompactionConfig(true, 0, 0, CompactionConfig.NO_MAX_LAG));
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
        put("gone", "secret");
        oldVolume = cluster.node(3).disk.crashed(CrashPolicy.all());
        oldVolumeOfNode2 = cluster.node(2).disk.crashed(CrashPolicy.all());
        fill(100);
        volumeBeforeTombstone = cluster.node(2).disk.crashed(CrashPolicy.all());
        tombstoneOffset = cluster.leader().log.logEndOffset();
        put("gone", null);
        fill(20);
    }

    private void put(String key, @Nullable String value) {
        cluster.leader().produce(key, TestBatches.keyed(key, value), Acks.ALL);
        cluster.settle();
    }

    private void fill(int records) {
        for (int i = 0; i < records; i++) {
            put("key-" + keys++, "value");
        }
    }

    private void compact(int nodeId) {
        var log = cluster.node(nodeId).log;
        var task =
                log.beginCompaction(
                                log.durableEndOffset(),
                                TestBatches.WALL_MS,
                                true,
                                () -> true,
                                _ -> {})
                        .orElseThrow();
        do {
            task.run();
        } while (log.complete(task));
    }

    /// The first pass removes the record, and the second one the tombstone.
    private void removeTombstone(int... nodeIds) {
        for (int pass = 0; pass < 2; pass++) {
            fill(pass * 200);
            for (int nodeId : nodeIds) {
                compact(nodeId);
            }
        }
        assertThat(cluster.node(nodeIds[0]).log.purgeOffset()).isEqualTo(tombstoneOffset + 1);
    }

    /// Gives node 3 an empty disk, and pauses its copy from node 1 before the tombstone.
    private void startCopy() {
        cluster.start(3, new SimulatedDisk());
        cluster.elect(1, 1, 2);
        cluster.leader().readersHeld = true;
        cluster.advanceTime(200);
        cluster.leader().readers.remove().run();
        cluster.setWritable(1, 3, ReplicationLane.CATCHING_UP, false);
        cluster.leader().readersHeld = false;
        cluster.settle();
        assertThat(cluster.node(3).log.logEndOffset()).isBetween(1L, tombstoneOffset - 1);
    }

    private void assertCopyCompletesWithoutTheKey() {
        cluster.heal();
        cluster.advanceTime(3_000);
        assertThat(cluster.isr).contains(3);
        assertThat(cluster.node(3).records())
                .doesNotContain("secret")
                .isEqualTo(cluster.leader().records());
        assertThat(cluster.node(3).log.purgeOffset()).isEqualTo(tombstoneOffset + 1);
        assertThat(cluster.node(3).directory.quarantine().list()).isEmpty();
    }

    /// Lets the leader decide on two passes, which are enough to remove the tombstone. A pass is
    /// due once the log has doubled.
    private void cleanLeader() {
        for (int pass = 0; pass < 2; pass++) {
            fill(keys + 20);
            cluster.leader().partition.clean();
            cluster.settle();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void leaderKeepsTombstonesUntilAReplacedOrAddedReplicaIsInSync(int addedReplicas) {
        cluster.addedReplicas = addedReplicas;
        startCopy();
        cluster.delivered.clear();

        cleanLeader();

        assertThat(cluster.leader().records()).doesNotContain("secret");
        assertThat(cluster.leader().log.purgeOffset()).isZero();
        cluster.heal();
        cluster.advanceTime(3_000);
        assertThat(cluster.isr).contains(3);
        assertThat(cluster.delivered).noneMatch(ReplicaMessage.Reset.class::isInstance);
        cleanLeader();
        assertThat(cluster.leader().log.purgeOffset()).isEqualTo(tombstoneOffset + 1);
    }

    @Test
    void oldVolumeThatIsStillInTheIsrIsCopiedAgain() {
        removeTombstone(1);

        cluster.start(3, oldVolume);
        assertThat(cluster.node(3).records()).containsExactly("secret");
        cluster.elect(1, 1, 2, 3);

        assertCopyCompletesWithoutTheKey();
    }

    /// Resets node 3's old volume, and stops the copy before its first batch.
    private QuarantineEntry resetOldVolume() {
        removeTombstone(1);
        cluster.start(3, oldVolume);
        cluster.leader().readersHeld = true;
        cluster.elect(1, 1, 2);
        cluster.advanceTime(3_000);
        assertThat(cluster.node(3).records()).isEmpty();
        var entries = cluster.node(3).directory.quarantine().list();
        assertThat(entries).extracting(QuarantineEntry::reason).containsExactly(Reason.REPLACED);
        assertThat(needsAttention(entries.getFirst())).isFalse();
        return entries.getFirst();
    }

    private boolean needsAttention(QuarantineEntry entry) {
        return cluster.node(3).directory.quarantine().needsAttention(entry);
    }

    private List<String> values(QuarantineEntry entry) {
        var reader = cluster.node(3).directory.reader(entry);
        return TestBatches.values(reader.read(QuarantineReader.Cursor.START).batches());
    }

    @Test
    void oldLogIsReportedWhileTheCopyStallsAndDeletedOnceItCompletes() {
        var entry = resetOldVolume();
        cluster.start(3, cluster.node(3).disk.crashed(CrashPolicy.none()));
        cluster.elect(1, 1, 2);

        cluster.advanceTime(ReplacedLogMonitor.STALL_MS + 1_000);

        assertThat(needsAttention(entry)).isTrue();
        assertThat(values(entry)).containsExactly("secret");
        cluster.leader().readersHeld = false;
        assertCopyCompletesWithoutTheKey();
    }

    @Test
    void oldLogStaysIfAnUncleanElectionInterruptsTheCopy() {
        var entry = resetOldVolume();

        cluster.uncleanEpoch = cluster.leaderEpoch + 1;
        cluster.elect(2, 2);
        cluster.advanceTime(3_000);

        assertThat(cluster.isr).contains(3);
        assertThat(needsAttention(entry)).isTrue();
        assertThat(values(entry)).containsExactly("secret");
    }

    @Test
    void oldLogStaysIfItsReplicaIsElectedForTheRecordsThatItGaveUp() {
        removeTombstone(1);
        cluster.start(3, oldVolume);
        cluster.leader().readersHeld = true;
        cluster.elr = List.of(3);
        cluster.elect(1, 1);
        cluster.partition(1, 2, true);
        cluster.advanceTime(3_000);
        assertThat(cluster.node(3).records()).isEmpty();

        cluster.elr = List.of();
        cluster.elect(3, 3);
        cluster.advanceTime(3_000);

        assertThat(cluster.node(3).directory.quarantine().list())
                .map(this::values)
                .containsExactly(List.of("secret"));
    }

    @Test
    void copyStartsAgainIfTheNextLeaderHasRemovedTheTombstone() {
        removeTombstone(2);
        startCopy();
        assertThat(cluster.node(3).records()).contains("secret");

        cluster.elect(2, 1, 2);

        assertCopyCompletesWithoutTheKey();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void copyStartsAgainIfItsLeaderRemovesTheTombstoneMeanwhile(boolean hadUncleanElection) {
        cluster.uncleanEpoch = hadUncleanElection ? cluster.leaderEpoch + 1 : 0;
        startCopy();
        assertThat(cluster.node(3).records()).contains("secret");

        removeTombstone(1);

        assertCopyCompletesWithoutTheKey();
    }

    @Test
    void copyContinuesAfterARestartWithAnotherLeaderThatHasRemovedTheSameTombstones() {
        removeTombstone(1, 2);
        startCopy();
        cluster.delivered.clear();

        cluster.start(3, cluster.node(3).disk.crashed(CrashPolicy.all()));
        cluster.elect(2, 1, 2);

        assertCopyCompletesWithoutTheKey();
        assertThat(cluster.delivered).noneMatch(ReplicaMessage.Reset.class::isInstance);
    }

    /// Leaves node 3 with an unfinished copy that lacks the key's record, and node 2 with a log
    /// that has the record but not the tombstone. Node 1, which has the tombstone, is cut off.
    private void loseTombstoneDuringCopy(SimulatedDisk volumeOfNode2) {
        fill(100);
        compact(1);
        startCopy();
        assertThat(cluster.node(3).records()).doesNotContain("secret");
        cluster.partition(1, 2, true);
        cluster.partition(1, 3, true);
        cluster.start(2, volumeOfNode2);
        cluster.start(3, cluster.node(3).disk.crashed(CrashPolicy.all()));
        cluster.uncleanEpoch = cluster.leaderEpoch + 1;
    }

    @Test
    void unfinishedCopyStartsAgainIfAnUncleanElectionLosesTheTombstone() {
        loseTombstoneDuringCopy(volumeBeforeTombstone);

        cluster.elect(2, 2);
        cluster.advanceTime(3_000);

        assertThat(cluster.isr).contains(3);
        assertThat(cluster.node(3).records())
                .contains("secret")
                .isEqualTo(cluster.leader().records());
    }

    @Test
    void unfinishedCopyStartsAgainIfAQuorumRecoveryListsItAsInSync() {
        loseTombstoneDuringCopy(volumeBeforeTombstone);
        cluster.uncleanEpoch = 0;
        cluster.leaderEpoch += RecoveredLeaderEpochs.SKIPPED;

        cluster.elect(2, 2, 3);
        cluster.advanceTime(3_000);

        assertThat(cluster.isr).contains(3);
        assertThat(cluster.node(3).records())
                .contains("secret")
                .isEqualTo(cluster.leader().records());
    }

    @Test
    void copyThatBeganAfterAQuorumRecoveryContinuesWithTheNextLeader() {
        fill(100);
        compact(1);
        cluster.leaderEpoch += RecoveredLeaderEpochs.SKIPPED;
        startCopy();
        cluster.delivered.clear();

        cluster.start(3, cluster.node(3).disk.crashed(CrashPolicy.none()));
        cluster.elect(2, 1, 2);
        cluster.heal();
        cluster.advanceTime(3_000);

        assertThat(cluster.isr).contains(3);
        assertThat(cluster.delivered).noneMatch(ReplicaMessage.Reset.class::isInstance);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void olderLogIsQuarantinedIfAnUncleanElectionChoosesAnUnfinishedCopy(boolean isRecovery) {
        loseTombstoneDuringCopy(oldVolumeOfNode2);
        if (isRecovery) {
            cluster.uncleanEpoch = 0;
            cluster.leaderEpoch += RecoveredLeaderEpochs.SKIPPED;
        }

        cluster.elect(3, 3);
        cluster.advanceTime(3_000);

        assertThat(cluster.isr).contains(2);
        assertThat(cluster.node(2).records()).isEqualTo(cluster.leader().records());
        var directory = cluster.node(2).directory;
        assertThat(directory.quarantine().list())
                .map(entry -> directory.reader(entry).read(QuarantineReader.Cursor.START).batches())
                .map(TestBatches::values)
                .containsExactly(List.of("secret"));
    }

    @ParameterizedTest
    @EnumSource(names = {"REPLICATED", "FSYNC"})
    void copyThatBeginsAfterAnUncleanElectionIsNotReset(Durability durability) {
        fill(100);
        compact(1);
        cluster.durability = durability;
        cluster.uncleanEpoch = cluster.leaderEpoch + 1;
        cluster.start(3, new SimulatedDisk());
        cluster.delivered.clear();

        cluster.elect(1, 1, 2);
        cluster.advanceTime(3_000);

        assertThat(cluster.isr).contains(3);
        assertThat(cluster.delivered).noneMatch(ReplicaMessage.Reset.class::isInstance);
    }

    @Test
    void logThatCopiesBatchesAfterAnUncleanElectionIsReconciledEvenIfItsSessionEndsAtOnce() {
        cluster.uncleanEpoch = cluster.leaderEpoch + 1;
        cluster.start(3, oldVolume);
        cluster.hold(1, 3, ReplicationLane.IN_SYNC, true);
        cluster.elect(1, 1, 2, 3);
        cluster.advanceTime(200);

        // An unrelated event schedules node 3's mailbox, so that it handles the first batches and
        // the broken link in one turn.
        cluster.node(3).partition.onLinkBroken(9, ReplicationLane.IN_SYNC);
        cluster.deliverHeld(1, 3, ReplicationLane.IN_SYNC);
        cluster.partition(1, 3, true);
        cluster.settle();

        assertThat(cluster.node(3).log.logEndOffset()).isGreaterThan(1);
        assertThat(cluster.node(3).log.reconciledEpoch()).isEqualTo(cluster.uncleanEpoch);
    }

    @Test
    void copyThatBeganAfterAnUncleanElectionContinuesAfterACrash() {
        fill(100);
        compact(1);
        cluster.uncleanEpoch = cluster.leaderEpoch + 1;
        startCopy();
        cluster.delivered.clear();

        cluster.start(3, cluster.node(3).disk.crashed(CrashPolicy.none()));
        assertThat(cluster.node(3).log.copiedHighWatermark()).isPositive();
        cluster.elect(1, 1, 2);
        cluster.heal();
        cluster.advanceTime(3_000);

        assertThat(cluster.isr).contains(3);
        assertThat(cluster.delivered).noneMatch(ReplicaMessage.Reset.class::isInstance);
    }

    @Test
    void completeLogContinuesAfterAnUncleanElection() {
        compact(3);
        cluster.delivered.clear();

        cluster.uncleanEpoch = cluster.leaderEpoch + 1;
        cluster.elect(2, 2);
        cluster.advanceTime(3_000);

        assertThat(cluster.isr).contains(3);
        assertThat(cluster.delivered).noneMatch(ReplicaMessage.Reset.class::isInstance);
    }

    @Test
    void leaderIsReconciledAfterAQuorumRecoveryOnceItsFollowersHaveMatched() {
        cluster.leaderEpoch += RecoveredLeaderEpochs.SKIPPED;
        int firstEpoch = RecoveredLeaderEpochs.firstSinceRecovery(cluster.leaderEpoch);
        cluster.partition(1, 3, true);
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
        assertThat(cluster.leader().log.reconciledEpoch()).isLessThan(firstEpoch);

        cluster.heal();
        cluster.advanceTime(3_000);

        assertThat(cluster.leader().log.reconciledEpoch()).isGreaterThan(firstEpoch);
    }

    @Test
    void lostCopiedHighWatermarkIsBoundedOnceTheCopyHasCaughtUp() {
        fill(100);
        compact(1);
        startCopy();
        var log = cluster.node(3).log;
        log.inferLostCompactionState(0);
        put("new", "value");
        assertThat(log.isCopiedHighWatermarkUnknown()).isTrue();

        cluster.heal();
        cluster.advanceTime(3_000);

        assertThat(log.copiedHighWatermark()).isEqualTo(cluster.leader().log.logEndOffset());
    }

    @Test
    void logThatDoesNotFitInQuarantineStaysUsable() {
        removeTombstone(1);
        cluster.start(3, oldVolume);
        cluster.node(3).disk.limitTo(0);
        cluster.elect(1, 1, 2);
        cluster.advanceTime(3_000);
        assertThat(cluster.node(3).partition.status().isDiskFull()).isTrue();

        cluster.partition(1, 3, true);
        cluster.partition(2, 3, true);
        cluster.elect(3, 3);
        cluster.settle();
        assertThat(cluster.node(3).partition.status().leading()).isTrue();

        cluster.node(3).disk.limitTo(Long.MAX_VALUE);
        cluster.advanceTime(3_000);
        assertThat(cluster.node(3).records()).containsExactly("secret");
    }

    @Test
    void resetThatLackedSpaceIsRepeatedOnceThereIsSome() {
        removeTombstone(1);
        cluster.start(3, oldVolume);
        cluster.node(3).disk.limitTo(0);
        cluster.elect(1, 1, 2);
        cluster.advanceTime(3_000);
        assertThat(cluster.node(3).records()).containsExactly("secret");

        cluster.node(3).disk.limitTo(Long.MAX_VALUE);

        assertCopyCompletesWithoutTheKey();
    }
}
