// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static dev.weir.record.RecordBatchFormat.*;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.record.BatchValidationResult.Malformed;
import dev.weir.record.BatchValidationResult.Valid;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;

/// Compares how Weir and Kafka's client library handle the same malformed batches.
class MalformedBatchTest {

    private static final int LIMIT_BYTES = 1 << 20;

    /// Fragments of the rejection reasons for checks that Weir makes and Kafka does not. Kafka's
    /// reader treats any negative length as null, trusts the offset deltas, and keeps reserved
    /// attributes.
    private static final List<String> STRICTER =
            List.of(
                    "offsetDelta",
                    "Length -",
                    "header value length -",
                    "flags that a producer must not set",
                    "must have a producer id",
                    "producerId -",
                    "producerEpoch -",
                    "with a producer id");

    private final ByteBuffer batch =
            KafkaOracle.build(
                    Compression.NONE, 9, (short) 0, 0, TestRecord.random(new Random(77), 12, 40));

    @Test
    void bothRejectEveryTruncation() {
        for (int length = 0; length < batch.remaining(); length++) {
            var truncated = ByteBuffer.wrap(batch.array(), batch.arrayOffset(), length).slice();
            assertThat(check(truncated))
                    .as("truncated to %d bytes", length)
                    .isInstanceOf(Malformed.class);
            assertThat(KafkaOracle.accepts(truncated))
                    .as("truncated to %d bytes", length)
                    .isFalse();
            assertThat(BatchValidator.checkStored(truncated, 0, LIMIT_BYTES))
                    .isInstanceOf(Malformed.class);
        }
    }

    @Test
    void bothRejectTruncationWithMatchingHeader() {
        for (int length = HEADER_BYTES; length < batch.remaining(); length++) {
            var truncated =
                    copy(batch)
                            .limit(length)
                            .slice()
                            .putInt(BATCH_LENGTH_POSITION, length - LENGTH_PREFIX_BYTES);
            fixCrc(truncated);
            assertThat(check(truncated))
                    .as("truncated to %d bytes", length)
                    .isInstanceOf(Malformed.class);
            assertThat(KafkaOracle.accepts(truncated))
                    .as("truncated to %d bytes", length)
                    .isFalse();
            assertThat(readerRejects(truncated)).as("truncated to %d bytes", length).isTrue();
        }
    }

    @Test
    void bothRejectChangeToAnyChecksummedByte() {
        for (int at = MAGIC_POSITION; at < batch.remaining(); at++) {
            var changed = copy(batch);
            changed.put(at, (byte) (changed.get(at) ^ 0x41));
            assertThat(check(changed)).as("byte %d", at).isInstanceOf(Malformed.class);
            assertThat(KafkaOracle.accepts(changed)).as("byte %d", at).isFalse();
        }
    }

    @Test
    void bothRejectTrailingBytes() {
        var longer = ByteBuffer.allocate(batch.remaining() + 3).put(0, batch, 0, batch.remaining());
        assertThat(check(longer)).isInstanceOf(Malformed.class);
        assertThat(KafkaOracle.accepts(longer)).isFalse();

        longer.putInt(BATCH_LENGTH_POSITION, longer.limit() - LENGTH_PREFIX_BYTES);
        fixCrc(longer);
        assertThat(check(longer)).isInstanceOf(Malformed.class);
        assertThat(KafkaOracle.accepts(longer)).isFalse();
        assertThat(readerRejects(longer)).isTrue();
    }

    @Test
    void bothRejectWrongRecordCount() {
        for (int count : List.of(Integer.MIN_VALUE, -1, 0, 1, 11, 13, 1_000, Integer.MAX_VALUE)) {
            var changed =
                    copy(batch)
                            .putInt(RECORD_COUNT_POSITION, count)
                            .putInt(LAST_OFFSET_DELTA_POSITION, count - 1);
            fixCrc(changed);
            assertThat(check(changed)).as("count %d", count).isInstanceOf(Malformed.class);
            assertThat(KafkaOracle.accepts(changed)).as("count %d", count).isFalse();
            assertThat(readerRejects(changed)).as("count %d", count).isTrue();
        }
    }

    @Test
    void rejectsAllThatKafkaRejectsPlusListedStricterRules() {
        int rejectedByBoth = 0;
        int rejectedOnlyByWeir = 0;
        int accepted = 0;
        for (int seed = 0; seed < 30_000; seed++) {
            var random = new Random(seed);
            var changed =
                    copy(
                            KafkaOracle.build(
                                    Compression.NONE,
                                    random.nextBoolean() ? 9 : -1,
                                    (short) 0,
                                    0,
                                    TestRecord.random(random, 1 + random.nextInt(4), 12)));
            for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
                change(changed, random);
            }
            fixCrc(changed);
            var check = check(changed);
            String kafkaRejection = KafkaOracle.rejectionReason(changed);
            switch (check) {
                case Valid _, BatchValidationResult.WrongMaxTimestamp _ -> {
                    accepted++;
                    assertThat(kafkaRejection).as("seed %d: Kafka", seed).isNull();
                    assertThat(TestRecord.readAll(RecordBatch.at(changed, 0)))
                            .as("seed %d", seed)
                            .isEqualTo(KafkaOracle.read(changed));
                }
                case Malformed malformed when kafkaRejection == null -> {
                    rejectedOnlyByWeir++;
                    assertThat(STRICTER)
                            .as("seed %d: %s", seed, malformed)
                            .anyMatch(
                                    rule ->
                                            malformed.reason().contains(rule)
                                                    || malformed.field().equals(rule));
                }
                case Malformed _ -> rejectedByBoth++;
                case BatchValidationResult _ -> throw new AssertionError("seed " + seed);
            }
        }
        assertThat(List.of(rejectedByBoth, rejectedOnlyByWeir, accepted)).allMatch(n -> n > 500);
    }

    @ParameterizedTest
    @EnumSource(
            value = Compression.class,
            names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void corruptCompressedRecordsThrowOnlyRecordFormatException(Compression codec) {
        for (int seed = 0; seed < 1_000; seed++) {
            var random = new Random(seed);
            var changed =
                    copy(
                            KafkaOracle.build(
                                    codec, 9, (short) 0, 0, TestRecord.random(random, 20, 60)));
            for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
                int at = HEADER_BYTES + random.nextInt(changed.remaining() - HEADER_BYTES);
                changed.put(at, (byte) random.nextInt());
            }
            int length =
                    random.nextInt(4) == 0
                            ? HEADER_BYTES + random.nextInt(changed.remaining() - HEADER_BYTES)
                            : changed.remaining();
            var truncated =
                    changed.slice(0, length)
                            .putInt(BATCH_LENGTH_POSITION, length - LENGTH_PREFIX_BYTES);

            fixCrc(truncated);
            var check = check(truncated);
            List<TestRecord> ours;
            try {
                ours = TestRecord.readAll(RecordBatch.at(truncated, 0));
            } catch (RecordFormatException _) {
                assertThat(check).as("seed %d", seed).isNotInstanceOf(Valid.class);
                continue;
            } catch (RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
            if (KafkaOracle.accepts(truncated)) {
                assertThat(ours).as("seed %d", seed).isEqualTo(KafkaOracle.read(truncated));
            }
        }
    }

    private static void change(ByteBuffer bytes, Random random) {
        switch (random.nextInt(6)) {
            case 0 -> bytes.put(ATTRIBUTES_POSITION + 1, (byte) random.nextInt());
            case 1 -> bytes.putLong(MAX_TIMESTAMP_POSITION, random.nextLong());
            case 2 ->
                    bytes.putLong(PRODUCER_ID_POSITION, random.nextInt(5) - 3)
                            .putInt(BASE_SEQUENCE_POSITION, random.nextInt(5) - 2);
            default -> {
                int at = HEADER_BYTES + random.nextInt(bytes.remaining() - HEADER_BYTES);
                bytes.put(at, (byte) (random.nextBoolean() ? random.nextInt() : bytes.get(at) + 1));
            }
        }
    }

    private static BatchValidationResult check(ByteBuffer bytes) {
        return BatchValidator.checkForAppend(bytes, 0, bytes.remaining(), LIMIT_BYTES);
    }

    private static boolean readerRejects(ByteBuffer bytes) {
        try {
            TestRecord.readAll(RecordBatch.at(bytes, 0));
            return false;
        } catch (CorruptBatchException _) {
            return true;
        }
    }

    private static ByteBuffer copy(ByteBuffer bytes) {
        return ByteBuffer.allocate(bytes.remaining())
                .put(0, bytes, bytes.position(), bytes.remaining());
    }

    private static void fixCrc(ByteBuffer bytes) {
        var crc = new java.util.zip.CRC32C();
        crc.update(bytes.slice(CRC_RANGE_START, bytes.limit() - CRC_RANGE_START));
        bytes.putInt(CRC_POSITION, (int) crc.getValue());
    }
}
