// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Checks that Weir and Kafka's client library can read each other's batches and hash keys
/// identically.
class KafkaRecordCompatibilityTest {

    private static final long PRODUCER_ID = 4_711;
    private static final short PRODUCER_EPOCH = 3;
    private static final int LIMIT_BYTES = 8 * 1024 * 1024;

    /// Returns the codec, seed, record count and maximum value size. The batches range from one
    /// tiny record to several megabytes, which span multiple blocks of every codec.
    static Stream<Arguments> shapes() {
        return Stream.of(Compression.values())
                .flatMap(
                        codec ->
                                Stream.of(
                                        Arguments.of(codec, 1, 1, 0),
                                        Arguments.of(codec, 2, 1, 100),
                                        Arguments.of(codec, 3, 7, 64),
                                        Arguments.of(codec, 4, 100, 130),
                                        Arguments.of(codec, 5, 1_000, 200),
                                        Arguments.of(codec, 6, 20_000, 20),
                                        Arguments.of(codec, 7, 200, 20_000),
                                        Arguments.of(codec, 8, 3, 1_000_000)));
    }

    @ParameterizedTest
    @MethodSource("shapes")
    void kafkaReadsWeirBatches(Compression codec, int seed, int count, int maxValueBytes) {
        var records = TestRecord.random(new Random(seed), count, maxValueBytes);
        var builder =
                new RecordBatchBuilder(codec, LIMIT_BYTES)
                        .producer(PRODUCER_ID, PRODUCER_EPOCH, 99);
        TestRecord.appendAll(builder, records);

        var built = builder.build();

        assertThat(KafkaOracle.read(built)).isEqualTo(records);
        var kafka = KafkaOracle.batch(built);
        var ours = RecordBatch.at(built, 0);
        assertThat(kafka.baseOffset()).isEqualTo(ours.baseOffset()).isZero();
        assertThat(kafka.lastOffset()).isEqualTo(ours.lastOffset()).isEqualTo(count - 1);
        assertThat(kafka.countOrNull()).isEqualTo(ours.recordCount()).isEqualTo(count);
        assertThat(kafka.producerId()).isEqualTo(ours.producerId()).isEqualTo(PRODUCER_ID);
        assertThat(kafka.producerEpoch()).isEqualTo(ours.producerEpoch()).isEqualTo(PRODUCER_EPOCH);
        assertThat(kafka.baseSequence()).isEqualTo(ours.baseSequence()).isEqualTo(99);
        assertThat(kafka.lastSequence()).isEqualTo(ours.lastSequence());
        assertThat(kafka.baseTimestamp()).isEqualTo(ours.baseTimestampMs());
        assertThat(kafka.maxTimestamp()).isEqualTo(ours.maxTimestampMs());
        assertThat(kafka.partitionLeaderEpoch()).isEqualTo(ours.leaderEpoch()).isEqualTo(-1);
        assertThat(kafka.sizeInBytes()).isEqualTo(ours.sizeBytes()).isEqualTo(built.remaining());
        assertThat(kafka.compressionType().id).isEqualTo((byte) ours.compression().id());
    }

    @ParameterizedTest
    @MethodSource("shapes")
    void weirReadsKafkaBatches(Compression codec, int seed, int count, int maxValueBytes) {
        var records = TestRecord.random(new Random(seed), count, maxValueBytes);

        var built = KafkaOracle.build(codec, PRODUCER_ID, PRODUCER_EPOCH, 99, records);

        assertThat(BatchValidator.checkForAppend(built, 0, built.remaining(), LIMIT_BYTES))
                .isInstanceOf(BatchValidationResult.Valid.class);
        assertThat(BatchValidator.checkStored(built, 0, LIMIT_BYTES))
                .isInstanceOf(BatchValidationResult.Valid.class);
        assertThat(TestRecord.readAll(RecordBatch.at(built, 0))).isEqualTo(records);
        RecordBatch.stamp(built, 0, 1_000, 1);
        var reader = RecordReader.open(RecordBatch.at(built, 0));
        for (int i = 0; i < count; i++) {
            assertThat(reader.next().offset()).isEqualTo(1_000 + i);
        }
        assertThat(reader.hasNext()).isFalse();
    }

    /// Returns text payloads for every codec: random text, identical lines, a single repeated
    /// letter, CSV rows and JSON logs.
    static Stream<Arguments> texts() {
        var noise = new Random(4);
        var texts =
                List.of(
                        repeated(500, i -> Long.toString(noise.nextLong(), 36).repeat(3)),
                        repeated(4_000, i -> "B".repeat(200)),
                        repeated(1, i -> "x".repeat(1_000_000)),
                        repeated(4_000, i -> i + ";2026-01-31;Ansbach;" + i % 97 + ",50;EUR;;;"),
                        repeated(3_000, i -> "{\"ms\":" + i + ",\"log\":\"health\"}".repeat(9)));
        return Stream.of(Compression.values())
                .flatMap(codec -> texts.stream().map(text -> Arguments.of(codec, text)));
    }

    private static List<TestRecord> repeated(int count, IntFunction<String> value) {
        return IntStream.range(0, count)
                .mapToObj(i -> value.apply(i).getBytes(StandardCharsets.UTF_8))
                .map(bytes -> new TestRecord(1_000, "null", TestRecord.hex(bytes), List.of()))
                .toList();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("texts")
    void textPayloadsRoundTripThroughBothLibraries(Compression codec, List<TestRecord> records) {
        var builder = new RecordBatchBuilder(codec, LIMIT_BYTES);
        TestRecord.appendAll(builder, records);
        var ours = builder.build();
        var kafkaBatch = KafkaOracle.build(codec, -1, (short) -1, -1, records);

        for (var batch : List.of(ours, kafkaBatch)) {
            assertThat(BatchValidator.checkForAppend(batch, 0, batch.remaining(), LIMIT_BYTES))
                    .isInstanceOf(BatchValidationResult.Valid.class);
            assertThat(TestRecord.readAll(RecordBatch.at(batch, 0))).isEqualTo(records);
            assertThat(KafkaOracle.read(batch)).isEqualTo(records);
        }
    }

    @Test
    void uncompressedBatchesAreByteIdentical() {
        for (int seed = 0; seed < 50; seed++) {
            var random = new Random(seed);
            var records = TestRecord.random(random, 1 + random.nextInt(60), 300);
            var builder =
                    new RecordBatchBuilder(Compression.NONE, LIMIT_BYTES)
                            .producer(PRODUCER_ID, PRODUCER_EPOCH, 7);
            TestRecord.appendAll(builder, records);

            var built = builder.build();

            assertThat(built)
                    .as("seed %d", seed)
                    .isEqualTo(
                            KafkaOracle.build(
                                    Compression.NONE, PRODUCER_ID, PRODUCER_EPOCH, 7, records));
        }
    }

    @Test
    void kafkaReadsStampedOffsetAndEpoch() {
        var built =
                KafkaOracle.build(
                        Compression.NONE,
                        PRODUCER_ID,
                        PRODUCER_EPOCH,
                        0,
                        TestRecord.random(new Random(1), 5, 10));

        RecordBatch.stamp(built, 0, 1_000_000_000_000L, 17);

        var kafka = KafkaOracle.batch(built);
        kafka.ensureValid();
        assertThat(kafka.baseOffset()).isEqualTo(1_000_000_000_000L);
        assertThat(kafka.lastOffset()).isEqualTo(1_000_000_000_004L);
        assertThat(kafka.partitionLeaderEpoch()).isEqualTo(17);
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    void directBuffersAreReadLikeHeapOnes(Compression codec) {
        var records = TestRecord.random(new Random(12), 300, 100);
        var heap = KafkaOracle.build(codec, PRODUCER_ID, PRODUCER_EPOCH, 0, records);
        var direct =
                ByteBuffer.allocateDirect(heap.remaining() + 20).put(13, heap, 0, heap.remaining());

        var batch = RecordBatch.at(direct, 13);

        assertThat(batch.computeCrc()).isEqualTo(batch.crc());
        assertThat(TestRecord.readAll(batch)).isEqualTo(records);
        assertThat(direct.position()).isZero();
    }

    @Test
    void logAppendTimeAppliesToEveryRecord() {
        var built =
                KafkaOracle.build(
                        Compression.NONE,
                        PRODUCER_ID,
                        PRODUCER_EPOCH,
                        0,
                        TestRecord.random(new Random(3), 4, 10));
        KafkaOracle.batch(built)
                .setMaxTimestamp(
                        org.apache.kafka.common.record.TimestampType.LOG_APPEND_TIME,
                        1_800_000_000_000L);

        var batch = RecordBatch.at(built, 0);

        assertThat(batch.timestampType()).isEqualTo(TimestampType.LOG_APPEND_TIME);
        assertThat(TestRecord.readAll(batch)).isEqualTo(KafkaOracle.read(built));
        assertThat(TestRecord.readAll(batch))
                .extracting(TestRecord::timestampMs)
                .containsOnly(1_800_000_000_000L);
    }

    @Test
    void partitionsKeysLikeKafka() {
        var random = new Random(5);
        for (int length = 0; length < 300; length++) {
            var key = new byte[length];
            random.nextBytes(key);
            int kafka = org.apache.kafka.common.utils.Utils.murmur2(key);
            assertThat(Murmur2.hash(key)).as("length %d", length).isEqualTo(kafka);
            for (int partitions : List.of(1, 2, 7, 1_000)) {
                assertThat(Murmur2.partition(key, partitions))
                        .isEqualTo(
                                org.apache.kafka.common.utils.Utils.toPositive(kafka) % partitions);
            }
        }
    }
}
