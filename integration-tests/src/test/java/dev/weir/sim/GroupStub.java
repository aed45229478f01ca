// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupRefusal;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;

/// A member on a stub and a loop, as `group.proto` has it: stops reading what an assignment does
/// not list, commits, acknowledges. A second thread processes for it, and may commit what it had at
/// hand when the partition is gone already.
final class GroupStub extends GroupClient {

    private static final int JOIN_TIMEOUT_MS = 3_000;

    /// What the second thread has finished.
    ///
    /// @param epoch that it knew when it began
    private record Late(long epoch, SortedMap<TopicIdPartition, Long> offsets) {}

    private @Nullable GroupStream stream;
    private String memberId = "";
    private long epoch;
    private boolean isJoined;
    private long joinedAtMs;
    private long requests;
    private final Map<Long, SortedMap<TopicIdPartition, CommittedOffset>> sent = new HashMap<>();
    private final Queue<Late> late = new ArrayDeque<>();

    GroupStub(GroupSimulation simulation, Profile profile) {
        super(simulation, profile);
    }

    @Override
    void begin() {
        forget();
        open();
    }

    /// What was known of the membership is worth nothing.
    private void forget() {
        memberId = "";
        epoch = 0;
        late.clear();
    }

    private void open() {
        isJoined = false;
        sent.clear();
        joinedAtMs = engine.nowMs();
        stream = join(memberId);
    }

    @Override
    @Nullable GroupStream stream() {
        return stream;
    }

    @Override
    void poll() {
        readings.read();
        if (isJoined && engine.below(4) == 0) {
            commit(epoch, readings.positions(readings.partitions()));
        }
        if (isJoined && !late.isEmpty() && engine.below(8) == 0) {
            var finished = late.remove();
            simulation.tally().lateCommits++;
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
                        offsets.put(partition, readings.marked(memberId, partition, offset)));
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
    public void onEffect(GroupStream from, GroupEffect effect) {
        if (from != stream) {
            return;
        }
        switch (effect) {
            case GroupEffect.Assigned assigned -> obey(assigned);
            case GroupEffect.CommitAnswered(_, long request, var refused) -> {
                var offsets = sent.remove(request);
                if (offsets != null) {
                    refused.forEach(offsets::remove);
                    offsets.values().forEach(simulation.checker()::acknowledged);
                }
            }
            case GroupEffect.StreamEnded _, GroupEffect.Departed _, GroupEffect.Answer _ ->
                    throw new IllegalStateException("not for a member: " + effect);
        }
    }

    private void obey(GroupEffect.Assigned assigned) {
        var gone = readings.partitions();
        assigned.partitions().forEach(given -> gone.remove(given.partition()));
        isJoined = true;
        memberId = assigned.memberId();
        if (!gone.isEmpty()) {
            var last = readings.positions(gone);
            if (engine.below(2) == 0) {
                late.add(new Late(epoch, last));
            } else {
                commit(assigned.epoch(), last);
            }
            readings.end(gone);
        }
        epoch = assigned.epoch();
        if (stream != null) {
            stream.send(number -> new GroupEvent.Acknowledged(number, assigned.epoch()));
        }
        for (var given : assigned.partitions()) {
            if (!readings.partitions().contains(given.partition())) {
                readings.begin(memberId, given.partition(), given.committedOffset());
            }
        }
    }

    @Override
    public void onEnded(GroupStream ended, @Nullable GroupRefusal why) {
        if (ended != stream) {
            return;
        }
        stream = null;
        isJoined = false;
        switch (why) {
            case null -> {}
            case UNKNOWN_MEMBER, REBALANCE_TIMED_OUT, MEMBER_MOVED -> {
                readings.end(readings.partitions());
                forget();
            }
            case INSTANCE_ID_IN_USE,
                    GROUP_FULL,
                    COORDINATOR_FULL,
                    GROUP_NOT_EMPTY,
                    OTHER_KIND,
                    UNKNOWN_GROUP,
                    FENCED_EPOCH -> {
                simulation.tally().turnedAway++;
                exit();
                return;
            }
        }
        engine.on(this, 20 + engine.below(200), "join again", this::open);
    }
}
