// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;

/// A simulated group member that uses the protocol of `group.proto` directly, as a plain gRPC
/// client would. On each assignment it stops reading the revoked partitions, commits and
/// acknowledges.
///
/// It also models a worker thread that may commit offsets after their partition has been revoked.
final class SimGrpcStubMember extends SimGroupClient {

    private static final int JOIN_TIMEOUT_MS = 3_000;

    /// Offsets that the worker thread commits after the revocation.
    ///
    /// @param epoch the member epoch in which it started processing
    private record LateCommit(long epoch, SortedMap<TopicIdPartition, Long> offsets) {}

    private @Nullable SimGroupStream stream;
    private String memberId = "";
    private long epoch;
    private boolean isJoined;
    private long joinedAtMs;
    private long requests;
    private final Map<Long, SortedMap<TopicIdPartition, CommittedOffset>> sent = new HashMap<>();
    private final Queue<LateCommit> lateCommits = new ArrayDeque<>();

    SimGrpcStubMember(GroupSimulation simulation, Profile profile) {
        super(simulation, profile);
    }

    @Override
    void begin() {
        resetMembership();
        open();
    }

    /// Discards the membership, so that the next join is as a new member.
    private void resetMembership() {
        memberId = "";
        epoch = 0;
        lateCommits.clear();
    }

    private void open() {
        isJoined = false;
        sent.clear();
        joinedAtMs = engine.nowMs();
        stream = join(memberId);
    }

    @Override
    @Nullable SimGroupStream stream() {
        return stream;
    }

    @Override
    void poll() {
        readPositions.read();
        if (isJoined && engine.nextInt(4) == 0) {
            commit(epoch, readPositions.offsetsToCommit(readPositions.partitions()));
        }
        if (isJoined && !lateCommits.isEmpty() && engine.nextInt(8) == 0) {
            var finished = lateCommits.remove();
            simulation.counters().lateCommits++;
            commit(finished.epoch(), finished.offsets());
        }
        if (!isJoined && stream != null && engine.nowMs() - joinedAtMs > JOIN_TIMEOUT_MS) {
            stream.close();
            open();
        }
    }

    private void commit(long knownEpoch, SortedMap<TopicIdPartition, Long> positions) {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        positions.forEach(
                (partition, offset) ->
                        offsets.put(
                                partition,
                                readPositions.markedOffset(memberId, partition, offset)));
        long request = ++requests;
        sent.put(request, offsets);
        if (stream != null) {
            stream.send(number -> new GroupEvent.Committed(number, request, knownEpoch, offsets));
        }
    }

    @Override
    void close() {
        if (stream != null && isJoined) {
            stream.send(GroupEvent.Left::new);
        }
        exit();
    }

    @Override
    boolean isWaitingSince(long ms) {
        return false;
    }

    @Override
    public void onEffect(SimGroupStream from, GroupEffect effect) {
        if (from != stream) {
            return;
        }
        switch (effect) {
            case GroupEffect.Assigned assigned -> applyAssignment(assigned);
            case GroupEffect.StreamCommitResponse(_, long request, var rejected) -> {
                var offsets = sent.remove(request);
                if (offsets != null) {
                    rejected.forEach(offsets::remove);
                    offsets.values().forEach(simulation.checker()::onCommitAcknowledged);
                }
            }
            case GroupEffect.StreamEnded _,
                    GroupEffect.MemberLeft _,
                    GroupEffect.Response _,
                    GroupEffect.SendMessage _,
                    GroupEffect.RunShareTask _ ->
                    throw new IllegalStateException("unexpected effect for a member: " + effect);
        }
    }

    private void applyAssignment(GroupEffect.Assigned assigned) {
        var revoked = readPositions.partitions();
        assigned.partitions()
                .forEach(assignedPartition -> revoked.remove(assignedPartition.partition()));
        isJoined = true;
        memberId = assigned.memberId();
        if (!revoked.isEmpty()) {
            var last = readPositions.offsetsToCommit(revoked);
            if (engine.nextInt(2) == 0) {
                lateCommits.add(new LateCommit(epoch, last));
            } else {
                commit(assigned.epoch(), last);
            }
            readPositions.stopReading(revoked);
        }
        epoch = assigned.epoch();
        if (stream != null) {
            stream.send(number -> new GroupEvent.Acknowledged(number, assigned.epoch()));
        }
        for (var assignedPartition : assigned.partitions()) {
            if (!readPositions.partitions().contains(assignedPartition.partition())) {
                readPositions.startReading(
                        memberId,
                        assignedPartition.partition(),
                        assignedPartition.committedOffset());
            }
        }
    }

    @Override
    public void onEnded(SimGroupStream ended, @Nullable GroupError reason) {
        if (ended != stream) {
            return;
        }
        stream = null;
        isJoined = false;
        switch (reason) {
            case null -> {}
            case UNKNOWN_MEMBER, REBALANCE_TIMED_OUT, MEMBER_MOVED -> {
                readPositions.stopReading(readPositions.partitions());
                resetMembership();
            }
            case DISK_RESERVE_LOW, TRANSACTIONS_RECOVERING -> {}
            case INSTANCE_ID_IN_USE,
                    GROUP_FULL,
                    COORDINATOR_FULL,
                    GROUP_NOT_EMPTY,
                    WRONG_GROUP_TYPE,
                    UNKNOWN_PARTITION,
                    GROUP_TYPE_MISMATCH,
                    UNKNOWN_GROUP,
                    NOT_OWNER,
                    POSITION_CHANGED,
                    OFFSETS_PENDING,
                    FENCED_EPOCH -> {
                simulation.counters().rejectedMembers++;
                exit();
                return;
            }
        }
        engine.scheduleOn(this, 20 + engine.nextInt(200), "rejoin", this::open);
    }
}
