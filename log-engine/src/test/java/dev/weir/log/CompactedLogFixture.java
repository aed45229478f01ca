// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.compaction.CompactionTask;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.AbstractMap.SimpleEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// A compacted log with string keys and values, together with the latest value expected for each
/// key.
final class CompactedLogFixture {

    static final long TOMBSTONE_MS = 1_000;

    static final LogConfig CONFIG =
            new LogConfig(
                    1_500,
                    1L << 40,
                    300,
                    true,
                    RetentionPolicy.FOREVER,
                    new CompactionConfig(true, TOMBSTONE_MS, 0, CompactionConfig.NO_MAX_LAG));

    final PartitionLog log;
    int leaderEpoch;
    long timestampMs = 1_000;
    long appendMs;

    /// The latest value of each key, or `null` if the key was deleted.
    final Map<String, @Nullable String> latestValues = new HashMap<>();

    CompactedLogFixture(LogDirectory directory) {
        log = PartitionLog.open(directory, LogFixture.PARTITION, CONFIG, 0);
    }

    void put(String key, @Nullable String value) {
        put(new RecordBatchBuilder(Compression.NONE, 1 << 20), key, value);
    }

    /// Appends a record with a producer ID and a sequence number.
    void putIdempotent(long producerId, int sequence, String key, String value) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        put(builder.producer(producerId, (short) 0, sequence), key, value);
    }

    private void put(RecordBatchBuilder builder, String key, @Nullable String value) {
        builder.tryAppend(timestampMs, bytes(key), value == null ? null : bytes(value), List.of());
        log.append(builder.build(), leaderEpoch, appendMs);
        latestValues.put(key, value);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    void flush() {
        log.beginFlush()
                .ifPresent(
                        ticket -> {
                            ticket.run();
                            log.complete(ticket);
                        });
    }

    /// Runs a complete compaction pass.
    ///
    /// @return the number of records removed, or -1 if no compaction was due
    long compact(long nowMs) {
        var run =
                log.beginCompaction(log.durableEndOffset(), nowMs, true, () -> true, _ -> {})
                        .orElse(null);
        if (run == null) {
            return -1;
        }
        finish(run);
        return run.removedRecords();
    }

    void finish(CompactionTask run) {
        do {
            run.run();
        } while (log.complete(run));
        run.failure()
                .ifPresent(
                        failure -> {
                            throw failure;
                        });
    }

    /// Reads all records from the log start offset, in order.
    static List<Map.Entry<String, @Nullable String>> records(PartitionLog log) {
        var records = new ArrayList<Map.Entry<String, @Nullable String>>();
        for (var offset = log.logStartOffset(); offset < log.logEndOffset(); ) {
            var slice =
                    ((ReadResult.Batches) log.read(offset, 400, log.logEndOffset(), true)).slice();
            for (var batch : RecordBatches.in(slice.buffer())) {
                var reader = RecordReader.open(batch);
                while (reader.hasNext()) {
                    var record = reader.next();
                    records.add(
                            new SimpleEntry<>(text(record.keyBytes()), text(record.valueBytes())));
                }
            }
            if (slice.nextOffset() <= offset) {
                throw new AssertionError(
                        "no records at offset "
                                + offset
                                + ", log end offset is "
                                + log.logEndOffset());
            }
            offset = slice.nextOffset();
            slice.release();
        }
        return records;
    }

    private static @Nullable String text(byte @Nullable [] bytes) {
        return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
    }

    /// Returns the key-value state that results from applying all records in order.
    static Map<String, String> materialize(PartitionLog log) {
        var materialize = new LinkedHashMap<String, String>();
        for (var record : records(log)) {
            if (record.getValue() == null) {
                materialize.remove(record.getKey());
            } else {
                materialize.put(record.getKey(), record.getValue());
            }
        }
        return materialize;
    }

    /// Returns the state that [#materialize] must produce.
    Map<String, String> expected() {
        var materialize = new HashMap<>(latestValues);
        materialize.values().removeIf(value -> value == null);
        return materialize;
    }
}
