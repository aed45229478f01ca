// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.GAP;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.UNDELIVERED;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.cluster.routing.ManualScheduler;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.LogVersion;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.InMemorySchemas;
import dev.weir.broker.service.share.model.PartitionBatches;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.replica.core.fetch.IsolationLevel;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/// Tests how stored batches become the summaries and deliveries of share groups.
class ShareReadingTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(1, 2), 0);
    private static final int EPOCH = 7;

    @Test
    void onlyOffsetsThatAReadHasPassedAreGaps() {
        var builder = builder(_ -> true);

        assertThat(builder.add(read(1, EPOCH, batch(0, "a", "b"), batch(2, "c"), batch(5, "d"))))
                .isTrue();
        assertThat(builder.add(read(1, EPOCH))).isFalse();
        builder.giveUp(500);

        assertThat(builder.delivery("t").orElseThrow().ranges())
                .containsExactly(new AcquiredRange(1, 2, 1), new AcquiredRange(5, 5, 1));
        assertThat(builder.omitted())
                .extracting(
                        Acknowledgement::firstOffset,
                        Acknowledgement::lastOffset,
                        Acknowledgement::type)
                .containsExactly(
                        tuple(0L, 0L, GAP), tuple(3L, 4L, GAP), tuple(6L, 9L, UNDELIVERED));
    }

    @Test
    void readsFromAnotherEpochAndBatchesThatDoNotFitAreGivenBack() {
        var builder = builder(_ -> false);

        assertThat(builder.add(read(3, EPOCH + 1, batch(5, "a")))).isFalse();
        assertThat(builder.add(read(0, EPOCH, batch(0, "a"), batch(1, "b")))).isFalse();
        builder.giveUp(0);

        assertThat(builder.delivery("t")).isEmpty();
        assertThat(builder.omitted())
                .containsExactly(new Acknowledgement(PARTITION, 0, 9, UNDELIVERED, 1, 0, ""));
    }

    @Test
    void cacheServesOnlyCoveredOffsetsOfTheSameEpochAndFreesItsMemory() {
        var time = new ManualScheduler();
        var memory = new FetchMemoryLimiter(1 << 20);
        var cache = new RecentReadCache(memory, time, time);

        cache.add(PARTITION, 6, read(0, EPOCH, batch(5, "a", "b")));

        assertThat(
                        LongStream.range(0, 10)
                                .filter(offset -> cache.find(PARTITION, EPOCH, offset).isPresent()))
                .containsExactly(5L, 6L);
        assertThat(cache.find(PARTITION, EPOCH + 1, 5)).isEmpty();
        assertThat(cache.find(new TopicIdPartition(PARTITION.topicId(), 1), EPOCH, 5)).isEmpty();
        for (int offset = 10; offset < 1_000; offset++) {
            cache.add(PARTITION, offset, read(0, EPOCH, batch(offset, "a")));
        }
        assertThat(memory.usedBytes()).isBetween(1L, memory.maxResponseBytes());
        time.advance(1_000);
        assertThat(cache.find(PARTITION, EPOCH, 999)).isEmpty();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void summaryHasTheMatchingRecordsUpToTheBatchThatReachesTheLimit() {
        var summary =
                summarize(
                        1,
                        2,
                        "yes",
                        batch(0, "yes", "yes", "no", "yes", "yes", "no"),
                        batch(6, "yes"));

        assertThat(summary.runs())
                .extracting(
                        ScanOutcome.Run::firstOffset,
                        ScanOutcome.Run::count,
                        ScanOutcome.Run::endsBatch)
                .containsExactly(tuple(1L, 1, false), tuple(3L, 2, true));
        assertThat(summary.nextOffset()).isEqualTo(6);
    }

    @Test
    void summaryNeverPassesACorruptBatch() {
        var corrupt = batch(1, "b");
        corrupt.records().put(0, (byte) 0x7e);

        assertThat(summarize(0, 10, "", batch(0, "a"), corrupt, batch(2, "c")).nextOffset())
                .isOne();
        assertThatThrownBy(() -> summarize(1, 10, "", corrupt, batch(2, "c")))
                .isInstanceOf(RecordFormatException.class);
    }

    @Test
    void keyHashesAreStable() {
        // The standard check values of CRC-32C and CRC-32, and the replacement for 0.
        assertThat(summarize(0, 10, "", batch(0, "123456789", "")).runs().getFirst().keyHashes())
                .containsExactly(0xe3069283cbf43926L, 1L);
        assertThat(ScanSummarizer.hash(null)).isZero();
    }

    private static ScanOutcome.Summary summarize(
            long offset, int maxRecords, String words, RecordBatch... batches) {
        var query =
                new ScanQuery(
                        PARTITION,
                        Optional.empty(),
                        offset,
                        EPOCH,
                        LogVersion.inEpoch(EPOCH),
                        maxRecords,
                        0,
                        IsolationLevel.READ_UNCOMMITTED,
                        true,
                        words);
        var log = ByteBuffer.allocate(4_096);
        for (var batch : batches) {
            log.put(batch.bytes());
        }
        var filter = RecordMatcher.compile(new FilterSpec(FilterSpec.Mode.WORDS, words));
        return new ScanSummarizer(
                        query,
                        offset,
                        filter,
                        new InMemorySchemas().decoders().open(TestCallers.ANONYMOUS),
                        DecodeScope.NONE)
                .summarize(RecordBatches.in(log.flip()), 0, query.log());
    }

    private static DeliveryBuilder builder(Predicate<RecordBatch> fits) {
        return new DeliveryBuilder(
                new ShareResult.Acquisition(
                        PARTITION, EPOCH, 100, List.of(new AcquiredRange(0, 9, 1)), 1),
                fits);
    }

    private static PartitionBatches read(long logStartOffset, int epoch, RecordBatch... batches) {
        return new PartitionBatches(List.of(batches), logStartOffset, 1_000, epoch);
    }

    /// Returns a batch in which each text is both the key and the value of a record.
    private static RecordBatch batch(long baseOffset, String... texts) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1_024);
        for (var text : texts) {
            var _ = builder.tryAppend(0, text.getBytes(UTF_8), text.getBytes(UTF_8), List.of());
        }
        var bytes = builder.build();
        RecordBatch.stamp(bytes, 0, baseOffset, EPOCH);
        return RecordBatch.at(bytes, 0);
    }
}
