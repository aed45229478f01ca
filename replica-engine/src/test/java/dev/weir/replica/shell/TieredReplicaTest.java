// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.RemoteLogState;
import dev.weir.log.LogConfig;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.OptionalInt;

/// Tests local retention, replication and elections in a partition that has a remote log. Each
/// record has a segment of its own.
class TieredReplicaTest {

    private static final long LOCAL_RETENTION_MS = 1_000;

    private final InMemoryReplicaCluster cluster = new InMemoryReplicaCluster(3);

    @BeforeEach
    void start() {
        cluster.minInsync = 1;
        cluster.logConfig =
                new LogConfig(100, 1_000_000_000L, 4_096)
                        .withLocalRetention(new RetentionPolicy(LOCAL_RETENTION_MS, -1));
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
    }

    @Test
    void localRetentionRemovesOnlyUploadedRecords() {
        write("a", "b", "c");
        expire();
        assertLocalRecords("a", "b", "c");

        commit(0, 2, 1);

        assertLocalRecords("c");
        assertThat(cluster.leader().partition.status().logStartOffset()).isZero();
        assertThat(cluster.leader().partition.nextCleanupMs(cluster.wallMs))
                .isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void localRetentionWaitsUntilTheRemoteLogIsVerified() {
        cluster.allowsLocalRetention = false;
        write("a", "b");
        commit(0, 2, 1);
        expire();
        assertLocalRecords("a", "b");

        cluster.allowsLocalRetention = true;
        expire();

        assertLocalRecords();
    }

    @Test
    void totalRetentionRemovesUploadedRecordsDuringAConflict() {
        cluster.allowsLocalRetention = false;
        write("a", "b", "c");
        commit(0, 1, 1);

        retainOnly(1);

        assertLocalRecords("b", "c");
    }

    @Test
    void failedCheckpointOfTheLogStartIsRepeatedAtTheNextCheck() {
        write("a", "b");
        commit(0, 1, 1);
        var log = cluster.leader().partition.log();
        cluster.leader().disk.limitTo(0);
        expire();
        assertThat(log.segments().getFirst().baseOffset()).isZero();

        cluster.leader().disk.limitTo(Long.MAX_VALUE);
        expire();

        assertThat(log.segments().getFirst().baseOffset()).isOne();
    }

    @Test
    void fullFollowersAreFreedOnlyOfVerifiedRecords() {
        cluster.allowsLocalRetention = false;
        cluster.minInsync = 2;
        write("a");
        commit(0, 1, 1);
        cluster.node(2).disk.limitTo(0);
        cluster.node(3).disk.limitTo(0);
        write("b");
        cluster.elect(1, 1);
        cluster.advanceTime(1_000);
        expire();
        assertThat(cluster.leader().records()).containsExactly("a", "b");

        cluster.allowsLocalRetention = true;
        expire();

        assertThat(cluster.leader().records()).containsExactly("b");
    }

    @Test
    void followersFreeTheirDisksWithoutAPeriodicCheck() {
        write("a", "b", "c");
        expire();

        commit(0, 2, 1);

        assertThat(cluster.nodes.values())
                .allSatisfy(node -> assertThat(node.log.segments()).hasSize(1));
    }

    @Test
    void idleActiveSegmentIsRemovedOnTime() {
        write("a");
        commit(0, 1, 1);
        assertLocalRecords("a");
        assertThat(cluster.leader().partition.nextCleanupMs(cluster.wallMs))
                .isEqualTo(cluster.wallMs + LOCAL_RETENTION_MS);

        expire();

        assertThat(cluster.leader().log.sizeBytes()).isZero();
    }

    /// KAFKA-20609. <https://github.com/apache/kafka/pull/22873>
    @Test
    void futureTimestampDoesNotKeepUploadedRecordsOnDisk() {
        cluster.leader().produce("a", TestBatches.at(cluster.wallMs + 600_000, "a"), Acks.ALL);
        write("b");
        commit(0, 2, 1);
        assertLocalRecords("a", "b");

        expire();

        assertLocalRecords();
    }

    @Test
    void recordsThatExpiredRemotelyAreRemovedLocally() {
        write("a", "b");
        commit(1, 2, 1);

        assertLocalRecords("b");
    }

    @Test
    void newReplicaCopiesOnlyLocalRecordsAndKnowsRemoteEpochs() {
        write("a");
        cluster.elect(2, 1, 2, 3);
        write("b", "c");
        commit(0, 2, 2);
        expire();

        cluster.start(3, new SimulatedDisk());
        cluster.elect(2, 1, 2);
        cluster.advanceTime(1_000);
        cluster.elect(3, 1, 2, 3);
        cluster.settle();

        assertLocalRecords("c");
        assertThat(lookUp(new OffsetQuery.Earliest())).isZero();
        assertThat(lookUp(new OffsetQuery.EndOfEpoch(1))).isEqualTo(1);
    }

    /// Node 2 has adopted the leader's log start offset, and node 3 has copied it.
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void everyLeaderHoldsReadsIfARecoveryHasLostItsUploads(int nextLeader) {
        removeUploadedRecord();
        cluster.start(3, new SimulatedDisk());
        cluster.elect(1, 1, 2);
        cluster.advanceTime(1_000);

        cluster.remote = RemoteLogState.NONE;
        cluster.isHeldByRecovery = true;
        cluster.elect(nextLeader, 1, 2, 3);
        cluster.advanceTime(1_000);

        assertLocalRecords("b");
        assertThat(lookUpEarliest()).isInstanceOf(ListOffsetsOutcome.RemoteUnavailable.class);
        assertThat(cluster.leader().partition.status().logStartOffset()).isZero();
    }

    @Test
    void disablingTieringRaisesTheEarliestOffset() {
        removeUploadedRecord();

        cluster.remote = RemoteLogState.empty(2);
        cluster.publish();
        cluster.settle();

        assertThat(lookUp(new OffsetQuery.Earliest())).isEqualTo(1);
    }

    @Test
    void recoveryHoldsNoRecordsThatWereDeletedOnRequest() {
        removeUploadedRecord();
        cluster.remote = RemoteLogState.NONE;
        cluster.isHeldByRecovery = true;

        cluster.deletion = new DeletionBoundary(1, cluster.leaderEpoch);
        cluster.publish();
        cluster.settle();

        assertThat(lookUp(new OffsetQuery.Earliest())).isEqualTo(1);
    }

    @Test
    void followerRedirectsFetchOfRemoteOffset() {
        write("a", "b");
        commit(0, 1, 1);
        expire();
        var outcomes = new ArrayList<FetchOutcome>();

        var _ =
                cluster.node(2)
                        .partition
                        .fetch(
                                new FetchParams(
                                        0,
                                        100,
                                        OptionalInt.empty(),
                                        false,
                                        true,
                                        IsolationLevel.READ_UNCOMMITTED),
                                outcomes::add);

        assertThat(outcomes).singleElement().isInstanceOf(FetchOutcome.Rejected.class);
    }

    /// KAFKA-15241. The leader's log ends below, at or above the remote end.
    /// <https://github.com/apache/kafka/pull/14787>
    @ParameterizedTest
    @ValueSource(strings = {"x", "x y", "x y z"})
    void uncleanLeaderWithOtherRecordsRestartsAtRemoteEnd(String values) {
        diverge(values.split(" "));

        electUncleanly(1);
        write("d");

        assertLocalRecords("d");
        assertThat(cluster.leader().log.logStartOffset()).isEqualTo(2);
        assertThat(lookUp(new OffsetQuery.Earliest())).isZero();
        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(cluster.node(1).quarantined()).containsExactly(values.split(" "));
        assertThat(cluster.node(2).quarantined()).containsExactly("c");
    }

    /// The metadata has lost the remote log, so the leader writes other records below the others'
    /// start.
    @ParameterizedTest
    @ValueSource(strings = {"x y", "x y z"})
    void followerThatDivergesBelowItsStartCopiesTheWholeLog(String values) {
        diverge(values.split(" "));
        cluster.remote = RemoteLogState.NONE;

        electUncleanly(1);

        assertLocalRecords(values.split(" "));
        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(cluster.node(2).log.epochs()).isEqualTo(cluster.leader().log.epochs());
    }

    /// The leader has lost a committed record unnoticed, and has already removed its own at that
    /// offset.
    @Test
    void resetQuarantinesCommittedRecordThatTheLeaderNeverHad() {
        write("a");
        cluster.start(1, new SimulatedDisk());
        cluster.partition(1, 2, true);
        cluster.partition(1, 3, true);
        cluster.elect(1, 1);
        write("x", "y");
        commit(0, 2, 2);
        expire();

        cluster.heal();
        cluster.advanceTime(3_000);

        assertThat(cluster.node(2).quarantined()).containsExactly("a");
    }

    @Test
    void resetIsRepeatedOnceTheQuarantineHasSpace() {
        diverge("x");
        cluster.node(1).disk.limitTo(0);
        electUncleanly(1);
        assertThat(cluster.leader().partition.isLeader()).isFalse();
        assertThat(cluster.leader().partition.fault()).contains(PartitionStatus.Fault.FULL);
        assertThat(cluster.leader().records()).containsExactly("x");

        cluster.node(1).disk.limitTo(1L << 40);
        cluster.advanceTime(3_000);
        write("d");

        assertLocalRecords("d");
    }

    @Test
    void replicaFollowsLeaderThatWasElectedDuringItsReset() {
        diverge("x");
        cluster.node(1).syncsHeld = true;
        electUncleanly(1);
        write("rejected");
        assertThat(cluster.leader().outcomes.get("rejected"))
                .isInstanceOf(ProduceOutcome.Rejected.class);

        electUncleanly(2);
        cluster.node(1).syncsHeld = false;
        cluster.advanceTime(1_000);

        assertThat(cluster.node(1).records()).containsExactly("c");
    }

    @Test
    void attachedRemoteLogIsContinuedAtItsEnd() {
        cluster.remote = remote(5, 100, 7);
        cluster.leaderEpoch = 7;
        cluster.elect(1, 1, 2, 3);
        write();
        write("a");

        assertLocalRecords("a");
        assertThat(lookUp(new OffsetQuery.Earliest())).isEqualTo(5);
        assertThat(lookUp(new OffsetQuery.EndOfEpoch(7))).isEqualTo(100);
        assertThat(cluster.leader().partition.highWatermark()).isEqualTo(101);
    }

    @Test
    void remoteLogWithOtherRecordsAllowsNoLocalRetention() {
        write("a", "b");
        commit(1, 2, 0);
        expire();

        assertLocalRecords("a", "b");
        assertThat(cluster.leader().partition.tierStatus().orElseThrow().divergesFromRemote())
                .isTrue();
    }

    @Test
    void earlierDeletionHidesNoRemoteRecordAfterReset() {
        cluster.deletion = new DeletionBoundary(80, 1);
        cluster.remote = remote(50, 100, 2);
        cluster.leaderEpoch = 2;
        electUncleanly(1);

        assertThat(lookUp(new OffsetQuery.Earliest())).isEqualTo(50);
    }

    /// Leaves `values` on node 1, and a, b and c on the others, which have uploaded a and b.
    private void diverge(String... values) {
        cluster.partition(1, 2, true);
        cluster.partition(1, 3, true);
        write(values);
        cluster.elect(2, 2, 3);
        write("a", "b", "c");
        commit(0, 2, 2);
        expire();
    }

    /// Leaves a only in remote storage, and b only on the disks.
    private void removeUploadedRecord() {
        write("a", "b");
        commit(0, 1, 1);
        expire();
    }

    /// Sets the total retention to the size of so many records, and applies it.
    private void retainOnly(int records) {
        long recordBytes = cluster.leader().log.segments().getFirst().sizeBytes();
        cluster.logConfig =
                new LogConfig(
                        100,
                        1_000_000_000L,
                        4_096,
                        true,
                        new RetentionPolicy(-1, records * recordBytes),
                        cluster.logConfig.compaction());
        cluster.publish();
        cluster.settle();
        expire();
    }

    private ListOffsetsOutcome lookUpEarliest() {
        var outcomes = new ArrayList<ListOffsetsOutcome>();
        cluster.leader()
                .partition
                .listOffsets(new OffsetQuery.Earliest(), OptionalInt.empty(), outcomes::add);
        return outcomes.getFirst();
    }

    private void electUncleanly(int nodeId) {
        cluster.heal();
        cluster.uncleanEpoch = cluster.leaderEpoch + 1;
        cluster.elect(nodeId, nodeId);
        cluster.advanceTime(1_000);
    }

    private void write(String... values) {
        for (var value : values) {
            cluster.settle();
            cluster.leader().produce(value, TestBatches.of(value), Acks.ALL);
        }
        cluster.advanceTime(500);
    }

    private void commit(long startOffset, long endOffset, int lastEpoch) {
        cluster.remote = remote(startOffset, endOffset, lastEpoch);
        cluster.publish();
        cluster.settle();
    }

    private static RemoteLogState remote(long startOffset, long endOffset, int lastEpoch) {
        return new RemoteLogState(
                1, lastEpoch, 1, startOffset, endOffset, lastEpoch, 100, TestBatches.WALL_MS);
    }

    private void expire() {
        cluster.wallMs += LOCAL_RETENTION_MS + 1;
        cluster.leader().partition.cleanIfDue();
        cluster.settle();
    }

    private long lookUp(OffsetQuery query) {
        var outcomes = new ArrayList<ListOffsetsOutcome>();
        cluster.leader().partition.listOffsets(query, OptionalInt.empty(), outcomes::add);
        return ((ListOffsetsOutcome.Found) outcomes.getFirst()).offset();
    }

    private void assertLocalRecords(String... values) {
        assertThat(cluster.nodes.values())
                .allSatisfy(node -> assertThat(node.records()).containsExactly(values));
    }
}
