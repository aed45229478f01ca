// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.log.LogConfig;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.quarantine.QuarantineReader;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.replication.ReplicaMessage;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests replication between two replicas that have different records for the same leader epoch.
/// This can happen when the recovery of a failed metadata quorum loses recent metadata, so that the
/// controller assigns an epoch a second time. In these tests, both logs start with the record
/// `common`, and differ only after it.
class EpochCollisionTest {

    private final InMemoryReplicaCluster cluster = new InMemoryReplicaCluster(2);
    private SimulatedDisk common = new SimulatedDisk();

    @BeforeEach
    void writeCommonRecord() {
        cluster.logConfig =
                new LogConfig(
                        1_000,
                        1_000_000_000L,
                        4_096,
                        true,
                        RetentionPolicy.FOREVER,
                        new CompactionConfig(true, 0, 0, CompactionConfig.NO_MAX_LAG));
        writeEpoch(batches("common"));
        common = copy(cluster.node(1).disk);
    }

    /// A bar separates the records of one leader epoch from those of the next.
    @ParameterizedTest
    @CsvSource({
        "a b,     x y,     x y",
        "a b c,   x,       x",
        "a,       x y z,   x y z",
        "same a,  same x,  same x",
        "a same,  x same,  x same",
        "a|b,     x|y,     y x",
        "a b|c,   x|y z,   y z x",
        "a|b,     a|y,     y",
    })
    void followerQuarantinesTheRecordsOfTheOtherHistory(
            String leaderEpochs, String followerEpochs, String expectedInQuarantine) {
        recover(history(leaderEpochs), history(followerEpochs));

        assertFollowerIsInSync();
        assertThat(quarantined()).containsExactlyInAnyOrder(expectedInQuarantine.split(" ", -1));
    }

    @Test
    void collisionIsFoundAboveTheEpochsThatTheRecoverySkips() {
        int sharedEpoch = 2 * RecoveredLeaderEpochs.SKIPPED;
        restoreCommonState(sharedEpoch - 1);
        writeEpoch(batches("lost"));
        var lost = copy(cluster.node(1).disk);
        restoreCommonState(sharedEpoch - 1);
        writeEpoch(batches("kept"));

        cluster.start(2, lost);
        cluster.elect(1, 1);
        cluster.advanceTime(2_000);

        assertFollowerIsInSync();
        assertThat(cluster.node(2).records()).containsExactly("common", "kept");
    }

    @ParameterizedTest
    @CsvSource({"a b|c, a b|c", "a b|c, a"})
    void followerOfTheSameHistoryKeepsItsLog(String leaderEpochs, String followerEpochs) {
        recover(history(leaderEpochs), history(followerEpochs));

        assertFollowerKeptItsLog();
    }

    /// Compaction empties the epoch's first batch, and removes the one at the follower's end.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void compactionNeitherHidesNorCausesADifference(boolean isSameHistory) {
        restoreCommonState(1);
        writeEpoch(overwrites(isSameHistory ? 7 : 8, 3));
        var follower = copy(cluster.node(1).disk);
        restoreCommonState(1);
        writeEpoch(overwrites(7, 50));
        var log = cluster.node(1).log;
        var task =
                log.beginCompaction(
                                log.durableEndOffset(),
                                TestBatches.WALL_MS,
                                false,
                                () -> true,
                                _ -> {})
                        .orElseThrow();
        do {
            task.run();
        } while (log.complete(task));
        assertThat(cluster.node(1).records()).doesNotContain("v0", "v2");

        recover(copy(cluster.node(1).disk), follower);

        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2);
        assertThat(quarantined()).isEqualTo(isSameHistory ? List.of() : List.of("v0", "v1", "v2"));
    }

    @Test
    void sessionOpensAfterReadsThatOutlastTheFollowersTimeout() {
        var disk = history("a b");
        cluster.start(1, copy(disk));
        cluster.start(2, disk);
        cluster.node(1).readersHeld = true;
        electAfterRecovery();
        assertThat(cluster.node(1).readers).hasSizeGreaterThan(1);
        assertThat(cluster.isr).containsExactly(1);

        cluster.node(1).readersHeld = false;
        cluster.settle();

        assertFollowerKeptItsLog();
    }

    private void assertFollowerKeptItsLog() {
        assertFollowerIsInSync();
        assertThat(cluster.delivered)
                .noneMatch(ReplicaMessage.Diverged.class::isInstance)
                .noneMatch(ReplicaMessage.Reset.class::isInstance);
        assertThat(quarantined()).isEmpty();
    }

    private void assertFollowerIsInSync() {
        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2);
        assertThat(cluster.node(2).records()).isEqualTo(cluster.node(1).records());
    }

    /// Returns the disk of a replica that has written these epochs after the common record.
    private SimulatedDisk history(String epochs) {
        restoreCommonState(1);
        for (var values : epochs.split("\\|", -1)) {
            writeEpoch(batches(values));
        }
        return copy(cluster.node(1).disk);
    }

    private void restoreCommonState(int leaderEpoch) {
        cluster.start(1, copy(common));
        cluster.start(2, copy(common));
        cluster.leaderEpoch = leaderEpoch;
    }

    private void writeEpoch(Stream<ByteBuffer> batches) {
        cluster.elect(1, 1, 2);
        produce(batches);
    }

    private void produce(Stream<ByteBuffer> batches) {
        cluster.settle();
        batches.forEach(
                batch -> {
                    cluster.leader().produce("record", batch, Acks.ALL);
                    cluster.settle();
                });
    }

    /// The batches differ only in their records, and not in their timestamps or producers.
    private static Stream<ByteBuffer> batches(String values) {
        return Stream.of(values.split(" ", -1)).map(value -> TestBatches.keyed(value, value));
    }

    /// Returns batches with one key, of which only the first has a producer id.
    private static Stream<ByteBuffer> overwrites(long producerId, int count) {
        return Stream.concat(
                Stream.of(TestBatches.keyedSequenced(producerId, "key", "v0")),
                IntStream.range(1, count).mapToObj(i -> TestBatches.keyed("key", "v" + i)));
    }

    private void recover(SimulatedDisk leader, SimulatedDisk follower) {
        cluster.start(1, leader);
        cluster.start(2, follower);
        electAfterRecovery();
    }

    private void electAfterRecovery() {
        cluster.delivered.clear();
        cluster.leaderEpoch += RecoveredLeaderEpochs.SKIPPED;
        cluster.uncleanEpoch = cluster.leaderEpoch + 1;
        cluster.elect(1, 1);
        cluster.advanceTime(2_000);
    }

    private static SimulatedDisk copy(SimulatedDisk disk) {
        return disk.crashed(CrashPolicy.all());
    }

    private List<String> quarantined() {
        var directory = cluster.node(2).directory;
        var values = new ArrayList<String>();
        for (var entry : directory.quarantine().list()) {
            for (var next = Optional.of(QuarantineReader.Cursor.START); next.isPresent(); ) {
                var page = directory.reader(entry).read(next.get());
                values.addAll(TestBatches.values(page.batches()));
                next = page.next();
            }
        }
        return values;
    }
}
