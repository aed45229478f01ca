// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.inspection;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.disk.Disk;
import dev.weir.log.journal.JournalReader;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.ChainedChecksum;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentIndex.Entry;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.segment.SidecarContent;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;

/// Verifies the batches of one segment file against their CRCs and the segment's sidecar (its index
/// file), on behalf of [LogInspector].
final class SegmentInspector {

    private final Disk disk;
    private final Path directory;
    private final Path file;
    private final long baseOffset;
    private final long nextBaseOffset;
    private final @Nullable JournalReader journal;
    private final InspectionVisitor visitor;
    private final ChainedChecksum chainedChecksum = new ChainedChecksum();
    private @Nullable SidecarContent sidecar;
    private int nextEntry;
    private int chain;
    private long maxTimestampMs = -1;
    private long expectedOffset;
    private int leaderEpoch;
    private long position;
    private boolean hasUnwrittenSpace;

    /// The end of a segment, against which the next segment is checked.
    ///
    /// @param offset the end offset, exclusive; -1 before the first segment
    /// @param leaderEpoch the epoch of the last batch
    /// @param hasUnwrittenSpace whether it is open and ends in zeros, as buffered appends leave it
    record End(long offset, int leaderEpoch, boolean hasUnwrittenSpace) {

        static End none() {
            return new End(-1, 0, false);
        }
    }

    SegmentInspector(
            Disk disk,
            Path directory,
            long baseOffset,
            long nextBaseOffset,
            @Nullable JournalReader journal,
            InspectionVisitor visitor) {
        this.journal = journal;
        this.disk = disk;
        this.directory = directory;
        this.file = directory.resolve(SegmentFileNames.of(baseOffset, SegmentFileNames.LOG));
        this.baseOffset = baseOffset;
        this.nextBaseOffset = nextBaseOffset;
        this.visitor = visitor;
    }

    End run(End previous) {
        leaderEpoch = previous.leaderEpoch();
        expectedOffset = baseOffset;
        var state = readSidecar();
        visitor.segment(file, baseOffset, state);
        if (previous.offset() >= 0 && previous.offset() != baseOffset) {
            visitor.problem(
                    file,
                    0,
                    "the segment starts at offset "
                            + baseOffset
                            + ", but the previous segment ends at offset "
                            + previous.offset());
        }
        try (var log = disk.open(file)) {
            var window = new BufferedBatchReader(log, log.sizeBytes());
            walk(window, log.sizeBytes());
        }
        return new End(expectedOffset, leaderEpoch, hasUnwrittenSpace);
    }

    private String readSidecar() {
        var path = directory.resolve(SegmentFileNames.of(baseOffset, SegmentFileNames.SIDECAR));
        if (!disk.exists(path)) {
            visitor.problem(file, 0, "the segment has no sidecar file");
            return "no sidecar";
        }
        var content = SegmentSidecar.read(disk, path);
        if (content.isEmpty()) {
            visitor.problem(path, 0, "the sidecar's header is corrupt");
            return "sidecar corrupt";
        }
        var identity = content.get().identity();
        var name =
                TopicIdPartition.validated(identity.topicId(), identity.partition())
                        .directoryName();
        // Use the absolute path, because a relative one such as "." does not contain the
        // directory's name.
        var directoryName = directory.toAbsolutePath().normalize().getFileName();
        if (!name.equals(String.valueOf(directoryName)) || identity.baseOffset() != baseOffset) {
            visitor.problem(
                    path,
                    0,
                    "the sidecar belongs to the segment of "
                            + name
                            + " with base offset "
                            + identity.baseOffset());
            return "sidecar of another segment";
        }
        sidecar = content.get();
        if (!sidecar.isIntact()) {
            visitor.problem(
                    path,
                    0,
                    "the sidecar has a corrupt or partially written entry; later entries are"
                            + " ignored");
        }
        return end() == null ? "open" : "ended at " + end().offset();
    }

    private @Nullable Entry end() {
        return sidecar == null ? null : sidecar.end();
    }

    private void walk(BufferedBatchReader window, long sizeBytes) {
        var end = end();
        long journaledEnd = journaledEnd();
        while (position < Math.max(sizeBytes, journaledEnd)
                && (end == null || position < end.position())) {
            var check = position < sizeBytes ? window.batchAt(position) : null;
            var batch =
                    check instanceof BatchValidationResult.Valid(var stored)
                            ? stored
                            : journaledBatch();
            if (batch == null) {
                if (check == null || (position < journaledEnd && window.isZeroFrom(position))) {
                    visitor.problem(
                            file,
                            position,
                            "a batch is missing, although the journal has later ones");
                } else {
                    reportInvalidBatch(window, sizeBytes, check);
                }
                return;
            }
            if (batch.nextOffset() > nextBaseOffset) {
                visitor.note(
                        file,
                        position,
                        "the remaining bytes are ignored because they extend beyond the next"
                                + " segment's base offset");
                return;
            }
            inspectBatch(batch);
        }
        checkEnd(sizeBytes);
    }

    /// Like a replay, ignores the journal for a segment that has an end.
    private long journaledEnd() {
        return journal == null || sidecar == null || end() != null
                ? 0
                : journal.endPosition(sidecar.identity());
    }

    private @Nullable RecordBatch journaledBatch() {
        return journal == null || sidecar == null || position >= journaledEnd()
                ? null
                : journal.batchAt(sidecar.identity(), (int) position).orElse(null);
    }

    private void reportInvalidBatch(
            BufferedBatchReader window, long sizeBytes, BatchValidationResult check) {
        if (!window.isZeroFrom(position)) {
            visitor.problem(file, position, reason(check));
        } else if (end() != null) {
            visitor.problem(
                    file,
                    position,
                    "the segment ends early; its sidecar records the end as " + end());
        } else {
            hasUnwrittenSpace = true;
            visitor.note(
                    file,
                    position,
                    (sizeBytes - position) + " bytes are preallocated and not written yet");
        }
    }

    private static String reason(BatchValidationResult check) {
        return switch (check) {
            case BatchValidationResult.Malformed(var field, var reason) -> field + ": " + reason;
            case BatchValidationResult.TooLarge(var size, var limit) ->
                    "the batch size of " + size + " bytes exceeds the limit of " + limit + " bytes";
            case BatchValidationResult.Valid(var batch) -> batch.toString();
            // These results occur only for produced batches; the records of stored batches are not
            // parsed.
            case BatchValidationResult.RecordTooLarge _,
                    BatchValidationResult.DecompressedTooLarge _,
                    BatchValidationResult.WrongMaxTimestamp _,
                    BatchValidationResult.MissingKeys _ ->
                    check.toString();
        };
    }

    private void checkEnd(long sizeBytes) {
        var end = end();
        if (end == null) {
            return;
        }
        if (position != end.position() || chain != end.chain() || expectedOffset > end.offset()) {
            visitor.problem(
                    file,
                    position,
                    "the batches end at offset "
                            + expectedOffset
                            + " and do not match the end recorded in the sidecar: "
                            + end);
        }
        expectedOffset = Math.max(expectedOffset, end.offset());
        if (sizeBytes > position) {
            visitor.note(
                    file,
                    position,
                    (sizeBytes - position) + " bytes after the end of the segment are ignored");
        }
    }

    private void inspectBatch(RecordBatch batch) {
        if (batch.baseOffset() < expectedOffset) {
            visitor.problem(
                    file,
                    position,
                    "the base offset is below the expected offset "
                            + expectedOffset
                            + ": "
                            + batch);
        }
        if (batch.leaderEpoch() < leaderEpoch) {
            visitor.problem(
                    file,
                    position,
                    "the leader epoch is below the previous epoch " + leaderEpoch + ": " + batch);
        }
        compareWithEntry(batch);
        visitor.batch(InspectedBatch.of(file, position, batch), batch);
        chain = chainedChecksum.next(chain, batch);
        maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestampMs());
        expectedOffset = batch.nextOffset();
        leaderEpoch = batch.leaderEpoch();
        position += batch.sizeBytes();
    }

    private void compareWithEntry(RecordBatch batch) {
        if (sidecar == null || nextEntry == sidecar.entries().size()) {
            return;
        }
        var entry = sidecar.entries().get(nextEntry);
        if (entry.position() > position) {
            return;
        }
        nextEntry++;
        var actual =
                new Entry(batch.baseOffset(), Math.toIntExact(position), maxTimestampMs, chain);
        if (!entry.equals(actual)) {
            visitor.problem(
                    file,
                    position,
                    "the batches do not match the index: computed "
                            + actual
                            + ", but the sidecar has "
                            + entry);
        }
    }
}
