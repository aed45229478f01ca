// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.client.ClientException;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;

import org.apache.kafka.common.protocol.Errors;

import java.time.Duration;
import java.util.OptionalLong;

/// Reads a partition on both sides and holds each record against the other: offset, time, key,
/// value and headers.
///
/// What only one side has is a difference, unless the other one removed it: by its age or size from
/// the front, or, in a compacted topic, because its key has a newer record.
public final class PartitionVerifier {

    /// Returns at once where there is something; a broker may have to get it from far away.
    private static final int FETCH_WAIT_MS = 10_000;

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(30);

    private final WeirClient weir;
    private final SourceClusterClient source;
    private final TopicPartition partition;

    /// What came of it.
    ///
    /// @param equal records that both sides have
    /// @param removed offsets or records that one side has removed already
    /// @param unverified some of them, of which it is not known whether they might be
    public record Result(long equal, long removed, long unverified) {

        Result plus(Result other) {
            return new Result(
                    equal + other.equal, removed + other.removed, unverified + other.unverified);
        }
    }

    PartitionVerifier(WeirClient weir, SourceClusterClient source, TopicPartition partition) {
        this.weir = weir;
        this.source = source;
        this.partition = partition;
    }

    /// Compares up to where the copy ends.
    ///
    /// @param isCompacted whether records may be missing because their key has a newer one
    /// @throws MigrationException at the first that differs
    Result verify(long endOffset, boolean isCompacted) {
        try (var reader = weir.reader(ReaderConfig.DEFAULT);
                var sourceRecords = new SourceRecords(source.bounds(partition).start(), endOffset);
                var targetRecords =
                        new TargetRecords(
                                reader,
                                reader.offsetFor(partition, StartPosition.EARLIEST),
                                endOffset)) {
            return isCompacted
                    ? verifyCompacted(sourceRecords, targetRecords)
                    : verifyComplete(sourceRecords, targetRecords);
        }
    }

    /// What comes next, by offset.
    private sealed interface Next {
        record Both(Record expected, Record found) implements Next {}

        record OnlyInSource(Record record) implements Next {}

        record OnlyInTarget(Record record) implements Next {}

        record End() implements Next {}

        static Next of(PartitionRecordCursor sourceRecords, PartitionRecordCursor targetRecords) {
            var expected = sourceRecords.peek();
            var found = targetRecords.peek();
            if (expected == null) {
                return found == null ? new End() : new OnlyInTarget(found);
            }
            if (found == null || expected.offset() < found.offset()) {
                return new OnlyInSource(expected);
            }
            return found.offset() < expected.offset()
                    ? new OnlyInTarget(found)
                    : new Both(expected, found);
        }
    }

    private Result verifyComplete(
            PartitionRecordCursor sourceRecords, PartitionRecordCursor targetRecords) {
        long equal = 0;
        long removed = 0;
        while (true) {
            switch (Next.of(sourceRecords, targetRecords)) {
                case Next.Both(var expected, var found) -> {
                    requireEqual(expected, found);
                    sourceRecords.remove();
                    targetRecords.remove();
                    equal++;
                }
                case Next.OnlyInSource(var record) ->
                        removed +=
                                skipRemoved(
                                        record, sourceRecords, targetRecords, "it is missing here");
                case Next.OnlyInTarget(var record) ->
                        removed +=
                                skipRemoved(
                                        record,
                                        targetRecords,
                                        sourceRecords,
                                        "it is missing there");
                case Next.End() -> {
                    return new Result(equal, removed, 0);
                }
            }
        }
    }

    /// @param absent the side that lacks the record
    /// @return how many offsets it has removed
    private long skipRemoved(
            Record record,
            PartitionRecordCursor present,
            PartitionRecordCursor absent,
            String reason) {
        long start = absent.startOffset();
        if (record.offset() >= start) {
            throw mismatch(record.offset(), reason);
        }
        present.skipTo(start);
        return start - record.offset();
    }

    private Result verifyCompacted(
            PartitionRecordCursor sourceRecords, PartitionRecordCursor targetRecords) {
        var sourceKeys = new CompactedKeyTracker();
        var targetKeys = new CompactedKeyTracker();
        long equal = 0;
        long removed = 0;
        while (true) {
            switch (Next.of(sourceRecords, targetRecords)) {
                case Next.Both(var expected, var found) -> {
                    requireEqual(expected, found);
                    sourceKeys.onPresent(expected);
                    targetKeys.onPresent(found);
                    sourceRecords.remove();
                    targetRecords.remove();
                    equal++;
                }
                case Next.OnlyInSource(var record) -> {
                    onOneSideOnly(record, sourceKeys, targetKeys);
                    sourceRecords.remove();
                    removed++;
                }
                case Next.OnlyInTarget(var record) -> {
                    onOneSideOnly(record, targetKeys, sourceKeys);
                    targetRecords.remove();
                    removed++;
                }
                case Next.End() -> {
                    requireNone(
                            targetKeys.firstMissing(targetRecords.startOffset()),
                            "it is missing here");
                    requireNone(
                            sourceKeys.firstMissing(sourceRecords.startOffset()),
                            "it is missing there");
                    return new Result(
                            equal, removed, targetKeys.unverified() + sourceKeys.unverified());
                }
            }
        }
    }

    private void requireNone(OptionalLong offset, String reason) {
        if (offset.isPresent()) {
            throw mismatch(offset.getAsLong(), reason);
        }
    }

    private void onOneSideOnly(
            Record record, CompactedKeyTracker presentKeys, CompactedKeyTracker absentKeys) {
        if (record.key() == null) {
            throw mismatch(record.offset(), "only one side has it, and it has no key");
        }
        presentKeys.onPresent(record);
        absentKeys.onMissing(record, record.key());
    }

    private void requireEqual(Record expected, Record found) {
        if (!expected.equals(found)) {
            throw mismatch(expected.offset(), "another record is there than here");
        }
    }

    private MigrationException mismatch(long offset, String reason) {
        return MigrationException.fatal(
                "%s differs at offset %d, %s: it was written to by others; delete the topic here, or leave it out with --exclude"
                        .formatted(partition, offset, reason));
    }

    /// Whether the last record here is the one there: else somebody else wrote here.
    ///
    /// @param end of what is here, above 0
    /// @throws MigrationException it is not
    void verifyLastRecord(long end) {
        if (source.bounds(partition).end() < end) {
            throw mismatch(end - 1, "it is missing there");
        }
        try (var reader = weir.reader(ReaderConfig.DEFAULT);
                var sourceRecords = new SourceRecords(end - 1, end);
                var targetRecords = new TargetRecords(reader, end - 1, end)) {
            var expected = sourceRecords.peek();
            var found = targetRecords.peek();
            if (expected != null && found != null) {
                requireEqual(expected, found);
            }
        }
    }

    /// The source's side.
    private final class SourceRecords extends PartitionRecordCursor {

        SourceRecords(long startOffset, long endOffset) {
            super(startOffset, endOffset);
        }

        @Override
        void fetch(long offset) {
            var fetched = source.fetch(partition, offset, FETCH_WAIT_MS);
            if (fetched.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
                skipTo(Math.max(offset + 1, startOffset()));
                return;
            }
            var batches = SourceBatchConverter.convert(partition, fetched, offset);
            batches.forEach(batch -> add(RecordBatch.peek(batch, 0)));
        }

        @Override
        long startOffset() {
            return source.bounds(partition).start();
        }
    }

    /// Weir's side.
    private final class TargetRecords extends PartitionRecordCursor {

        private final Reader reader;

        TargetRecords(Reader reader, long startOffset, long endOffset) {
            super(startOffset, endOffset);
            this.reader = reader;
            reader.assign(partition, StartPosition.at(startOffset));
        }

        @Override
        void fetch(long offset) {
            try {
                var batch = reader.pollBatch(POLL_TIMEOUT);
                if (batch.isEmpty()) {
                    throw MigrationException.fatal(
                            "%s: Weir does not give the records from offset %d on; this says why: weir explain partition %s %d"
                                    .formatted(
                                            partition,
                                            offset,
                                            partition.topic(),
                                            partition.partition()));
                }
                add(batch.get().batch());
            } catch (ClientException.Rejected e) {
                if (!e.reason().equals("OFFSET_OUT_OF_RANGE")) {
                    throw e;
                }
                // Removed for its age while it was compared.
                long start = Math.max(offset + 1, startOffset());
                skipTo(start);
                reader.assign(partition, StartPosition.at(start));
            }
        }

        @Override
        long startOffset() {
            return reader.offsetFor(partition, StartPosition.EARLIEST);
        }
    }
}
