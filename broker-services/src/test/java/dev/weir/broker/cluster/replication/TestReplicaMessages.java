// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;

import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/// Creates sample replication messages for tests.
final class TestReplicaMessages {

    static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(3, -4), 5);
    static final ReplicationSessionId SESSION = new ReplicationSessionId(new UUID(-7, 8), 9);

    private TestReplicaMessages() {}

    static ReplicaMessage.OpenSession open(ReplicationLane lane) {
        return new ReplicaMessage.OpenSession(SESSION, 2, new UUID(10, -11), lane, 12, -1, 7, true);
    }

    static ReplicaMessage.Ack ack(long end) {
        return new ReplicaMessage.Ack(SESSION, 2, end, end - 1, end - 2, true);
    }

    static ReplicaMessage.Push push(long baseOffset, PushedBatches batches) {
        return new ReplicaMessage.Push(SESSION, 2, baseOffset, batches, 14, 15);
    }

    /// Pushed batches that are off-heap, like those of a mapped segment, and count how often they
    /// are released.
    static final class Bytes implements PushedBatches {

        final AtomicInteger releases = new AtomicInteger();
        private final ByteBuffer bytes;

        Bytes(int size, int seed) {
            bytes = ByteBuffer.allocateDirect(size);
            for (var i = 0; i < size; i++) {
                bytes.put(i, (byte) (seed + i));
            }
        }

        @Override
        public ByteBuffer buffer() {
            return bytes.asReadOnlyBuffer();
        }

        @Override
        public int sizeBytes() {
            return bytes.remaining();
        }

        @Override
        public void release() {
            releases.incrementAndGet();
        }
    }
}
