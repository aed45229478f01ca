// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// Models the offsets partition in which the coordinator stores its groups: a committed prefix, and
/// an uncommitted tail that the next leader may or may not have.
final class SimOffsetsLog {

    /// The parameters of the log in one run.
    ///
    /// @param appendMs the maximum time to commit an append while faults are injected
    /// @param batchBytes the maximum size of a batch of more than one record
    /// @param failurePerMille the rate of each kind of append failure while faults are injected
    record Plan(int appendMs, int batchBytes, int failurePerMille) {}

    /// One record of the log.
    ///
    /// @param isLast whether the record ends its batch; a leader has either all of a batch or none
    ///   of it
    record Entry(long offset, Record encoded, GroupStateRecord record, boolean isLast) {}

    private final CoordinatorSimulation simulation;
    private final SimulationEngine engine;
    private final List<Entry> entries = new ArrayList<>();

    /// The number of committed entries.
    private int committed;

    /// The number of entries that have been through a compaction.
    private int cleaned;

    private long highWatermark;
    private long endOffset;
    private int leaderId;
    private int epoch = -1;

    /// Whether the current leader has committed the tail that it inherited.
    private boolean isReady;

    /// Whether the current leader is replaying the log. Tombstones are then kept, as they are by
    /// `delete.retention.ms`.
    private boolean isReplaying;

    SimOffsetsLog(CoordinatorSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
    }

    /// Starts a new leader epoch, keeping a random number of whole batches of the tail.
    void changeLeader(int newLeaderId, int newEpoch) {
        int kept = committed + engine.nextInt(entries.size() - committed + 1);
        while (kept > committed && !entries.get(kept - 1).isLast()) {
            kept--;
        }
        if (kept < entries.size()) {
            simulation.counters().tailsLost++;
            endOffset = entries.get(kept).offset();
        } else if (kept > committed) {
            simulation.counters().tailsKept++;
        }
        entries.subList(kept, entries.size()).clear();
        leaderId = newLeaderId;
        epoch = newEpoch;
        isReady = false;
        isReplaying = false;
        engine.schedule(
                1 + engine.nextInt(simulation.logPlan().appendMs()),
                "epoch start",
                () -> {
                    if (epoch == newEpoch) {
                        commit(endOffset);
                        isReady = true;
                    }
                });
    }

    List<Entry> copyEntries() {
        return List.copyOf(entries);
    }

    /// Replaces the log with an earlier copy. A change of the leader must follow at once.
    void restore(List<Entry> copy) {
        entries.clear();
        entries.addAll(copy);
        committed = copy.size();
        cleaned = 0;
        endOffset = copy.isEmpty() ? 0 : copy.getLast().offset() + 1;
        highWatermark = endOffset;
    }

    boolean isCurrentEpoch(int inEpoch) {
        return epoch == inEpoch;
    }

    /// Returns the high watermark, once the inherited tail is committed.
    ListOffsetsOutcome endOffset(int inEpoch) {
        if (epoch != inEpoch) {
            return new ListOffsetsOutcome.Rejected(new NotLeaderHint(leaderId, epoch));
        }
        if (!isReady) {
            return new ListOffsetsOutcome.HighWatermarkNotReady();
        }
        isReplaying = true;
        return new ListOffsetsOutcome.Found(
                highWatermark, OptionalLong.empty(), epoch, 0, highWatermark, highWatermark);
    }

    /// Reads a random number of the committed entries from an offset, so that events and
    /// compactions can occur during a replay.
    void read(SimCoordinatorNode node, int inEpoch, long fromOffset, FetchListener listener) {
        if (epoch != inEpoch) {
            listener.onOutcome(new FetchOutcome.Rejected(new NotLeaderHint(leaderId, epoch)));
            return;
        }
        int from = 0;
        while (from < committed && entries.get(from).offset() < fromOffset) {
            from++;
        }
        int to = Math.min(committed, from + 1 + engine.nextInt(2 * (committed - from)));
        isReplaying = to < committed;
        var slice = SimOffsetsReplica.slice(fromOffset, entries.subList(from, to));
        var data = new FetchOutcome.Data(slice, highWatermark, highWatermark, 0, epoch, List.of());
        engine.scheduleOn(node, 1 + engine.nextInt(15), "read log", () -> listener.onOutcome(data));
    }

    /// Appends a batch, or fails in one of the ways in which a replica can. Never completes in an
    /// outdated epoch.
    void append(SimCoordinatorNode node, int inEpoch, RecordBatch batch, ProduceListener listener) {
        var plan = simulation.logPlan();
        var counters = simulation.counters();
        int failurePerMille = simulation.isFaulty() ? plan.failurePerMille() : 0;
        if (epoch != inEpoch) {
            counters.appendsByDeposedCoordinator++;
        } else if (batch.recordCount() > 1 && batch.sizeBytes() > plan.batchBytes()) {
            counters.oversizedBatches++;
            listener.onOutcome(
                    new ProduceOutcome.BatchTooLarge(batch.sizeBytes(), plan.batchBytes()));
        } else if (engine.chance(failurePerMille)) {
            counters.retriedAppends++;
            listener.onOutcome(new ProduceOutcome.NotEnoughReplicas(1, 2));
        } else if (engine.chance(failurePerMille)) {
            counters.failedAppends++;
            engine.trace("an append fails in epoch " + epoch);
            listener.onOutcome(new ProduceOutcome.LogDirOffline("injected", false));
        } else if (engine.chance(failurePerMille)) {
            counters.unknownAppends++;
            engine.trace("an append has an unknown outcome in epoch " + epoch);
            listener.onOutcome(new ProduceOutcome.LogDirOffline("injected", true));
            write(node, batch, engine.nextInt(600), () -> {});
            engine.schedule(engine.nextInt(800), "elect", () -> electAgain(node, inEpoch));
        } else {
            var receipt =
                    new ProduceReceipt(
                            endOffset,
                            batch.recordCount(),
                            epoch,
                            Durability.FSYNC,
                            List.of(),
                            List.of(),
                            false,
                            -1);
            write(
                    node,
                    batch,
                    engine.nextInt(simulation.isFaulty() ? plan.appendMs() : 4),
                    () -> listener.onOutcome(new ProduceOutcome.Accepted(receipt)));
        }
    }

    /// Ends the epoch, as the controller does after every failure that leaves an outcome unknown.
    private void electAgain(SimCoordinatorNode node, int inEpoch) {
        if (epoch == inEpoch && node.isUp()) {
            simulation.metadata().lead(node.id());
        }
    }

    private void write(
            SimCoordinatorNode node, RecordBatch batch, int delayMs, Runnable onCommitted) {
        try (var records = RecordReader.open(batch)) {
            while (records.hasNext()) {
                var encoded = records.next();
                entries.add(
                        new Entry(
                                endOffset++,
                                encoded,
                                SimOffsetsReplica.decode(encoded),
                                !records.hasNext()));
            }
        }
        int inEpoch = epoch;
        long batchEndOffset = endOffset;
        engine.scheduleOn(
                node,
                1 + delayMs,
                "committed",
                () -> {
                    if (epoch == inEpoch) {
                        commit(batchEndOffset);
                        engine.scheduleOn(node, engine.nextInt(3), "acknowledged", onCommitted);
                    }
                });
    }

    private void commit(long offset) {
        highWatermark = Math.max(highWatermark, offset);
        while (committed < entries.size() && entries.get(committed).offset() < offset) {
            var entry = entries.get(committed++);
            simulation.onCommitted(entry.record(), entry.isLast());
        }
    }

    /// Compacts the committed prefix to the last record of each key. A tombstone is removed by its
    /// second compaction.
    void compact() {
        Map<ByteBuffer, Integer> last = new HashMap<>();
        for (int i = 0; i < committed; i++) {
            last.put(entries.get(i).encoded().key(), i);
        }
        var kept = new ArrayList<Entry>();
        for (int i = 0; i < committed; i++) {
            var encoded = entries.get(i).encoded();
            boolean isExpired = encoded.value() == null && i < cleaned && !isReplaying;
            if (last.get(encoded.key()) == i && !isExpired) {
                kept.add(entries.get(i));
            }
        }
        simulation.counters().compactedRecords += committed - kept.size();
        cleaned = kept.size();
        kept.addAll(entries.subList(committed, entries.size()));
        committed = cleaned;
        entries.clear();
        entries.addAll(kept);
    }
}
