// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.GroupRecord;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// The partition in which groups are written down, as its leaders see it: a committed part, and a
/// tail that the next leader has or has not.
final class SimOffsetsLog {

    /// One record.
    ///
    /// @param metadataOffset of the image on which it was decided
    /// @param isLast whether its batch ends with it: a leader has all of a batch or nothing
    record Entry(GroupRecord record, long metadataOffset, boolean isLast) {}

    private final GroupSimulation simulation;
    private final SimulationEngine engine;
    private final List<Entry> entries = new ArrayList<>();

    /// How many of the entries are committed.
    private int committed;

    /// Those that a compaction has looked at.
    private int cleaned;

    private int epoch = -1;

    /// Whether the current leader has committed all that it found.
    private boolean isReady;

    private final List<Runnable> readers = new ArrayList<>();

    SimOffsetsLog(GroupSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
    }

    /// Another leader takes over, with some of the tail.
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

    /// Whether this is the newest leader's epoch.
    boolean isCurrentEpoch(int inEpoch) {
        return epoch == inEpoch;
    }

    /// Reads everything once nothing of an earlier leader can follow; never in an epoch that is
    /// over.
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

    /// Appends a batch. In an epoch that is over nobody ever answers.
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
                        // The only batch: a coordinator appends one after the other.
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

    /// Keeps the last record of each key below the committed end. Those that take something away go
    /// when they are looked at again.
    void compact() {
        Map<GroupRecord.Key, Integer> last = new HashMap<>();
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

    private static boolean isTombstone(GroupRecord record) {
        return switch (record) {
            case GroupRecord.MemberRemoved _,
                    GroupRecord.OffsetRemoved _,
                    GroupRecord.InitialCountRemoved _,
                    GroupRecord.ClassicMemberRemoved _,
                    GroupRecord.GenerationRemoved _,
                    GroupRecord.GroupRemoved _ ->
                    true;
            case GroupRecord.MemberSaved _,
                    GroupRecord.OffsetSaved _,
                    GroupRecord.InitialCountSaved _,
                    GroupRecord.ClassicMemberSaved _,
                    GroupRecord.GenerationSaved _,
                    GroupRecord.GroupEmptied _ ->
                    false;
        };
    }
}
