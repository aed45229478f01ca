// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.CoordinatorResponseListener;
import dev.weir.broker.group.core.CoordinatorTimestamp;
import dev.weir.broker.group.core.GroupCoordinatorShard;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupStateRecord;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/// Runs the real [GroupCoordinatorShard] for one leader epoch, standing in for `ShardRuntime` and
/// `OffsetsPartitionLog`.
final class SimShardRuntime {

    private enum Stage {
        READING,
        AWAITING_METADATA,
        COORDINATING,
        ENDED
    }

    private final GroupSimulation simulation;
    private final SimulationEngine engine;
    private final SimCoordinatorNode node;
    private final int epoch;
    private final GroupCoordinatorShard groups;
    private final MemberRemovalChecker removalChecker;
    private final Map<Long, CoordinatorResponseListener> listeners = new HashMap<>();
    private Stage stage = Stage.READING;
    private long metadataOffset;

    SimShardRuntime(GroupSimulation simulation, SimCoordinatorNode node, int epoch) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.node = node;
        this.epoch = epoch;
        this.groups = new GroupCoordinatorShard(simulation.plan().settings());
        this.removalChecker = new MemberRemovalChecker(simulation.plan().settings());
    }

    int epoch() {
        return epoch;
    }

    boolean isCoordinating() {
        return stage == Stage.COORDINATING;
    }

    void start() {
        simulation.log().read(node, epoch, this::replay);
    }

    private void replay(List<SimOffsetsLog.Entry> entries) {
        if (stage == Stage.ENDED) {
            return;
        }
        for (var entry : entries) {
            groups.replay(entry.record());
            metadataOffset = Math.max(metadataOffset, entry.metadataOffset());
        }
        if (simulation.log().isCurrentEpoch(epoch)) {
            simulation.checker().compare(groups.groups(), "after a replay");
        }
        stage = Stage.AWAITING_METADATA;
        follow(node.image());
    }

    void follow(ClusterImage image) {
        if (stage == Stage.AWAITING_METADATA && image.offset() >= metadataOffset) {
            begin(image);
        } else if (stage == Stage.COORDINATING && image.offset() > metadataOffset) {
            metadataOffset = image.offset();
            applyOutput(groups.onMetadataChanged(image, time()));
        }
    }

    private void begin(ClusterImage image) {
        engine.trace("node " + node.id() + " coordinates in epoch " + epoch);
        simulation.counters().coordinators++;
        stage = Stage.COORDINATING;
        metadataOffset = image.offset();
        removalChecker.begin(groups.groups(), engine.nowMs());
        applyOutput(groups.onLoaded(image, time()));
    }

    /// Passes an event to the shard and registers the listener for its responses.
    void submit(String group, long number, GroupEvent event, CoordinatorResponseListener listener) {
        if (event instanceof GroupEvent.Disconnected) {
            listeners.remove(number);
        } else {
            listeners.put(number, listener);
        }
        if (!(event instanceof GroupEvent.Committed)) {
            trace(event);
        }
        var output = groups.handle(group, event, time());
        removalChecker.onEvent(event, groups::groups, engine.nowMs());
        applyOutput(output);
    }

    void tick() {
        if (stage == Stage.COORDINATING) {
            var output = groups.tick(time());
            removalChecker.onTick(groups.groups(), engine.nowMs());
            applyOutput(output);
        }
    }

    long deadlineMs() {
        return stage == Stage.COORDINATING ? groups.deadlineMs() : Long.MAX_VALUE;
    }

    /// Stops coordinating and notifies all listeners.
    void end() {
        stage = Stage.ENDED;
        var orphans = List.copyOf(listeners.values());
        listeners.clear();
        orphans.forEach(CoordinatorResponseListener::onNotCoordinator);
    }

    private CoordinatorTimestamp time() {
        return new CoordinatorTimestamp(engine.nowMs(), simulation.wallMs());
    }

    private void applyOutput(GroupCoordinatorShard.Output output) {
        for (var effect : output.effects()) {
            var listener =
                    isLast(effect)
                            ? listeners.remove(effect.recipient())
                            : listeners.get(effect.recipient());
            if (listener != null) {
                trace(effect);
                listener.onEffect(effect);
            }
        }
        if (!output.records().isEmpty()) {
            append(output.records(), batches(output.records()));
        }
    }

    private Queue<List<SimOffsetsLog.Entry>> batches(List<GroupStateRecord> records) {
        var batches = new ArrayDeque<List<SimOffsetsLog.Entry>>();
        int maxRecords = simulation.plan().batchRecords();
        for (int from = 0; from < records.size(); from += maxRecords) {
            int end = Math.min(records.size(), from + maxRecords);
            var batch = new ArrayList<SimOffsetsLog.Entry>();
            for (int i = from; i < end; i++) {
                batch.add(new SimOffsetsLog.Entry(records.get(i), metadataOffset, i == end - 1));
            }
            batches.add(batch);
        }
        return batches;
    }

    private void append(List<GroupStateRecord> records, Queue<List<SimOffsetsLog.Entry>> batches) {
        if (stage != Stage.COORDINATING) {
            return;
        }
        var batch = batches.poll();
        if (batch == null) {
            removalChecker.onCommitted(records, engine.nowMs());
            var output = groups.onCommitted(time());
            if (output.records().isEmpty() && simulation.log().isCurrentEpoch(epoch)) {
                simulation.checker().compare(groups.groups(), "with no append in flight");
            }
            applyOutput(output);
        } else {
            simulation.log().append(node, epoch, batch, () -> append(records, batches));
        }
    }

    private void trace(Object message) {
        if (engine.isTracing() && !(message instanceof GroupEffect.StreamCommitResponse)) {
            engine.trace("node " + node.id() + " " + message);
        }
    }

    private static boolean isLast(GroupEffect effect) {
        return switch (effect) {
            case GroupEffect.Assigned _, GroupEffect.StreamCommitResponse _ -> false;
            case GroupEffect.StreamEnded _, GroupEffect.MemberLeft _, GroupEffect.Response _ ->
                    true;
        };
    }
}
