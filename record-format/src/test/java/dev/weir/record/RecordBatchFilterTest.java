// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/// Tests removing records from a batch with [RecordBatchFilter], for every codec.
class RecordBatchFilterTest {

    private static final int RECORDS = 20;

    /// Builds a batch with offsets from 100 and timestamps from 1,000, in which every fourth record
    /// is a tombstone.
    private static RecordBatch batch(Compression compression) {
        var builder = new RecordBatchBuilder(compression, 1 << 20);
        builder.producer(7, (short) 2, 40);
        for (var i = 0; i < RECORDS; i++) {
            var key = ("key-" + i).getBytes(StandardCharsets.UTF_8);
            var value = "v".repeat(50).getBytes(StandardCharsets.UTF_8);
            builder.tryAppend(1_000 + i, key, i % 4 == 0 ? null : value, List.of());
        }
        var bytes = builder.build();
        RecordBatch.stamp(bytes, 0, 100, 5);
        return RecordBatch.at(bytes, 0);
    }

    private static List<Record> records(RecordBatch batch) {
        var records = new ArrayList<Record>();
        RecordReader.open(batch).forEachRemaining(records::add);
        return records;
    }

    private static RecordBatch filtered(RecordBatch batch, IntPredicate predicate) {
        var bytes = RecordBatchFilter.filter(batch, predicate);
        var result = BatchValidator.checkStored(bytes, 0, bytes.limit());
        assertThat(result).isInstanceOf(BatchValidationResult.Valid.class);
        return ((BatchValidationResult.Valid) result).batch();
    }

    @ParameterizedTest
    @EnumSource
    void retainedRecordsAndHeaderFieldsAreUnchanged(Compression compression) {
        var batch = batch(compression);

        var result = filtered(batch, index -> index % 3 == 2 && index % 4 != 0);

        var expected =
                records(batch).stream()
                        .filter(record -> record.offset() % 3 == 0 && record.value() != null)
                        .toList();
        assertThat(records(result)).isEqualTo(expected);
        assertThat(result.recordCount()).isEqualTo(expected.size());
        assertThat(result.maxTimestampMs()).isEqualTo(expected.getLast().timestampMs());
        assertThat(result.baseOffset()).isEqualTo(100);
        assertThat(result.nextOffset()).isEqualTo(batch.nextOffset());
        assertThat(result.leaderEpoch()).isEqualTo(5);
        assertThat(result.producerId()).isEqualTo(7);
        assertThat(result.lastSequence()).isEqualTo(batch.lastSequence());
    }

    @ParameterizedTest
    @EnumSource
    void readerNeverSkipsARecordAtOrAboveItsTarget(Compression compression) {
        var complete = batch(compression);
        var withGaps = filtered(complete, index -> index % 3 == 2);

        for (long offset = 99; offset <= 101 + RECORDS; offset++) {
            assertThat(readAfterSkip(complete, offset)).isEqualTo(recordsFrom(complete, offset));
            assertThat(readAfterSkip(withGaps, offset).containsAll(recordsFrom(withGaps, offset)))
                    .as("all records from offset %d are read", offset)
                    .isTrue();
        }
    }

    private static List<Record> readAfterSkip(RecordBatch batch, long offset) {
        var records = new ArrayList<Record>();
        var reader = RecordReader.open(batch);
        var unused = reader.skipBelow(offset);
        reader.forEachRemaining(records::add);
        return records;
    }

    private static List<Record> recordsFrom(RecordBatch batch, long offset) {
        return records(batch).stream().filter(record -> record.offset() >= offset).toList();
    }

    @ParameterizedTest
    @EnumSource
    void mayRemoveAllRecords(Compression compression) {
        var batch = batch(compression);

        var result = filtered(batch, _ -> false);

        assertThat(records(result)).isEmpty();
        assertThat(result.sizeBytes()).isEqualTo(RecordBatchFormat.HEADER_BYTES);
        assertThat(result.nextOffset()).isEqualTo(batch.nextOffset());
        assertThat(result.lastSequence()).isEqualTo(batch.lastSequence());
    }

    @ParameterizedTest
    @EnumSource
    void returnsSameBytesWhenAllRecordsAreRetained(Compression compression) {
        var batch = batch(compression);
        var seen = new ArrayList<Integer>();

        var result = RecordBatchFilter.filter(batch, seen::add);

        assertThat(result).isEqualTo(batch.bytes());
        assertThat(seen).hasSize(RECORDS).startsWith(0, 1);
    }

    @ParameterizedTest
    @EnumSource
    void readsBatchesInDirectMemory(Compression compression) {
        var heap = batch(compression).bytes();
        var direct = ByteBuffer.allocateDirect(heap.remaining() + 9).put(9, heap, 0, heap.limit());

        var result = filtered(RecordBatch.at(direct, 9), index -> index == 3);

        assertThat(records(result)).extracting(Record::offset).containsExactly(103L);
    }

    @ParameterizedTest
    @EnumSource
    void keyReaderAgreesWithRecordReaderOnAFilteredBatch(Compression compression) {
        var batch = filtered(batch(compression), index -> index % 3 != 0);

        try (var keys = new RecordKeyReader(batch)) {
            for (var record : records(batch)) {
                assertThat(keys.advance()).isTrue();
                assertThat(keys.offset()).isEqualTo(record.offset());
                assertThat(keys.isTombstone()).isEqualTo(record.value() == null);
                assertThat(keys.buffer().slice(keys.keyPosition(), keys.keyBytes()))
                        .isEqualTo(record.key());
            }
            assertThat(keys.advance()).isFalse();
        }
    }
}
