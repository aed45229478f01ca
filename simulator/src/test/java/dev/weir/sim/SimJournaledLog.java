// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.FlushResult;
import dev.weir.log.FlushTicket;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.error.LogException;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// Wraps one partition log in a [JournalSimulation] and checks its content after simulated crashes.
/// It remembers all appended records and which of them were durable. When the log is reopened, no
/// durable record may have been lost; later records may or may not have survived.
final class SimJournaledLog {
    private static final int KEYS = 4;

    private record StoredRecord(String key, String value, int leaderEpoch) {}

    private final SimulationEngine engine;
    private final JournalCounters counters;
    private final TopicIdPartition partition;
    private final LogConfig config;

    /// All appended records by offset, including those that compaction may have removed.
    private final List<StoredRecord> records = new ArrayList<>();

    private long durableEnd;

    /// The limit of the last compaction. Nothing below it is truncated.
    private long compactedEnd;

    private int leaderEpoch;
    private long lastValue;
    private @Nullable PartitionLog log;

    SimJournaledLog(SimulationEngine engine, JournalCounters counters, int index) {
        this.engine = engine;
        this.counters = counters;
        this.partition = new TopicIdPartition(new UUID(1, 1), index);
        this.config =
                new LogConfig(
                        engine.pick(1_500, 4_000, 20_000),
                        Long.MAX_VALUE,
                        engine.pick(1, 400),
                        engine.random.nextBoolean(),
                        RetentionPolicy.FOREVER,
                        new CompactionConfig(true, 0, 0, CompactionConfig.NO_MAX_LAG));
    }

    boolean isOpen() {
        return log != null;
    }

    private PartitionLog log() {
        return Objects.requireNonNull(log);
    }

    /// Opens the log and checks its records, all of which are durable from then on.
    void open(LogDirectory directory) {
        var mode =
                directory.isUnverified() ? RecoveryMode.KEEP_VALID_PREFIX : RecoveryMode.KEEP_ALL;
        try {
            log = PartitionLog.open(directory, partition, config, mode, 0);
        } catch (LogException.CorruptLogException e) {
            throw new InvariantViolation("RECOVERY", e.getMessage() + "", e);
        }
        long end = log().logEndOffset();
        if (end < durableEnd) {
            throw new InvariantViolation(
                    "LOST",
                    "%s ends at %d, but was durable to %d".formatted(partition, end, durableEnd));
        }
        checkRecords();
        records.subList((int) end, records.size()).clear();
        durableEnd = end;
        compactedEnd = Math.min(compactedEnd, end);
    }

    void checkRecords() {
        TreeMap<Long, StoredRecord> found;
        try {
            found = readAll();
        } catch (LogException.CorruptLogException e) {
            throw new InvariantViolation("CONTENT", e.getMessage() + "", e);
        }
        for (int offset = 0; offset < log().logEndOffset(); offset++) {
            var actual = found.get((long) offset);
            boolean isValid =
                    offset < records.size()
                            && (actual == null
                                    ? mayBeCompacted(offset)
                                    : actual.equals(records.get(offset)));
            if (!isValid) {
                throw new InvariantViolation(
                        "CONTENT", "%s has %s at offset %d".formatted(partition, actual, offset));
            }
        }
    }

    private boolean mayBeCompacted(int offset) {
        return offset < compactedEnd
                && records.subList(offset + 1, (int) compactedEnd).stream()
                        .anyMatch(later -> later.key().equals(records.get(offset).key()));
    }

    private TreeMap<Long, StoredRecord> readAll() {
        var found = new TreeMap<Long, StoredRecord>();
        long end = log().logEndOffset();
        for (long offset = 0; offset < end; ) {
            var slice = ((ReadResult.Batches) log().read(offset, 2_000, end, true)).slice();
            for (var batch : RecordBatches.in(slice.buffer())) {
                var reader = RecordReader.open(batch);
                if (reader.hasNext()) {
                    var record = reader.next();
                    found.put(
                            batch.baseOffset(),
                            new StoredRecord(
                                    new String(record.keyBytes(), UTF_8),
                                    new String(record.valueBytes(), UTF_8),
                                    batch.leaderEpoch()));
                }
            }
            offset = slice.sizeBytes() == 0 ? end : slice.nextOffset();
            slice.release();
        }
        return found;
    }

    /// Appends a record. Most have the same size, so that a stale batch fits where another belongs.
    void append() {
        int valueBytes = engine.nextInt(30) == 0 ? 1_200 : 100;
        var value = "%d.%d".formatted(partition.partition(), ++lastValue);
        var key = "k" + engine.nextInt(KEYS);
        leaderEpoch += engine.nextInt(50) == 0 ? 1 : 0;
        var record =
                new StoredRecord(key, value + " ".repeat(valueBytes - value.length()), leaderEpoch);
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 12);
        builder.tryAppend(
                1, record.key().getBytes(UTF_8), record.value().getBytes(UTF_8), List.of());

        // An earlier append may have failed.
        records.subList((int) log().logEndOffset(), records.size()).clear();
        records.add(record);
        log().setWriteBehind(lastValue % 7 != 0);
        log().append(builder.build(), leaderEpoch, 0);
    }

    boolean canJournalFlush() {
        return log().canJournalFlush();
    }

    Optional<FlushTicket> beginFlush() {
        return log().beginFlush();
    }

    void complete(FlushTicket ticket) {
        switch (log().complete(ticket)) {
            case FlushResult.Durable(long end) -> durableEnd = end;
            case FlushResult.Superseded _ -> counters.supersededFlushes++;
            case FlushResult.Rejected(var cause) -> throw cause;
            case FlushResult.Failed(var cause) -> throw cause;
        }
    }

    void truncate() {
        long end = log().logEndOffset();
        long offset = Math.max(compactedEnd, end - 1 - engine.nextInt(engine.pick(3, 30)));
        if (offset < end) {
            counters.truncations++;
            durableEnd = Math.min(durableEnd, offset);
            leaderEpoch += engine.nextInt(2);
            log().truncateTo(offset);
            records.subList((int) offset, records.size()).clear();
        }
    }

    void compact() {
        var task = log().beginCompaction(durableEnd, 0, false, () -> true, _ -> {}).orElse(null);
        if (task != null) {
            counters.compactions++;
            compactedEnd = Math.max(compactedEnd, durableEnd);
            do {
                task.run();
            } while (log().complete(task));
        }
    }

    /// Deletes the log. It starts again under the same names, as after a reassignment.
    void delete(LogDirectory directory) {
        counters.deletions++;
        durableEnd = 0;
        log = null;
        directory.delete(partition);
        records.clear();
        compactedEnd = 0;
    }

    void close() {
        log().close();
        durableEnd = log().logEndOffset();
        log = null;
    }

    void onProcessEnded() {
        log = null;
    }

    /// Accepts that durable records may be missing, because the directory has reported that.
    void onLossReported() {
        durableEnd = 0;
    }
}
