// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.record.Compression;
import dev.weir.record.Record;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordReader;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.produce.Acks;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/// Builds and decodes record batches for tests.
public final class TestBatches {

    public static final long WALL_MS = 1_700_000_000_000L;

    private static final long NO_DEADLINE = Long.MAX_VALUE;

    private TestBatches() {}

    public static ByteBuffer of(String... values) {
        return builder(values).build();
    }

    public static ByteBuffer sequenced(
            long producerId, int epoch, int baseSequence, String... values) {
        return builder(values).producer(producerId, (short) epoch, baseSequence).build();
    }

    public static ByteBuffer at(long timestampMs, String... values) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        for (var i = 0; i < values.length; i++) {
            add(builder, timestampMs + i, values[i]);
        }
        return builder.build();
    }

    /// Returns a zstd batch. With many identical values, the compression ratio exceeds 100.
    public static ByteBuffer compressedAt(long timestampMs, String... values) {
        var builder = new RecordBatchBuilder(Compression.ZSTD, 1 << 20);
        for (var i = 0; i < values.length; i++) {
            add(builder, timestampMs + i, values[i]);
        }
        return builder.build();
    }

    public static ByteBuffer ofBytes(int valueBytes) {
        return of("x".repeat(valueBytes));
    }

    /// Returns a batch with one keyed record, which is a tombstone if `value` is null.
    public static ByteBuffer keyed(String key, @Nullable String value) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        builder.tryAppend(
                WALL_MS,
                key.getBytes(StandardCharsets.UTF_8),
                value == null ? null : value.getBytes(StandardCharsets.UTF_8),
                List.of());
        return builder.build();
    }

    /// Returns the first batch of an idempotent producer, with one keyed record.
    public static ByteBuffer keyedSequenced(long producerId, String key, String value) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        builder.tryAppend(
                WALL_MS,
                key.getBytes(StandardCharsets.UTF_8),
                value.getBytes(StandardCharsets.UTF_8),
                List.of());
        return builder.producer(producerId, (short) 0, 0).build();
    }

    private static RecordBatchBuilder builder(String... values) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        for (var value : values) {
            add(builder, WALL_MS, value);
        }
        return builder;
    }

    private static void add(RecordBatchBuilder builder, long timestampMs, String value) {
        byte[] noKey = null;
        if (!builder.tryAppend(
                timestampMs, noKey, value.getBytes(StandardCharsets.UTF_8), List.of())) {
            throw new IllegalArgumentException("the record does not fit in the batch");
        }
    }

    public static ProduceParams command(ByteBuffer batch, Acks acks) {
        return new ProduceParams(batch, acks, OptionalInt.empty(), NO_DEADLINE);
    }

    public static List<Record> records(ByteBuffer batches) {
        var records = new ArrayList<Record>();
        for (var batch : RecordBatches.in(batches)) {
            RecordReader.open(batch).forEachRemaining(records::add);
        }
        return records;
    }

    public static List<String> values(ByteBuffer batches) {
        return records(batches).stream()
                .map(each -> each.valueBytes())
                .map(value -> value == null ? "" : new String(value, StandardCharsets.UTF_8))
                .toList();
    }
}
