// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import static dev.weir.broker.cluster.replication.TestReplicaMessages.SESSION;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.replication.LogFingerprint;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaAssignmentChange;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests how [LocalReplicaInbox] responds to requests for partitions that this node does not have.
class LocalReplicaInboxTest {
    private static final int FOLLOWER = 2;
    private static final int LEADER_EPOCH = 3;
    private static final ReplicaMessage OPEN =
            new ReplicaMessage.OpenSession(
                    SESSION,
                    LEADER_EPOCH,
                    new UUID(2, 2),
                    ReplicationLane.IN_SYNC,
                    0,
                    -1,
                    0,
                    false,
                    0,
                    ReplicaMessage.OpenSession.RECONCILED,
                    LogFingerprint.NONE);

    private final List<ReplicaMessage> sent = new ArrayList<>();
    private final NoPartitions partitions = new NoPartitions();
    private final LocalReplicaInbox inbox = new LocalReplicaInbox(partitions, new RecordingLinks());

    @Test
    void requestIsRejectedOnceAndOnlyAfterTheNextMetadataChange() {
        open(0);
        open(0);
        assertThat(sent).isEmpty();

        partitions.apply(1, List.of());
        partitions.apply(2, List.of());

        assertThat(sent).containsExactly(new ReplicaMessage.Rejected(SESSION, LEADER_EPOCH));
    }

    @Test
    void requestsBeyondTheLimitAreRejectedAtOnce() {
        for (int i = 0; i < LocalReplicaInbox.MAX_WAITING_REQUESTS + 3; i++) {
            open(i);
        }

        assertThat(sent).hasSize(3);
    }

    private void open(int index) {
        var partition = new TopicIdPartition(new UUID(1, 1), index);
        inbox.receive(FOLLOWER, ReplicationLane.IN_SYNC, partition, OPEN);
    }

    private final class RecordingLinks implements ReplicaLinks {
        @Override
        public void send(
                int toNode,
                ReplicationLane lane,
                TopicIdPartition partition,
                ReplicaMessage message) {
            sent.add(message);
        }

        @Override
        public boolean isWritable(int toNode, ReplicationLane lane, Runnable onWritable) {
            return true;
        }
    }

    private static final class NoPartitions implements PartitionRegistry {
        private final List<Runnable> listeners = new ArrayList<>();

        @Override
        public Optional<Partition> find(TopicIdPartition id) {
            return Optional.empty();
        }

        @Override
        public Collection<Partition> all() {
            return List.of();
        }

        @Override
        public void apply(long metadataOffset, List<ReplicaAssignmentChange> changes) {
            listeners.forEach(Runnable::run);
        }

        @Override
        public void addApplyListener(Runnable listener) {
            listeners.add(listener);
        }
    }
}
