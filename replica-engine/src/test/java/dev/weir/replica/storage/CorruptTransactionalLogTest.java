// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.TransactionalReplica;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.Clocks;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.PartitionStatus.Fault;
import dev.weir.replica.ReplicaControllerChannel;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.shell.LocalPartition;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Tests that a follower replaces its log with a copy of the leader's if corrupt batches prevent it
/// from rebuilding its transaction state. In each test, the leader's and the follower's logs begin
/// with the same aborted transaction.
class CorruptTransactionalLogTest {

    private static final UUID CLUSTER = new UUID(1, 1);
    private static final TopicIdPartition ID = LogFixture.PARTITION;
    private static final Path PATH = Path.of("/data");
    private static final Path LOG_PATH = PATH.resolve(ID.directoryName());
    private static final long PRODUCER_ID = RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;
    private static final int IN_PRODUCER_ID = RecordBatchFormat.PRODUCER_ID_POSITION + 7;
    private static final int IN_MARKER = batch(0).remaining() + EndMarker.SIZE_BYTES - 9;

    private final Map<Integer, Node> running = new ConcurrentHashMap<>();
    private final Node leader = new Node(1);
    private final Node follower = new Node(2);

    @AfterEach
    void stop() {
        running.clear();
        leader.directory.close();
        follower.directory.close();
    }

    @Test
    void logWithSeveralWrongBitsInAProducerIdIsReplacedWhenItIsOpened() {
        follower.corrupt(IN_PRODUCER_ID);

        follower.assign(1, 1, List.of(1, 2));

        assertThat(follower.partition().fault()).contains(Fault.LOST);
        leader.assign(2, 1, List.of(1));
        follower.assign(2, 1, List.of(1));
        assertCopied();
    }

    @Test
    void onlyInSyncReplicaOpensWithCorruptRecords() {
        follower.corrupt(RecordBatchFormat.HEADER_BYTES + 5);

        follower.assign(1, 2, List.of(2));

        assertThat(follower.partition().fault()).contains(Fault.DAMAGED);
    }

    @Test
    void replicaWithCorruptRecordsOpensOnceNoOtherCanReplaceIt() {
        follower.corrupt(RecordBatchFormat.HEADER_BYTES + 5);
        follower.assign(1, 1, List.of(1, 2));
        assertThat(follower.partition().fault()).contains(Fault.LOST);

        follower.assign(2, 2, List.of(2));

        follower.awaitFault(Fault.DAMAGED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void truncationThatNeedsACorruptBatchReplacesTheLog(boolean isMarker) {
        follower.assign(1, 1, List.of(1));
        follower.corrupt(isMarker ? IN_MARKER : IN_PRODUCER_ID);

        leader.assign(2, 1, List.of(1));
        follower.assign(2, 1, List.of(1));

        follower.awaitFault(Fault.REFILLING);
        assertCopied();
    }

    @Test
    void logThatFailsItsTruncationIsKeptUntilTheReplicaHasLeftTheIsr() {
        follower.assign(1, 1, List.of(1, 2));
        follower.corrupt(IN_MARKER);

        leader.assign(2, 1, List.of(1, 2));
        follower.assign(2, 1, List.of(1, 2));

        follower.awaitFault(Fault.LOST);
        leader.assign(3, 1, List.of(1));
        follower.assign(3, 1, List.of(1));
        assertCopied();
    }

    private void assertCopied() {
        await("the copy").until(() -> follower.partition().status().logEndOffset() == 2);
        var log = ((LocalPartition) follower.partition()).log();
        assertThat(log.abortedIndex().overlapping(0, 2))
                .containsExactly(new AbortedTransaction(PRODUCER_ID, 0, 1));
        assertThat(log.scrub().isCorrupt()).isFalse();
        assertThat(log.directory().quarantine().pending(ID)).hasSize(1);
    }

    private static ByteBuffer batch(int epoch) {
        return TransactionalReplica.batch(PRODUCER_ID, epoch, 0, "a", new byte[1]);
    }

    /// A data directory that hands its messages directly to the other one.
    private final class Node implements ReplicaLinks {

        final SimulatedDisk disk = new SimulatedDisk();
        final AssignedReplica replica;
        final DataDirectory directory;

        Node(int id) {
            replica = new AssignedReplica(id, new UUID(9, id), new UUID(2, id), true);
            DataDirectory.format(
                    disk,
                    PATH,
                    PATH.resolve("metadata"),
                    new LogDirectoryIdentity(CLUSTER, id, replica.directoryId()));
            try (var logs =
                            LogDirectory.open(
                                    disk,
                                    PATH,
                                    LogDirectoryConfig.DEFAULT,
                                    Runnable::run,
                                    new AtomicLong()::incrementAndGet);
                    var log = PartitionLog.open(logs, ID, LogConfig.DEFAULT, 0)) {
                log.append(batch(0), 0, 0);
                log.append(EndMarker.encode(PRODUCER_ID, (short) 1, false, 1_000), 0, 0);
                if (id == 2) {
                    // Truncating the start of a transaction requires a replay.
                    log.append(batch(1), 0, 0);
                }
                LogFixture.flush(log);
            }
            var ports = new PartitionDependencies(this, ReplicaControllerChannel.NONE);
            directory =
                    DataDirectory.open(
                            DataDirectoryConfig.of(PATH, CLUSTER, id, 2),
                            new DataDirectory.Environment(
                                    disk,
                                    new BootId("boot-1"),
                                    Clocks.SYSTEM,
                                    replica.incarnation(),
                                    new DirectoryDependencies(ports, _ -> {})));
            directory.onRegistered(1);
            running.put(id, this);
        }

        void assign(int epoch, int leaderId, List<Integer> isr) {
            var assignment =
                    AssignmentBuilder.of(List.of(leader.replica, follower.replica))
                            .leader(leaderId)
                            .epochs(epoch, epoch)
                            .isr(isr)
                            .build();
            var change =
                    new ReplicaAssignmentChange.Assigned(
                            ID, assignment, PartitionConfig.DEFAULT, LogConfig.DEFAULT);
            directory.partitions().apply(epoch, List.of(change));
        }

        Partition partition() {
            return directory.partitions().find(ID).orElseThrow();
        }

        void corrupt(int position) {
            var segment = LOG_PATH.resolve(SegmentFileNames.of(0, SegmentFileNames.LOG));
            assertThat(disk.corrupt(segment, position, 0x07)).isTrue();
        }

        /// Runs the periodic file check instead of waiting for its timer.
        void awaitFault(Fault fault) {
            var repairs = ((DirectoryPartitionRegistry) directory.partitions()).repairs();
            await("the fault " + fault)
                    .until(
                            () -> {
                                repairs.checkFiles();
                                return partition().fault().equals(Optional.of(fault));
                            });
        }

        @Override
        public void send(
                int toNode, ReplicationLane lane, TopicIdPartition id, ReplicaMessage message) {
            var to = running.get(toNode);
            if (to != null
                    && to.directory.partitions().find(id).orElse(null)
                            instanceof LocalPartition local) {
                local.receive(replica.nodeId(), lane, message);
            } else {
                NONE.send(toNode, lane, id, message);
            }
        }

        @Override
        public boolean isWritable(int toNode, ReplicationLane lane, Runnable onWritable) {
            return true;
        }
    }
}
