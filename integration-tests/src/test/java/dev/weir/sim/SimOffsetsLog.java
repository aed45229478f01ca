// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.GroupStateRecord;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Models the offsets partition in which the coordinator stores its groups: a committed prefix, and
/// an uncommitted tail that the next leader may or may not have.
final class SimOffsetsLog {

    /// One record of the log.
    ///
    /// @param metadataOffset the offset of the metadata image that the coordinator had when it
    ///   wrote the record
    /// @param isLast whether the record ends its batch; a leader has either all of a batch or none
    ///   of it
    record Entry(GroupStateRecord record, long metadataOffset, boolean isLast) {}

    private final GroupSimulation simulation;
    private final SimulationEngine engine;
    private final List<Entry> entries = new ArrayList<>();

    /// The number of committed entries.
    private int committed;

    /// The number of entries that have been through a compaction.
    private int cleaned;

    private int epoch = -1;

    /// Whether the current leader has committed the tail that it inherited.
    private boolean isReady;

    private final List<Runnable> readers = new ArrayList<>();

    SimOffsetsLog(GroupSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
    }

    /// Starts a new leader epoch, keeping a random number of whole batches of the tail.
    void changeLeader(int newEpoch) {
        int kept = committed + engine.nextInt(entries.size() - committed + 1);
        while (kept > committed && !entries.get(kept - 1).isLast()) {
            kept--;
        }
        if (kept < entries.size()) {
            simulation.counters().tailsLost++;
        } else if (kept > committed) {
            simulation.counters().tailsKept++;
        }
        entries.subList(kept, entries.size()).clear();
        epoch = newEpoch;
        isReady = false;
        readers.clear();
        engine.schedule(
                1 + engine.nextInt(simulation.plan().appendMs()),
                "epoch start",
                () -> {
                    if (epoch == newEpoch) {
                        commit(entries.size());
                        isReady = true;
                        List.copyOf(readers).forEach(Runnable::run);
                        readers.clear();
                    }
                });
    }

    boolean isCurrentEpoch(int inEpoch) {
        return epoch == inEpoch;
    }

    /// Reads the whole log once the inherited tail is committed. Never completes in an outdated
    /// epoch.
    void read(SimCoordinatorNode node, int inEpoch, Consumer<List<Entry>> sink) {
        Runnable read =
                () ->
                        engine.scheduleOn(
                                node,
                                1 + engine.nextInt(30),
                                "read log",
                                () -> sink.accept(List.copyOf(entries.subList(0, committed))));
        if (epoch == inEpoch) {
            if (isReady) {
                read.run();
            } else {
                readers.add(read);
            }
        }
    }

    /// Appends a batch. Never completes in an outdated epoch.
    void append(SimCoordinatorNode node, int inEpoch, List<Entry> batch, Runnable onCommitted) {
        if (epoch != inEpoch) {
            simulation.counters().appendsByDeposedCoordinator++;
            return;
        }
        entries.addAll(batch);
        engine.scheduleOn(
                node,
                1 + engine.nextInt(simulation.appendMs()),
                "committed",
                () -> {
                    if (epoch == inEpoch) {
                        // This is the only uncommitted batch, because a coordinator appends one at
                        // a time.
                        commit(entries.size());
                        engine.scheduleOn(node, engine.nextInt(3), "acknowledged", onCommitted);
                    }
                });
    }

    private void commit(int end) {
        while (committed < end) {
            var entry = entries.get(committed);
            simulation.checker().onCommitted(entry.record(), entry.isLast());
            committed++;
        }
    }

    /// Compacts the committed prefix to the last record of each key. A tombstone is removed by its
    /// second compaction.
    void compact() {
        Map<GroupStateRecord.Key, Integer> last = new HashMap<>();
        for (int i = 0; i < committed; i++) {
            last.put(entries.get(i).record().key(), i);
        }
        var kept = new ArrayList<Entry>();
        for (int i = 0; i < committed; i++) {
            var entry = entries.get(i);
            boolean isLast = last.get(entry.record().key()) == i;
            if (isLast && !(i < cleaned && isTombstone(entry.record()))) {
                kept.add(entry);
            }
        }
        simulation.counters().compactedRecords += committed - kept.size();
        cleaned = kept.size();
        kept.addAll(entries.subList(committed, entries.size()));
        committed = cleaned;
        entries.clear();
        entries.addAll(kept);
    }

    private static boolean isTombstone(GroupStateRecord record) {
        return switch (record) {
            case GroupStateRecord.MemberRemoved _,
                    GroupStateRecord.OffsetRemoved _,
                    GroupStateRecord.InitialCountRemoved _,
                    GroupStateRecord.ClassicMemberRemoved _,
                    GroupStateRecord.GenerationRemoved _,
                    GroupStateRecord.GroupRemoved _ ->
                    true;
            case GroupStateRecord.MemberSaved _,
                    GroupStateRecord.OffsetSaved _,
                    GroupStateRecord.InitialCountSaved _,
                    GroupStateRecord.ClassicMemberSaved _,
                    GroupStateRecord.GenerationSaved _,
                    GroupStateRecord.GroupEmptied _ ->
                    false;
        };
    }
}
