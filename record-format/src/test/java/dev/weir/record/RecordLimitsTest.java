// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static dev.weir.record.RecordBatchFormat.*;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.SnappyIOException;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Tests the limits on record size and decompressed size, and the memory used to read compressed
/// batches.
class RecordLimitsTest {

    private static final int MIB = 1024 * 1024;

    @ParameterizedTest
    @EnumSource(
            value = Compression.class,
            names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void readsHighlyCompressedBatchWithinLimits(Compression codec) {
        var batch = batchOfZeros(codec, 15, 4 * MIB - 65 * 1024);

        assertThat(check(batch)).isInstanceOf(BatchValidationResult.Valid.class);
        int read = 0;
        for (var reader = RecordReader.open(batch); reader.hasNext(); read++) {
            assertThat(reader.next().value().remaining()).isEqualTo(4 * MIB - 65 * 1024);
        }
        assertThat(read).isEqualTo(15);
    }

    @ParameterizedTest
    @EnumSource(
            value = Compression.class,
            names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void rejectsBatchThatDecompressesAboveLimit(Compression codec) {
        var batch = batchOfZeros(codec, 17, 4 * MIB - 65 * 1024);

        assertThat(check(batch))
                .isInstanceOfSatisfying(
                        BatchValidationResult.DecompressedTooLarge.class,
                        rejection -> assertThat(rejection.limitBytes()).isEqualTo(64 * MIB));
    }

    @ParameterizedTest
    @EnumSource(
            value = Compression.class,
            names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void rejectsRecordAboveMessageLimit(Compression codec) {
        assertThat(check(batchOfZeros(codec, 2, 4 * MIB)))
                .isEqualTo(
                        new BatchValidationResult.RecordTooLarge(
                                0, 4 * MIB + 13, RecordLimits.MAX_RECORD_BYTES));
    }

    @Test
    void largerBatchLimitRaisesRecordLimit() {
        var batch = batchOfZeros(Compression.ZSTD, 1, 7 * MIB);

        assertThat(BatchValidator.checkForAppend(batch.buffer(), 0, batch.sizeBytes(), 8 * MIB))
                .isInstanceOf(BatchValidationResult.Valid.class);
        assertThat(check(batch)).isInstanceOf(BatchValidationResult.RecordTooLarge.class);
    }

    @Test
    void headersCountTowardsMessageSize() {
        var headers = Collections.nCopies(600_000, new RecordHeader("", null));
        var builder = new RecordBatchBuilder(Compression.ZSTD, Integer.MAX_VALUE);
        builder.tryAppend(0, (byte[]) null, null, headers);

        assertThat(check(RecordBatch.at(builder.build(), 0)))
                .isInstanceOf(BatchValidationResult.RecordTooLarge.class);
    }

    @ParameterizedTest
    @EnumSource(
            value = Compression.class,
            names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void decompressedSizeLimitIsInclusive(Compression codec) {
        var batch = batchOfZeros(codec, 1, 500_000);
        int exactly =
                (int) RecordBatchBuilder.singleRecordBatchBytes(null, new byte[500_000], List.of())
                        - HEADER_BYTES;

        assertThat(RecordReader.open(batch, exactly).next().valueBytes()).hasSize(500_000);
        assertThatThrownBy(() -> RecordReader.open(batch, exactly - 1).next())
                .isInstanceOf(DecompressedSizeExceededException.class);
    }

    @ParameterizedTest
    @EnumSource(
            value = Compression.class,
            names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void streamingReadAllocatesLittleMemory(Compression codec) {
        var batch = batchOfZeros(codec, 60_000, 1_000);
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        var kept = new ArrayList<Record>();

        long before = threads.getCurrentThreadAllocatedBytes();
        try (var reader = RecordReader.open(batch)) {
            for (int i = 0; i < 100; i++) {
                kept.add(reader.next());
            }
        }
        long bytes = threads.getCurrentThreadAllocatedBytes() - before;

        assertThat(bytes).isLessThan(2 * MIB);
        assertThat(kept)
                .allSatisfy(record -> assertThat(record.valueBytes()).isEqualTo(new byte[1_000]));
    }

    @Test
    void rejectsOversizedSnappyLengthBeforeAllocating() {
        var claim = new byte[] {(byte) 0xff, (byte) 0xff, (byte) 0xff, (byte) 0xff, 0x07, 0};
        var framed =
                ByteBuffer.allocate(16 + 4 + claim.length)
                        .put(new byte[] {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0})
                        .putInt(1)
                        .putInt(1)
                        .putInt(claim.length)
                        .put(claim)
                        .flip();

        for (var block : List.of(ByteBuffer.wrap(claim), framed)) {
            assertThatThrownBy(() -> Codecs.decompressing(Compression.SNAPPY, block).readAllBytes())
                    // Recent versions of snappy-java check the length before Weir does.
                    .isInstanceOfAny(CorruptBatchException.class, SnappyIOException.class)
                    .hasMessageContaining("uncompressed");
        }
    }

    @Test
    void readsUnframedSnappyBlock() throws Exception {
        var plain =
                "a record block, a record block, a record block"
                        .getBytes(java.nio.charset.StandardCharsets.UTF_8);

        var block =
                Codecs.decompressing(
                        Compression.SNAPPY,
                        ByteBuffer.wrap(org.xerial.snappy.Snappy.compress(plain)));

        assertThat(block.readAllBytes()).isEqualTo(plain);
    }

    @Test
    void incompressibleRecordsStayUncompressed() {
        var noise = new byte[10_000];
        new java.util.Random(1).nextBytes(noise);
        for (var codec : Compression.values()) {
            var builder = new RecordBatchBuilder(codec, 1 << 20);
            builder.tryAppend(0, (byte[]) null, noise, List.of());

            var batch = RecordBatch.at(builder.build(), 0);

            assertThat(batch.compression()).isEqualTo(Compression.NONE);
            assertThat(RecordReader.open(batch).next().valueBytes()).isEqualTo(noise);
        }
    }

    /// Validates `batch` with `MAX_RECORD_BYTES` as the batch size limit, which does not raise the
    /// record size limit.
    private static BatchValidationResult check(RecordBatch batch) {
        return BatchValidator.checkForAppend(
                batch.buffer(), 0, batch.sizeBytes(), RecordLimits.MAX_RECORD_BYTES);
    }

    private static RecordBatch batchOfZeros(Compression codec, int count, int valueBytes) {
        var builder = new RecordBatchBuilder(codec, Integer.MAX_VALUE);
        for (int i = 0; i < count; i++) {
            builder.tryAppend(0, (byte[]) null, new byte[valueBytes], List.of());
        }
        return RecordBatch.at(builder.build(), 0);
    }
}
