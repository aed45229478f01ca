// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static dev.weir.replica.core.partition.PartitionAssignment.NO_LEADER;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.record.RecordBatch;
import dev.weir.replica.Clocks;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.TestBatches;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Tests that a deleted key does not reappear when a new replica (node 1) restarts while it is
/// copying a compacted partition.
///
/// Offsets 0 to 3 hold the value `first`, the value `deleted`, a tombstone for the key of
/// `deleted`, and the value `last`. Node 2 has all four records, and has sent offsets 0 and 1 to
/// node 1. On node 3, compaction has removed offsets 1 and 2. If node 1 continued its copy from
/// node 3, it would miss the tombstone and keep `deleted` forever.
///
/// By default, the leaders in these tests do not tell followers up to which offset tombstones have
/// been removed.
@Tag("long")
class InitialCopyRecoveryTest {

    private static final UUID CLUSTER = new UUID(1, 1);
    private static final TopicIdPartition ID = new TopicIdPartition(new UUID(3, 3), 0);

    private static final LogConfig COMPACTED =
            new LogConfig(
                    1 << 20,
                    60_000,
                    4_096,
                    true,
                    RetentionPolicy.FOREVER,
                    new CompactionConfig(true, 0, 0, CompactionConfig.NO_MAX_LAG));

    @TempDir private Path path;
    private final RecordingLinks links = new RecordingLinks();
    private DataDirectory directory;
    private int metadataOffset;
    private boolean hasPurgeOffsets;

    @BeforeEach
    void copyFirstTwoRecords() {
        DataDirectory.format(
                path,
                path.resolve("metadata"),
                new LogDirectoryIdentity(CLUSTER, 1, replica(1).directoryId()));
        directory = open();
        apply(1, 2, 2, 3);
        push(2, 1, 0, "a", "first");
        push(2, 1, 1, "b", "deleted");
    }

    @AfterEach
    void close() {
        directory.close();
    }

    @Test
    void deletedKeyStaysDeletedIfLeaderChangesWhileNodeIsDown() {
        restart();
        apply(2, 3, 2, 3);

        assertThat(valuesAfterCopyFromNode3(2)).containsExactly("first", "last");
    }

    @Test
    void copyContinuesAfterRestartUntilLeaderChanges() {
        restart();
        apply(1, 2, 2, 3);
        assertThat(awaitSession(1).fetchOffset()).isEqualTo(2);

        apply(2, 3, 2, 3);

        assertThat(valuesAfterCopyFromNode3(2)).containsExactly("first", "last");
    }

    @Test
    void onlyACopyThatBeganBeforeTheUpgradeWasFinalizedStartsAgain() {
        hasPurgeOffsets = true;
        apply(2, 3, 2, 3);
        assertThat(awaitSession(2).fetchOffset()).isZero();
        push(3, 2, 0, "a", "first");

        apply(3, 2, 2, 3);

        assertThat(awaitSession(3).fetchOffset()).isEqualTo(1);
    }

    @Test
    void gapInTheCopyRaisesThePurgeOffset() {
        push(2, 1, 7, "c", "last");

        restart();
        apply(1, 2, 2, 3);

        assertThat(awaitSession(1).purgeOffset()).isEqualTo(7);
    }

    @Test
    void copyIsKeptAfterRestartUntilPartitionHasLeader() {
        restart();
        apply(2, NO_LEADER, 3);
        assertThat(partition().status().logEndOffset()).isEqualTo(2);

        apply(3, 3, 3);

        assertThat(awaitSession(3).fetchOffset()).isZero();
    }

    @Test
    void copyStartsAgainIfMarkerIsCorrupt() throws IOException {
        Files.writeString(path.resolve(ID.directoryName()).resolve("initial-copy"), "corrupt");

        restart();
        apply(1, 2, 2, 3);

        assertThat(awaitSession(1).fetchOffset()).isZero();
    }

    @Test
    void logThatJoinedIsrWhileNodeWasDownIsKeptAfterLaterRestart() {
        restart();
        apply(2, 3, 1, 2, 3);

        restart();
        apply(3, 2, 2, 3);

        assertThat(awaitSession(3).fetchOffset()).isEqualTo(2);
    }

    /// Completes the copy, makes node 1 the leader, and returns the values that it serves.
    private List<String> valuesAfterCopyFromNode3(int leaderEpoch) {
        if (awaitSession(leaderEpoch).fetchOffset() == 0) {
            push(3, leaderEpoch, 0, "a", "first");
        }
        push(3, leaderEpoch, 3, "c", "last");
        apply(leaderEpoch + 1, 1, 1);
        await().until(
                        () ->
                                partition().status().leading()
                                        && partition().status().highWatermark() == 4);
        var result = new CompletableFuture<FetchOutcome>();
        partition()
                .fetch(
                        new FetchParams(
                                0,
                                1 << 20,
                                OptionalInt.empty(),
                                true,
                                IsolationLevel.READ_COMMITTED),
                        result::complete);
        var slice = ((FetchOutcome.Data) result.orTimeout(20, TimeUnit.SECONDS).join()).slice();
        try {
            return TestBatches.values(slice.buffer());
        } finally {
            slice.release();
        }
    }

    private DataDirectory open() {
        var opened =
                DataDirectory.open(
                        DataDirectoryConfig.of(path, CLUSTER, 1, 2),
                        new DataDirectory.Environment(
                                new RealDisk(),
                                new BootId("boot"),
                                Clocks.SYSTEM,
                                new UUID(9, ++metadataOffset),
                                new DirectoryDependencies(
                                        new PartitionDependencies(
                                                links, PartitionDependencies.NONE.controller()),
                                        _ -> {})));
        opened.onRegistered(metadataOffset);
        return opened;
    }

    private void restart() {
        directory.close();
        links.session = new CompletableFuture<>();
        directory = open();
    }

    private static AssignedReplica replica(int nodeId) {
        return new AssignedReplica(nodeId, new UUID(8, nodeId), new UUID(7, nodeId), true);
    }

    private void apply(int leaderEpoch, int leaderId, Integer... isr) {
        var assignment =
                AssignmentBuilder.of(replica(2), replica(3), replica(1))
                        .replicationFactor(2)
                        .leader(leaderId)
                        .isr(List.of(isr))
                        .epochs(leaderEpoch, ++metadataOffset)
                        .build();
        var change =
                new ReplicaAssignmentChange.Assigned(
                        ID, assignment, PartitionConfig.DEFAULT, COMPACTED, false, hasPurgeOffsets);
        directory.partitions().apply(metadataOffset, List.of(change));
    }

    private LocalPartition partition() {
        return (LocalPartition) directory.partitions().find(ID).orElseThrow();
    }

    private ReplicaMessage.OpenSession awaitSession(int leaderEpoch) {
        await().until(
                        () ->
                                links.session.isDone()
                                        && links.session.join().leaderEpoch() == leaderEpoch);
        return links.session.join();
    }

    /// Replicates one record of epoch 1, and waits until it is appended. Repeats the push if the
    /// session times out first.
    private void push(int leaderId, int leaderEpoch, long offset, String key, String value) {
        var batch = TestBatches.keyed(key, value);
        RecordBatch.stamp(batch, batch.position(), offset, 1);
        while (partition().status().logEndOffset() <= offset) {
            var open = awaitSession(leaderEpoch);
            long end = partition().status().logEndOffset();
            var push =
                    new ReplicaMessage.Push(
                            open.session(), leaderEpoch, end, new Batch(batch.duplicate()), 4, 0);
            partition().receive(leaderId, open.lane(), push);
            await().until(
                            () ->
                                    partition().status().logEndOffset() > offset
                                            || !open.equals(links.session.join()));
        }
    }

    private static final class Batch implements PushedBatches {
        private final ByteBuffer bytes;

        Batch(ByteBuffer bytes) {
            this.bytes = bytes;
        }

        @Override
        public ByteBuffer buffer() {
            return bytes;
        }

        @Override
        public int sizeBytes() {
            return bytes.remaining();
        }

        @Override
        public void release() {
            // The buffer is on the heap.
        }
    }

    /// Records the last session that the follower opened.
    private static final class RecordingLinks implements ReplicaLinks {
        private volatile CompletableFuture<ReplicaMessage.OpenSession> session =
                new CompletableFuture<>();

        @Override
        public void send(
                int toNode,
                ReplicationLane lane,
                TopicIdPartition partition,
                ReplicaMessage message) {
            if (message instanceof ReplicaMessage.OpenSession open) {
                session = CompletableFuture.completedFuture(open);
            }
        }

        @Override
        public boolean isWritable(int toNode, ReplicationLane lane, Runnable onWritable) {
            return false;
        }
    }
}
