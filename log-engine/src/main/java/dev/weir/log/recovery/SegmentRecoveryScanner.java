// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.recovery.SegmentRecoveryPolicy.ContentState;
import dev.weir.log.recovery.SegmentRecoveryPolicy.SidecarState;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.SegmentIdentity;
import dev.weir.log.segment.SegmentIndex;
import dev.weir.log.segment.SegmentIndex.Entry;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.segment.SidecarContent;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Scans one segment during log recovery to find where its valid batches end and why. Does not
/// modify any file.
///
/// The scan starts at the last index entry at or below the recovery point, or at the beginning if
/// the sidecar (the segment's index file) is unusable. A sealed segment below the recovery point is
/// not read at all; the scrubber and readers detect corruption in it.
///
/// Not thread-safe.
final class SegmentRecoveryScanner {

    static final String ZEROS = "zeros";

    private static final String NOT_READ = "not read";

    private final Request request;
    private final DiskFile file;
    private final BufferedBatchReader window;
    private final BatchHeaderRepair headerRepair;
    private final @Nullable SidecarContent sidecar;
    private final SegmentIndex index;
    private SidecarState sidecarState;
    private LeaderEpochHistory epochs;
    private boolean sidecarConfirmed;

    /// Whether a corrupt batch was accepted since the last matching sidecar entry. If its CRC field
    /// is the corrupt part, the chained checksum computed from it is wrong.
    private boolean isChecksumUncertain;

    private int nextEntry;
    private long expectedOffset;
    private long position;

    /// The parameters of a scan.
    ///
    /// @param log the segment's `.log` file
    /// @param sidecar the segment's sidecar file
    /// @param identity the expected identity; its nonce is ignored
    /// @param nextBaseOffset the base offset of the next segment, or `Long.MAX_VALUE` if there is
    ///   none
    /// @param recoveryPoint the offset below which all records were durable
    /// @param epochs the leader epoch history of the preceding segments
    /// @param storedEpochs the history in the `leader-epochs` file; empty if that file is lost
    /// @param fullScan whether to read the whole segment
    /// @param rejectsAmbiguousGap whether a last batch with an unconfirmed base offset is invalid
    /// @param indexIntervalBytes the number of bytes between the entries of a rebuilt index
    record Request(
            Path log,
            Path sidecar,
            SegmentIdentity identity,
            long nextBaseOffset,
            long recoveryPoint,
            LeaderEpochHistory epochs,
            LeaderEpochHistory storedEpochs,
            boolean fullScan,
            boolean rejectsAmbiguousGap,
            int indexIntervalBytes) {

        Request withRecoveryPoint(long offset) {
            return new Request(
                    log,
                    sidecar,
                    identity,
                    nextBaseOffset,
                    offset,
                    epochs,
                    storedEpochs,
                    fullScan,
                    rejectsAmbiguousGap,
                    indexIntervalBytes);
        }
    }

    /// The result of a scan.
    ///
    /// @param sidecar the state of the sidecar
    /// @param content the state of the batches
    /// @param durable whether the first defect lies in data that was durable
    /// @param end the end of the valid batches
    /// @param index the index of the valid batches
    /// @param epochs the leader epoch history up to `end`
    /// @param scannedBytes the number of bytes that were read and verified
    /// @param fileBytes the size of the file
    /// @param usableSidecar the sidecar's content, if it is usable
    /// @param wasRead whether batches were read, so that `epochs` reflects them
    /// @param repairedHeaders the corrected headers, which the caller must write back
    /// @param detail a description for log and error messages
    record Result(
            SidecarState sidecar,
            ContentState content,
            boolean durable,
            Entry end,
            SegmentIndex index,
            LeaderEpochHistory epochs,
            long scannedBytes,
            long fileBytes,
            Optional<SidecarContent> usableSidecar,
            boolean wasRead,
            List<BatchHeaderRepair.RepairedHeader> repairedHeaders,
            String detail) {

        boolean isEmpty() {
            return end.position() == 0;
        }

        /// Returns a copy whose sidecar keeps only its last entry, after which it would continue.
        Result withoutSidecarEntries() {
            return new Result(
                    sidecar,
                    content,
                    durable,
                    end,
                    index,
                    epochs,
                    scannedBytes,
                    fileBytes,
                    usableSidecar.map(SidecarContent::withLastEntryOnly),
                    wasRead,
                    repairedHeaders,
                    detail);
        }
    }

    private SegmentRecoveryScanner(
            Request request,
            DiskFile file,
            @Nullable SidecarContent sidecar,
            SidecarState sidecarState) {
        this.request = request;
        this.file = file;
        var fileBytes = Math.min(file.sizeBytes(), Integer.MAX_VALUE);
        this.window = new BufferedBatchReader(file, fileBytes);
        this.headerRepair = new BatchHeaderRepair(window, fileBytes, request);
        this.sidecar = sidecar;
        this.sidecarState = sidecarState;
        this.index =
                new SegmentIndex(request.identity().baseOffset(), request.indexIntervalBytes());
        this.epochs = request.epochs();
        this.expectedOffset = request.identity().baseOffset();
    }

    static Result scan(Disk disk, Request request) {
        Optional<SidecarContent> content = Optional.empty();
        SidecarState state;
        if (!disk.exists(request.sidecar())) {
            state = SidecarState.MISSING;
        } else {
            content = SegmentSidecar.read(disk, request.sidecar());
            state = stateOf(content, request.identity());
        }
        var usableSidecar = state == SidecarState.OPEN || state == SidecarState.ENDED;
        try (var file = disk.open(request.log())) {
            var scan =
                    new SegmentRecoveryScanner(
                            request, file, usableSidecar ? content.orElse(null) : null, state);
            var result = scan.run();
            if (state == SidecarState.ENDED && result.content() != ContentState.INTACT) {
                var compacted = scanAsCompacted(request, file, content.orElseThrow());
                if (compacted.isPresent()) {
                    return compacted.get();
                }
            }
            if (result.sidecar() == SidecarState.STALE && usableSidecar) {
                return new SegmentRecoveryScanner(request, file, null, SidecarState.STALE).run();
            }
            return result;
        }
    }

    /// Scans a sealed segment without assuming that a batch ends at the recovery point. Compaction
    /// may have removed that batch since the recovery point was written.
    ///
    /// @return empty unless every batch matches the sidecar's chained checksum as it is stored
    private static Optional<Result> scanAsCompacted(
            Request request, DiskFile file, SidecarContent sidecar) {
        var unverified = request.withRecoveryPoint(0);
        var result =
                new SegmentRecoveryScanner(unverified, file, sidecar, SidecarState.ENDED).run();
        boolean isVerified =
                result.content() == ContentState.INTACT
                        && result.repairedHeaders().isEmpty()
                        && result.end().equals(sidecar.end());
        return isVerified && result.end().offset() > request.recoveryPoint()
                ? Optional.of(result)
                : Optional.empty();
    }

    private static SidecarState stateOf(
            Optional<SidecarContent> content, SegmentIdentity identity) {
        if (content.isEmpty()) {
            return SidecarState.UNREADABLE;
        }
        if (!content.get().identity().isSameLocation(identity)) {
            return SidecarState.FOREIGN;
        }
        return content.get().end() == null ? SidecarState.OPEN : SidecarState.ENDED;
    }

    private Result run() {
        if (sidecar == null) {
            epochs = epochs.truncateFromEnd(request.identity().baseOffset());
            return walk(null);
        }
        var end = sidecar.end();
        if (end != null && isTrusted(end)) {
            sidecar.entries().forEach(index::restore);
            index.restoreEnd(end);
            return result(ContentState.INTACT, end.offset(), end.position(), NOT_READ);
        }
        skipTrustedEntries(sidecar);
        return walk(end);
    }

    private Result walk(@Nullable Entry end) {
        while (true) {
            var stop = scanNextBatch(end);
            if (stop != null) {
                return stop;
            }
        }
    }

    private boolean isTrusted(Entry end) {
        return !request.fullScan()
                && end.offset() <= request.recoveryPoint()
                && end.offset() <= request.nextBaseOffset()
                && end.position() <= file.sizeBytes();
    }

    /// Skips to the last index entry at or below the recovery point, if the batch at its position
    /// matches it.
    private void skipTrustedEntries(SidecarContent sidecar) {
        var below = epochs;
        epochs = below.truncateFromEnd(request.identity().baseOffset());
        if (request.fullScan()) {
            return;
        }
        var from = -1;
        for (var i = 0; i < sidecar.entries().size(); i++) {
            var entry = sidecar.entries().get(i);
            if (entry.offset() <= request.recoveryPoint()
                    && entry.offset() < request.nextBaseOffset()) {
                from = i;
            }
        }
        if (from < 0) {
            return;
        }
        var entry = sidecar.entries().get(from);
        if (entry.position() < file.sizeBytes()
                && window.batchAt(entry.position())
                        instanceof BatchValidationResult.Valid(var batch)
                && batch.baseOffset() == entry.offset()) {
            sidecar.entries().subList(0, from + 1).forEach(index::restore);
            epochs = below.truncateFromEnd(entry.offset());
            expectedOffset = entry.offset();
            position = entry.position();
            nextEntry = from + 1;
            sidecarConfirmed = true;
        }
    }

    /// Verifies the batch at the current position.
    ///
    /// @return the result if the valid batches end here, or `null` to continue
    private @Nullable Result scanNextBatch(@Nullable Entry end) {
        if (end != null && position == end.position()) {
            return atSealedEnd(end);
        }
        if (position == file.sizeBytes()) {
            return atEndOfData(end, "end of file");
        }
        var check = window.batchAt(position);
        if (check instanceof BatchValidationResult.Valid(var batch)) {
            return verifyBatch(batch, end);
        }
        if (window.isZeroFrom(position)) {
            return atEndOfData(end, ZEROS);
        }
        if (end == null && expectedOffset == request.nextBaseOffset()) {
            // The log continues in the next segment, so these bytes are from an append that failed
            // on a full disk.
            return result(
                    ContentState.INTACT,
                    "ignored the remains of a failed append after the last batch");
        }
        var framed = headerRepair.repairFraming(position);
        if (framed.isPresent()) {
            return verifyBatch(framed.get(), end);
        }
        var badCrc =
                check instanceof BatchValidationResult.Malformed(var field, _)
                        && field.equals("crc");
        var corrupt = badCrc ? skippableCorruptBatch(end) : null;
        if (corrupt == null) {
            return result(badCrc ? ContentState.BAD_CRC : ContentState.TORN, check.toString());
        }
        var stop = accept(corrupt, end);
        isChecksumUncertain = true;
        return stop;
    }

    private @Nullable Result verifyBatch(RecordBatch stored, @Nullable Entry end) {
        var candidate = headerRepair.repairBaseOffset(position, stored, expectedOffset);
        if (candidate.nextOffset() > request.nextBaseOffset()) {
            if (expectedOffset < Math.min(request.recoveryPoint(), request.nextBaseOffset())) {
                // A durable batch was stored here, and it cannot have extended into the next
                // segment.
                return result(ContentState.NOT_AS_WRITTEN, candidate.toString());
            }
            return result(
                    ContentState.INTACT,
                    "ignored the batches beyond the next segment's base offset");
        }
        if (candidate.baseOffset() < expectedOffset) {
            return result(ContentState.OFFSET_DECREASED, candidate.toString());
        }
        if (expectedOffset < request.recoveryPoint()
                && candidate.nextOffset() > request.recoveryPoint()) {
            // Unless the segment was compacted, the recovery point is a batch boundary, so the base
            // offset, which the CRC does not cover, must be corrupt.
            return result(ContentState.NOT_AS_WRITTEN, candidate.toString());
        }
        if (end == null
                && request.rejectsAmbiguousGap()
                && headerRepair.isLastOffsetUncertain(position, candidate, expectedOffset)) {
            return result(ContentState.TORN, "nothing confirms the base offset of " + candidate);
        }
        var batch = headerRepair.repairEpoch(position, candidate, epochs);
        return batch.isPresent()
                ? accept(batch.get(), end)
                : result(
                        ContentState.EPOCH_UNCERTAIN,
                        "the batch at position " + position + " has an inconsistent leader epoch");
    }

    /// Returns the header of a durable batch with a wrong CRC if its extent is certain, because it
    /// ends at the next batch or at the recovery point. Otherwise returns `null`. Such a batch
    /// stays in the log and is never served, so that the intact batches around it remain available.
    private @Nullable RecordBatch skippableCorruptBatch(@Nullable Entry end) {
        if (!(window.headerAt(position) instanceof BatchValidationResult.Valid)) {
            return null;
        }
        var batch = window.corruptBatchHeaderAt(position);
        var isEpochKnown = headerRepair.stampKnownEpoch(batch);
        if (batch.baseOffset() < expectedOffset
                || batch.leaderEpoch() < epochs.latestEpoch().orElse(0)
                || batch.nextOffset() > request.recoveryPoint()) {
            return null;
        }
        var nextPosition = position + batch.sizeBytes();
        var next = nextPosition < file.sizeBytes() ? headerAt(nextPosition) : null;
        if (next != null && next.baseOffset() == batch.nextOffset()) {
            return isEpochKnown || batch.leaderEpoch() <= next.leaderEpoch() ? batch : null;
        }
        if (batch.nextOffset() != request.recoveryPoint()) {
            return null;
        }
        // The recovery point confirms the offsets, but not the length. A wrong length would hide
        // the following batches, and no replica's copy would fit the range.
        var isAtRecordedEnd = end != null && end.position() == nextPosition;
        return isAtRecordedEnd || headerRepair.isLengthConfirmed(position, batch) ? batch : null;
    }

    /// Returns the header at a position, repaired if necessary, or `null` if it cannot be repaired.
    private @Nullable RecordBatch headerAt(long at) {
        return window.headerAt(at) instanceof BatchValidationResult.Valid(var header)
                ? header
                : headerRepair.repairFraming(at).orElse(null);
    }

    private @Nullable Result accept(RecordBatch batch, @Nullable Entry end) {
        var actual = index.end(batch.baseOffset(), Math.toIntExact(position));
        if (!matchesSidecar(actual)
                || (end != null && position + batch.sizeBytes() > end.position())) {
            return sidecarMismatch(batch.toString());
        }
        index.add(batch, Math.toIntExact(position));
        headerRepair.accept(position, batch);
        epochs = epochs.assign(batch.leaderEpoch(), batch.baseOffset());
        expectedOffset = batch.nextOffset();
        position += batch.sizeBytes();
        return null;
    }

    /// Returns whether the batches match the sidecar's next entry, or that entry has not been
    /// reached yet.
    private boolean matchesSidecar(Entry actual) {
        if (sidecar == null || nextEntry == sidecar.entries().size()) {
            return true;
        }
        var entry = sidecar.entries().get(nextEntry);
        if (entry.position() > actual.position()) {
            return true;
        }
        if (!entriesMatch(entry, actual)) {
            return false;
        }
        nextEntry++;
        sidecarConfirmed = true;
        return true;
    }

    /// Returns whether a computed entry matches the stored one. After a corrupt batch, the stored
    /// checksum is adopted instead of compared.
    private boolean entriesMatch(Entry stored, Entry actual) {
        if (isChecksumUncertain
                && stored.offset() == actual.offset()
                && stored.position() == actual.position()) {
            isChecksumUncertain = false;
            index.restoreEnd(stored);
            return true;
        }
        // The timestamp is not compared: the chained checksum covers it, and an index that was
        // built while a batch was corrupt can have a wrong one.
        return stored.offset() == actual.offset()
                && stored.position() == actual.position()
                && stored.chain() == actual.chain();
    }

    private Result atSealedEnd(Entry end) {
        var actual = index.end(end.offset(), Math.toIntExact(position));
        if (!entriesMatch(end, actual) || expectedOffset > end.offset()) {
            return sidecarMismatch(
                    "the batches do not match the end recorded in the sidecar: " + end);
        }
        return result(ContentState.INTACT, end.offset(), position, "");
    }

    /// Reports a mismatch with the sidecar. If an earlier entry matched or the data was durable,
    /// the batches are corrupt. Otherwise the sidecar is left from an earlier segment with the same
    /// name.
    private Result sidecarMismatch(String detail) {
        if (!sidecarConfirmed && expectedOffset >= request.recoveryPoint()) {
            sidecarState = SidecarState.STALE;
        }
        return result(ContentState.NOT_AS_WRITTEN, detail);
    }

    private Result atEndOfData(@Nullable Entry end, String detail) {
        var last = request.nextBaseOffset() == Long.MAX_VALUE;
        var early = end != null || (last && expectedOffset < request.recoveryPoint());
        return result(early ? ContentState.ENDS_EARLY : ContentState.INTACT, detail);
    }

    /// Returns the end offset of a sealed segment, below which all data was durable even if the
    /// recovery point, which is written less often, is lower. Returns 0 unless the next segment
    /// starts at that offset, which shows that the sidecar is not stale.
    private long sealedEnd() {
        var end = sidecar == null || !sidecar.isSealed() ? null : sidecar.end();
        return end != null && end.offset() == request.nextBaseOffset() ? end.offset() : 0;
    }

    private Result result(ContentState content, String detail) {
        return result(content, expectedOffset, position, detail);
    }

    private Result result(ContentState content, long endOffset, long endPosition, String detail) {
        boolean hasUnreadableTail = window.isUnreadableAfter(endPosition);
        return new Result(
                sidecarState,
                content,
                // An unreadable page may hold records that were acknowledged after the checkpoint.
                endOffset < Math.max(request.recoveryPoint(), sealedEnd()) || hasUnreadableTail,
                index.end(endOffset, Math.toIntExact(endPosition)),
                index,
                epochs,
                window.bytesRead(),
                file.sizeBytes(),
                Optional.ofNullable(sidecar),
                !detail.equals(NOT_READ),
                headerRepair.repairs(),
                detail);
    }
}
