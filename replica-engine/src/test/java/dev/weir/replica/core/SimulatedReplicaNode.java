// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.OpenTransaction;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.replica.core.replication.LogResetPoint;
import dev.weir.replica.core.replication.PushedBatches;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/// One node of a [ReplicaGroupSimulation]: an in-memory log, its durable end offset, and the
/// replica state machine.
final class SimulatedReplicaNode implements ReplicaLogView {

    /// A record. Each one is a separate batch.
    record SimRecord(int epoch, int id) {}

    /// Records in transit to a follower.
    record Pushed(List<SimRecord> records) implements PushedBatches {

        @Override
        public ByteBuffer buffer() {
            return ByteBuffer.allocate(0);
        }

        @Override
        public int sizeBytes() {
            return records.size();
        }

        @Override
        public void release() {
            // The simulation does not track memory.
        }
    }

    /// The state of the push stream to one follower.
    static final class PushState {
        final ReplicaEffect.StartPush target;
        final int leaderEpoch;
        long next;
        boolean started;

        PushState(ReplicaEffect.StartPush target, int leaderEpoch) {
            this.target = target;
            this.leaderEpoch = leaderEpoch;
            this.next = target.fromOffset();
        }
    }

    final int id;

    // State on disk.
    long start;
    final ArrayList<SimRecord> records = new ArrayList<>();
    LeaderEpochHistory epochs = LeaderEpochHistory.empty();
    long durable;
    long savedHighWatermark;

    // State of the process.
    boolean up;
    UUID incarnation = new UUID(0, 0);
    @Nullable ReplicaStateMachine replica;
    final Map<Integer, PushState> pushStreams = new TreeMap<>();
    int generation;
    boolean flushing;
    boolean truncating;
    boolean registered;
    int imageVersion;

    SimulatedReplicaNode(int id) {
        this.id = id;
    }

    long end() {
        return start + records.size();
    }

    SimRecord at(long offset) {
        return records.get(Math.toIntExact(offset - start));
    }

    boolean holds(long offset, int recordId) {
        return offset < start || (offset < end() && at(offset).id() == recordId);
    }

    void append(SimRecord rec) {
        epochs = epochs.assign(rec.epoch(), end());
        records.add(rec);
    }

    void truncate(long offset) {
        generation++;
        records.subList(Math.toIntExact(offset - start), records.size()).clear();
        epochs = epochs.truncateFromEnd(offset);
        durable = Math.min(durable, offset);
        savedHighWatermark = Math.min(savedHighWatermark, offset);
    }

    void reset(long newStart, LeaderEpochHistory history) {
        generation++;
        records.clear();
        start = newStart;
        durable = newStart;
        epochs = history;
        savedHighWatermark = newStart;
    }

    void advanceLogStart(long newStart) {
        records.subList(0, Math.toIntExact(newStart - start)).clear();
        start = newStart;
    }

    ReplicaStateMachine replica() {
        var running = replica;
        if (running == null) {
            throw new AssertionError("node " + id + " is down");
        }
        return running;
    }

    @Override
    public SequenceCheck check(
            long producerId, short producerEpoch, int baseSequence, int recordCount, long nowMs) {
        return new SequenceCheck.InOrder();
    }

    @Override
    public TopicIdPartition partition() {
        return new TopicIdPartition(new UUID(1, 1), 0);
    }

    @Override
    public List<OpenTransaction> openTransactions() {
        return List.of();
    }

    @Override
    public long logStartOffset() {
        return start;
    }

    @Override
    public long lastStableOffset(long highWatermark) {
        return highWatermark;
    }

    @Override
    public int latestEpoch() {
        return epochs.latestEpoch().orElse(-1);
    }

    @Override
    public LeaderEpochHistory epochs() {
        return epochs;
    }

    @Override
    public LogResetPoint resetPoint() {
        return new LogResetPoint(
                start,
                ByteBuffer.wrap(epochs.truncateFromEnd(start).encode()),
                ByteBuffer.wrap(new byte[0]));
    }
}
