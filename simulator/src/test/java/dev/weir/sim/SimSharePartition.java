// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.share.core.LogVersion;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;
import dev.weir.replica.core.replication.LogTail;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Models the log of a partition that a share group reads, and its leader's responses to scans. It
/// remembers removed records too, so that [ShareInvariantChecker] can account for every record.
final class SimSharePartition {

    /// A record that the group must deliver. After a truncation, several have the same offset.
    static final class Item {
        final TopicIdPartition partition;
        final long offset;

        /// The hash of the key, or 0 for a null key.
        final long key;

        final @Nullable Item previousOfKey;
        long removedAtMs = Long.MAX_VALUE;
        long deadLetterAtMs = Long.MAX_VALUE;
        private final int epoch;
        private final long batchEndOffset;
        private int truncatedInEpoch = Integer.MAX_VALUE;

        private Item(SimSharePartition log, long key, long batchEndOffset) {
            this.partition = log.id;
            this.offset = log.endOffset;
            this.epoch = log.epoch();
            this.key = key;
            this.batchEndOffset = batchEndOffset;
            this.previousOfKey = key == 0 ? null : log.lastOf(key);
        }

        boolean isTruncatedIn(int leaderEpoch) {
            return truncatedInEpoch <= leaderEpoch;
        }

        boolean isTruncated() {
            return truncatedInEpoch != Integer.MAX_VALUE;
        }

        @Override
        public String toString() {
            return "offset %d of partition %d (key %d)"
                    .formatted(offset, partition.partition(), key);
        }
    }

    private static final int RECORD_BYTES = 100;
    private static final int NO_EPOCH = Integer.MAX_VALUE;

    private final ShareSimulation simulation;
    private final SimulationEngine engine;
    private final TopicIdPartition id;
    private final List<Item> written = new ArrayList<>();
    private final NavigableMap<Long, Item> retained = new TreeMap<>();

    /// The highest end offset that the records of each leader epoch have ever had.
    private final Map<Integer, Long> epochEndOffsets = new TreeMap<>();

    private final List<Runnable> waitingScans = new ArrayList<>();
    private LeaderEpochHistory epochs = LeaderEpochHistory.empty();
    private int epoch;
    private int uncleanEpoch;
    private long firstUncleanElectionMs = Long.MAX_VALUE;

    /// The epoch and the offset of the first loss that the metadata lacks, if there is one.
    private int hiddenLossEpoch = NO_EPOCH;

    private long hiddenLossOffset = Long.MAX_VALUE;
    private long startOffset;
    private long endOffset;
    private boolean hasLeader = true;

    SimSharePartition(ShareSimulation simulation, TopicIdPartition id) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.id = id;
    }

    TopicIdPartition id() {
        return id;
    }

    long endOffset() {
        return endOffset;
    }

    boolean hasLeader() {
        return hasLeader;
    }

    int epoch() {
        return epoch;
    }

    long firstUncleanElectionMs() {
        return firstUncleanElectionMs;
    }

    /// Returns all records that were ever appended.
    List<Item> written() {
        return written;
    }

    /// Returns the record that the log has at an offset now.
    @Nullable Item read(long offset) {
        return retained.get(offset);
    }

    /// Returns the record that an offset meant in a leader epoch, even if it was removed.
    @Nullable Item find(long offset, int inEpoch) {
        for (var item : written) {
            if (item.offset == offset && item.epoch <= inEpoch && inEpoch < item.truncatedInEpoch) {
                return item;
            }
        }
        return null;
    }

    private @Nullable Item lastOf(long key) {
        for (var item : written.reversed()) {
            if (item.key == key && !item.isTruncated()) {
                return item;
            }
        }
        return null;
    }

    /// Appends a batch. It often follows offsets that are not delivered, such as aborted records,
    /// so that a few records occupy several of the coordinator's pages.
    void append(int count) {
        write(epoch, engine.pick(0, 0, 1, 60, 125), count);
        completeWaitingScans();
    }

    private void write(int inEpoch, int skippedOffsets, int count) {
        epochs = epochs.assign(inEpoch, endOffset);
        endOffset += skippedOffsets;
        long batchEndOffset = endOffset + count;
        for (; endOffset < batchEndOffset; endOffset++) {
            var item = new Item(this, engine.nextInt(simulation.plan().keys() + 1), batchEndOffset);
            written.add(item);
            retained.put(endOffset, item);
        }
        epochEndOffsets.put(inEpoch, endOffset);
    }

    /// Starts a new leader epoch with the same log.
    void elect(boolean findsLeader) {
        epoch++;
        announce(findsLeader);
    }

    /// Elects a leader that lacks the end of the log. It often reuses the lost offsets at once, and
    /// sometimes the controller takes the election for a clean one.
    void electUncleanly(int lostOffsets) {
        long commonOffset = Math.max(startOffset, endOffset - lostOffsets);
        startEpochAt(commonOffset);
        if (engine.chance(300)) {
            hiddenLossEpoch = Math.min(hiddenLossEpoch, epoch);
            hiddenLossOffset = Math.min(hiddenLossOffset, commonOffset);
        } else {
            markEpochUnclean();
        }
        if (engine.chance(700)) {
            write(epoch, 0, 10);
        }
        announce(true);
    }

    /// Elects a former leader that lacks the last epoch, and has records of its own epoch that it
    /// never replicated. If there can be none, changes the leader so that a later call finds one.
    void electFormerLeader() {
        var entries = epochs.entries();
        if (entries.size() >= 2) {
            int formerEpoch = entries.get(entries.size() - 2).leaderEpoch();
            long commonOffset = entries.getLast().startOffset();
            if (commonOffset >= startOffset
                    && epochEndOffsets.getOrDefault(formerEpoch, 0L) == commonOffset) {
                startEpochAt(commonOffset);
                markEpochUnclean();
                write(formerEpoch, 0, engine.pick(1, 10));
                announce(true);
                return;
            }
        }
        elect(true);
    }

    /// Does what the controller does when the group reports a loss.
    void recordLoss() {
        if (hasLeader && uncleanEpoch < epoch) {
            epoch++;
            markEpochUnclean();
            announce(true);
        }
    }

    private void markEpochUnclean() {
        uncleanEpoch = epoch;
        hiddenLossEpoch = NO_EPOCH;
        hiddenLossOffset = Long.MAX_VALUE;
        simulation.onLossRecorded();
    }

    private void startEpochAt(long commonOffset) {
        epoch++;
        firstUncleanElectionMs = Math.min(firstUncleanElectionMs, engine.nowMs());
        endOffset = commonOffset;
        epochs = epochs.truncateFromEnd(endOffset);
        for (var item : written) {
            if (item.offset >= endOffset && !item.isTruncated()) {
                item.truncatedInEpoch = epoch();
            }
        }
        remove(endOffset, Long.MAX_VALUE);
    }

    private void announce(boolean findsLeader) {
        hasLeader = findsLeader;
        simulation.metadata().elect(id, hasLeader, epoch, uncleanEpoch);
        completeWaitingScans();
    }

    /// Raises the log start offset, as retention does.
    void deletePrefix() {
        deleteBelow(startOffset + engine.nextInt((int) (endOffset - startOffset) + 1));
    }

    void deleteBelow(long offset) {
        startOffset = Math.clamp(offset, startOffset, endOffset);
        remove(0, startOffset);
    }

    /// Removes one of the last records, as compaction does.
    void compact() {
        var offset = retained.floorKey(endOffset - engine.nextInt(200));
        if (offset != null) {
            remove(offset, offset + 1);
        }
    }

    private void remove(long fromOffset, long toOffset) {
        var removed = retained.subMap(fromOffset, toOffset);
        removed.values().forEach(item -> item.removedAtMs = engine.nowMs());
        removed.clear();
    }

    /// Responds to a scan, which waits if it starts at the end of the log.
    void scan(ScanQuery query, Consumer<ScanOutcome> callback) {
        Runnable respond = () -> callback.accept(outcomeOf(query));
        if (query.start().isEmpty()
                && query.maxRecords() > 0
                && query.leaderEpoch() == epoch()
                && query.offset() == endOffset) {
            waitingScans.add(respond);
            engine.schedule(
                    query.maxWaitMs(),
                    "scan timeout",
                    () -> {
                        if (waitingScans.remove(respond)) {
                            respond.run();
                        }
                    });
        } else {
            respond.run();
        }
    }

    private void completeWaitingScans() {
        var due = List.copyOf(waitingScans);
        waitingScans.clear();
        due.forEach(Runnable::run);
    }

    private ScanOutcome outcomeOf(ScanQuery query) {
        if (!hasLeader) {
            return new ScanOutcome.Failed("the partition has no leader");
        }
        if (cannotFindHiddenLoss(query)) {
            recordLoss();
        }
        if (query.start().isPresent()) {
            return new ScanOutcome.Summary(List.of(), startOffset, startOffset, version());
        }
        long validEndOffset =
                query.log().commonEndOffset(epoch, startOffset, this::endOfEpoch, _ -> true);
        if (validEndOffset < query.offset()) {
            simulation.counters().truncations++;
            return new ScanOutcome.Truncated(validEndOffset, version());
        }
        return summarize(query);
    }

    /// Returns whether the group has no evidence of a loss that the metadata lacks. Weir makes no
    /// promise for such a loss, so the model does not keep it hidden.
    private boolean cannotFindHiddenLoss(ScanQuery query) {
        return hiddenLossEpoch != NO_EPOCH
                && query.leaderEpoch() < hiddenLossEpoch
                && (query.leaderEpoch() < 0 || query.offset() <= hiddenLossOffset);
    }

    private LogVersion version() {
        return LogVersion.of(epoch, new LogTail(endOffset, endOffset, epochs));
    }

    private EpochEnd endOfEpoch(int requested) {
        return epochs.endOffsetFor(requested, endOffset)
                .orElseGet(() -> new EpochEnd(epochs.latestEpoch().orElse(requested), endOffset));
    }

    private ScanOutcome.Summary summarize(ScanQuery query) {
        // A real leader also stops early, at a limit in bytes.
        int remaining = Math.min(query.maxRecords(), engine.pick(5, 1_000, 1_000));
        long offset = Math.max(query.offset(), startOffset);
        var runs = new ArrayList<ScanOutcome.Run>();
        boolean endsBatch = true;
        while (remaining > 0 || !endsBatch) {
            var next = retained.ceilingEntry(offset);
            if (next == null) {
                offset = endOffset;
                break;
            }
            var first = next.getValue();
            var keys = new ArrayList<Long>();
            for (offset = first.offset;
                    offset < first.batchEndOffset && retained.containsKey(offset);
                    offset++) {
                keys.add(Objects.requireNonNull(read(offset)).key);
            }
            endsBatch = retained.subMap(offset, first.batchEndOffset).isEmpty();
            remaining -= keys.size();
            runs.add(
                    new ScanOutcome.Run(
                            first.offset,
                            keys.size(),
                            RECORD_BYTES,
                            endsBatch,
                            query.hashesKeys() ? keys : List.of()));
        }
        return new ScanOutcome.Summary(runs, offset, startOffset, version());
    }
}
