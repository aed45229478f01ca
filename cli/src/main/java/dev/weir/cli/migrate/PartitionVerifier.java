// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.Record;

import java.time.Duration;
import java.util.OptionalLong;

/// Verifies a migrated partition by reading it from both Kafka and Weir and comparing the offset,
/// timestamp, key, value and headers of each record.
///
/// A record that only one side has is a mismatch, unless the other side removed it by retention or,
/// in a compacted topic, because its key has a newer record.
public final class PartitionVerifier {

    /// How many offsets at the end of a copy are compared before it is resumed. The last one alone
    /// is often a transaction marker, which has no record.
    private static final int RESUME_CHECK_OFFSETS = 100;

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(30);

    private final WeirClient weir;
    private final SourceClusterClient source;
    private final TopicPartition partition;

    /// The counts of a successful verification.
    ///
    /// @param equal the number of records that are identical on both sides
    /// @param removed the number of offsets or records that one side has already removed
    /// @param unverified how many of `removed` were not checked against the compaction rules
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

    /// Compares the records below `endOffset`.
    ///
    /// @param isCompacted whether records may be missing because their key has a newer one
    /// @throws MigrationException at the first difference
    Result verify(long endOffset, boolean isCompacted) {
        try (var reader = weir.reader(ReaderConfig.DEFAULT);
                var sourceRecords =
                        new SourceRecordCursor(
                                source, partition, source.bounds(partition).start(), endOffset);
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

    /// The next step in merging both sides by offset.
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
                                        record,
                                        sourceRecords,
                                        targetRecords,
                                        "the record is missing in Weir");
                case Next.OnlyInTarget(var record) ->
                        removed +=
                                skipRemoved(
                                        record,
                                        targetRecords,
                                        sourceRecords,
                                        "the record is missing in the source");
                case Next.End() -> {
                    return new Result(equal, removed, 0);
                }
            }
        }
    }

    /// Skips the records below the other side's log start offset, or throws if `record` is not
    /// among them.
    ///
    /// @param absent the side that lacks the record
    /// @return the number of offsets skipped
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
        var sourceKeys = new CompactionGapVerifier();
        var targetKeys = new CompactionGapVerifier();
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
                            "the record is missing in Weir");
                    requireNone(
                            sourceKeys.firstMissing(sourceRecords.startOffset()),
                            "the record is missing in the source");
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
            Record record, CompactionGapVerifier presentKeys, CompactionGapVerifier absentKeys) {
        if (record.key() == null) {
            throw mismatch(record.offset(), "only one side has it, and it has no key");
        }
        presentKeys.onPresent(record);
        absentKeys.onMissing(record, record.key());
    }

    private void requireEqual(Record expected, Record found) {
        if (!expected.equals(found)) {
            throw mismatch(expected.offset(), "the records are not equal");
        }
    }

    private MigrationException mismatch(long offset, String reason) {
        return MigrationException.notACopy(
                "%s differs at offset %d (%s)".formatted(partition, offset, reason));
    }

    /// Checks that the target's last records equal those that the source has at their offsets.
    ///
    /// @param end the target's end offset, greater than 0
    /// @throws MigrationException if the records differ
    void verifyLastRecords(long end) {
        if (source.bounds(partition).end() < end) {
            throw mismatch(end - 1, "the record is missing in the source");
        }
        long from = Math.max(0, end - RESUME_CHECK_OFFSETS);
        try (var reader = weir.reader(ReaderConfig.DEFAULT);
                var sourceRecords = new SourceRecordCursor(source, partition, from, end);
                var targetRecords = new TargetRecords(reader, from, end)) {
            while (true) {
                switch (Next.of(sourceRecords, targetRecords)) {
                    case Next.Both(var expected, var found) -> {
                        requireEqual(expected, found);
                        sourceRecords.remove();
                        targetRecords.remove();
                    }
                    case Next.OnlyInSource _ -> sourceRecords.remove();
                    case Next.OnlyInTarget _ -> targetRecords.remove();
                    case Next.End _ -> {
                        return;
                    }
                }
            }
        }
    }

    /// A cursor over the target partition.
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
                long position = reader.position(partition).orElse(offset);
                var batch = reader.pollBatch(POLL_TIMEOUT);
                if (batch.isEmpty()) {
                    throw MigrationException.fatal(
                            "%s: timed out reading from Weir at offset %d; for the cause, run: weir explain partition %s %d"
                                    .formatted(
                                            partition,
                                            offset,
                                            partition.topic(),
                                            partition.partition()));
                }
                if (batch.get().fromOffset() < position) {
                    throw MigrationException.fatal(
                            "%s: Weir lost the records from offset %d during the comparison; run: weir cluster health"
                                    .formatted(partition, batch.get().fromOffset()));
                }
                add(batch.get().batch());
            } catch (ClientException.Rejected e) {
                if (!e.reason().equals(ErrorReasons.OFFSET_OUT_OF_RANGE)) {
                    throw e;
                }
                // Retention deleted the records during the comparison.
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
