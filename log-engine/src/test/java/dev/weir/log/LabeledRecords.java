// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.record.Compression;
import dev.weir.record.CorruptBatchException;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordReader;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/// Builds and reads test records whose values encode their expected offset and leader epoch.
///
/// All records have the same size, as do all single-record batches, so stale data on disk lines up
/// exactly with the data that should replace it.
final class LabeledRecords {

    static final short PRODUCER_EPOCH = 1;
    static final long TIMESTAMP_MS = 1_700_000_000_000L;

    private static final int TEXT_BYTES = 32;
    private static final int VALUE_BYTES = 139;
    private static final int MAX_BATCH_BYTES = 1 << 16;

    private LabeledRecords() {}

    /// The information encoded in a record's value.
    ///
    /// @param offset the offset at which the record was appended
    /// @param leaderEpoch the leader epoch in which the record was appended
    /// @param version the number of truncations before the append; it distinguishes records with
    ///   the same offset
    record Label(long offset, int leaderEpoch, int version) {

        private byte[] value() {
            var value = new byte[VALUE_BYTES];
            Arrays.fill(value, (byte) (offset * 31 + version));
            var text = String.format(Locale.ROOT, "%010d %08d %08d", offset, leaderEpoch, version);
            var bytes = text.getBytes(StandardCharsets.US_ASCII);
            System.arraycopy(bytes, 0, value, 0, bytes.length);
            return value;
        }

        private static Label of(byte[] value) {
            var parts =
                    new String(value, 0, TEXT_BYTES, StandardCharsets.US_ASCII)
                            .replaceAll("[^0-9 ].*", "")
                            .split(" ", 3);
            var label =
                    new Label(
                            Long.parseLong(parts[0]),
                            Integer.parseInt(parts[1]),
                            Integer.parseInt(parts[2].substring(0, 8)));
            if (!Arrays.equals(value, label.value())) {
                throw new AssertionError("the value of " + label + " is corrupt");
            }
            return label;
        }
    }

    /// Builds one batch from labels with consecutive offsets. The sequence numbers equal the
    /// offsets, and the producer ID is the label's version, so a new producer writes after each
    /// truncation.
    static ByteBuffer batch(List<Label> labels) {
        var builder = new RecordBatchBuilder(Compression.NONE, MAX_BATCH_BYTES);
        for (var label : labels) {
            builder.tryAppend(TIMESTAMP_MS, (byte[]) null, label.value(), List.of());
        }
        var first = labels.getFirst();
        builder.producer(first.version(), PRODUCER_EPOCH, (int) first.offset());
        return builder.build();
    }

    /// Reads the labels of all records in the log and checks each against its offset and its
    /// batch's CRC and leader epoch.
    static List<Label> readAll(PartitionLog log) {
        var labels = new ArrayList<Label>();
        var offset = log.logStartOffset();
        while (offset < log.logEndOffset()) {
            var result = log.read(offset, 1 << 13, log.logEndOffset(), true);
            if (!(result instanceof ReadResult.Batches(var slice))) {
                throw new AssertionError("read at offset " + offset + " returned " + result);
            }
            for (var batch : RecordBatches.in(slice.buffer())) {
                addAll(batch, labels);
            }
            if (slice.nextOffset() <= offset) {
                throw new AssertionError(
                        "read at offset "
                                + offset
                                + " returned no records below the log end offset");
            }
            offset = slice.nextOffset();
            slice.release();
        }
        return labels;
    }

    private static void addAll(RecordBatch batch, List<Label> labels) {
        if (batch.computeCrc() != batch.crc()) {
            throw new CorruptBatchException("CRC mismatch in " + batch);
        }
        var reader = RecordReader.open(batch);
        while (reader.hasNext()) {
            var record = reader.next();
            var value = record.valueBytes();
            var label = Label.of(value == null ? new byte[VALUE_BYTES] : value);
            if (label.offset() != record.offset() || label.leaderEpoch() != batch.leaderEpoch()) {
                throw new AssertionError(label + " is at " + record.offset() + " in " + batch);
            }
            labels.add(label);
        }
    }
}
