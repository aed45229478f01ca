// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.ByteBuffer;
import java.util.List;

/// Tests the conversion of produced batches to another codec.
class BatchRecompressorTest {

    private static final int LIMIT = 1 << 20;

    @ParameterizedTest
    @EnumSource(Compression.class)
    void roundTripThroughAnyCodecRestoresEveryByte(Compression source) {
        var plain = batch(Compression.NONE, 5_000);
        var sent = batch(source, 5_000);

        for (var target : Compression.values()) {
            var recompressor = new BatchRecompressor(target, 1, LIMIT);
            assertThat(recompressor.appliesTo(sent)).isEqualTo(target != source);
            var converted = converted(recompressor, sent);

            assertThat(RecordBatch.at(converted, 0).compression()).isEqualTo(target);
            assertThat(BatchValidator.checkForAppend(converted, 0, converted.limit(), LIMIT))
                    .isInstanceOf(BatchValidationResult.Valid.class);
            assertThat(converted(new BatchRecompressor(Compression.NONE, 0, LIMIT), converted))
                    .isEqualTo(plain);
        }
    }

    @ParameterizedTest
    @CsvSource({"GZIP, 1, 9", "LZ4, 9, 17", "ZSTD, -131072, 22"})
    void levelChangesTheSize(Compression codec, int fast, int thorough) {
        var sent = batch(Compression.NONE, 5_000);

        assertThat(converted(new BatchRecompressor(codec, thorough, LIMIT), sent).limit())
                .isLessThan(converted(new BatchRecompressor(codec, fast, LIMIT), sent).limit());
    }

    @Test
    void sizeLimitAppliesBeforeAndAfterTheConversion() {
        var plain = batch(Compression.NONE, 5_000);
        var packed = batch(Compression.ZSTD, 5_000);
        int size = plain.limit();

        assertThat(converted(new BatchRecompressor(Compression.NONE, 0, size), packed))
                .isEqualTo(plain);
        assertThat(new BatchRecompressor(Compression.NONE, 0, size - 1).convert(packed, () -> {}))
                .isInstanceOf(BatchRecompressor.Result.TooLarge.class);
        assertThat(new BatchRecompressor(Compression.ZSTD, 3, size - 1).convert(plain, () -> {}))
                .isInstanceOf(BatchRecompressor.Result.Invalid.class);
    }

    @Test
    void corruptBatchDoesNotGetAValidCrc() {
        var recompressor = new BatchRecompressor(Compression.LZ4, 9, LIMIT);
        var flipped = batch(Compression.NONE, 10);
        flipped.put(flipped.limit() - 3, (byte) '#');
        var garbled = batch(Compression.GZIP, 10).putInt(RecordBatchFormat.HEADER_BYTES, 0);
        RecordBatch.stampProducer(garbled, 0, 7, (short) 2, 40);

        for (var batch : List.of(flipped, garbled, batch(Compression.NONE, 10).limit(100))) {
            assertThat(recompressor.convert(batch, () -> {}))
                    .isInstanceOf(BatchRecompressor.Result.Invalid.class);
        }
    }

    @Test
    void checkpointCanAbandonALargeBatch() {
        var recompressor = new BatchRecompressor(Compression.LZ4, 9, LIMIT);
        Runnable abandon =
                () -> {
                    throw new IllegalStateException("timed out");
                };

        assertThat(recompressor.convert(batch(Compression.ZSTD, 10), abandon))
                .isInstanceOf(BatchRecompressor.Result.Converted.class);
        assertThatThrownBy(() -> recompressor.convert(batch(Compression.ZSTD, 40_000), abandon))
                .hasMessage("timed out");
    }

    private static ByteBuffer converted(BatchRecompressor recompressor, ByteBuffer batch) {
        return ((BatchRecompressor.Result.Converted) recompressor.convert(batch, () -> {})).batch();
    }

    private static ByteBuffer batch(Compression codec, int records) {
        var builder = new RecordBatchBuilder(codec, 8 * LIMIT);
        for (int i = 0; i < records; i++) {
            var line = "GET /api/items/" + i * 7_919 % 1_000 + " 200 ExampleBrowser/120.0";
            assertThat(builder.tryAppend(1_000 + i, null, line.getBytes(UTF_8), List.of()))
                    .isTrue();
        }
        return builder.producer(7, (short) 2, 40).transactional().build();
    }
}
