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

/// Reads one segment as a crash left it and states facts. Changes nothing.
///
/// Batches are read and checked from the last index entry below the recovery point on, and all of
/// them where the sidecar cannot be used. A segment that is durable and ended is not read at all:
/// finding rot in it is the scrub's and the readers' work.
///
/// **Threading:** one thread.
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

    /// Whether a damaged batch lies behind the sidecar's last entry: if its checksum is what was
    /// damaged, the sums over it are wrong.
    private boolean isChecksumUncertain;

    private int nextEntry;
    private long expectedOffset;
    private long position;

    /// What to scan.
    ///
    /// @param log the batches
    /// @param identity whose they have to be; its nonce means nothing
    /// @param nextBaseOffset base of the segment above; `Long.MAX_VALUE` for none
    /// @param recoveryPoint offset below which everything had been durable
    /// @param epochs history of what lies below
    /// @param storedEpochs history as its file has it; empty if that is lost
    /// @param fullScan whether to read all of it
    /// @param indexIntervalBytes between entries of a new index
    record Request(
            Path log,
            Path sidecar,
            SegmentIdentity identity,
            long nextBaseOffset,
            long recoveryPoint,
            LeaderEpochHistory epochs,
            LeaderEpochHistory storedEpochs,
            boolean fullScan,
            int indexIntervalBytes) {}

    /// What was found.
    ///
    /// @param sidecar what it is worth
    /// @param content what the batches are
    /// @param durable whether the first thing wrong lies below what had been on stable storage
    /// @param hasUnreadableTail whether a page beyond the valid batches could not be read
    /// @param end end of the valid batches
    /// @param index over the valid batches
    /// @param epochs history up to the end
    /// @param scannedBytes read and checked
    /// @param fileBytes size of the file
    /// @param usableSidecar the sidecar's content, if it can be used
    /// @param wasRead whether batches were read, so that `epochs` tells of them
    /// @param repairedHeaders beginnings of valid batches that the disk has changed
    /// @param detail for people
    record Result(
            SidecarState sidecar,
            ContentState content,
            boolean durable,
            boolean hasUnreadableTail,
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
            if (result.sidecar() == SidecarState.STALE && usableSidecar) {
                return new SegmentRecoveryScanner(request, file, null, SidecarState.STALE).run();
            }
            return result;
        }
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
            return result(ContentState.WHOLE, end.offset(), end.position(), NOT_READ);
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

    /// Begins at the last entry at or below the recovery point, if the batch there is the one that
    /// the entry names.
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

    /// One batch.
    ///
    /// @return the result, if the valid batches end here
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
            // The log went on in the next segment: what lies here was refused, on a full disk.
            return result(ContentState.WHOLE, "what lies behind the end was never part of it");
        }
        var framed = headerRepair.repairFraming(position);
        if (framed.isPresent()) {
            return verifyBatch(framed.get(), end);
        }
        var badCrc =
                check instanceof BatchValidationResult.Malformed(var field, _)
                        && field.equals("crc");
        var corrupt = badCrc ? skippableCorruptBatch() : null;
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
                // Something had been durable here, and this cannot be it.
                return result(ContentState.NOT_AS_WRITTEN, candidate.toString());
            }
            return result(ContentState.WHOLE, "what lies above the next base is not part of it");
        }
        if (candidate.baseOffset() < expectedOffset) {
            return result(ContentState.OFFSET_FALLS, candidate.toString());
        }
        if (expectedOffset < request.recoveryPoint()
                && candidate.nextOffset() > request.recoveryPoint()) {
            // What had been durable ended with a batch. Offsets are in no checksum of a batch's.
            return result(ContentState.NOT_AS_WRITTEN, candidate.toString());
        }
        var batch = headerRepair.repairEpoch(position, candidate, epochs);
        return batch.isPresent()
                ? accept(batch.get(), end)
                : result(ContentState.EPOCH_UNCERTAIN, "the epoch does not fit at " + position);
    }

    /// A batch that was durable and is damaged in itself alone: it ends where the next one begins,
    /// or where the durable ones end. It keeps its place. No reader gets it, and the others around
    /// it are worth more than a log that stays closed.
    private @Nullable RecordBatch skippableCorruptBatch() {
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
        return batch.nextOffset() == request.recoveryPoint() ? batch : null;
    }

    /// The header of the batch at a position, as it was written if that is certain.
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

    /// Whether the sidecar's next entry, if it is due, says what the batches say.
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

    /// Whether the batches end here as the sidecar says. Behind a damaged one it knows better.
    private boolean entriesMatch(Entry stored, Entry actual) {
        if (isChecksumUncertain
                && stored.offset() == actual.offset()
                && stored.position() == actual.position()) {
            isChecksumUncertain = false;
            index.restoreEnd(stored);
            return true;
        }
        // The timestamp is left out: the chain covers it, and an index that was built while a batch
        // was corrupt can have a wrong one.
        return stored.offset() == actual.offset()
                && stored.position() == actual.position()
                && stored.chain() == actual.chain();
    }

    private Result atSealedEnd(Entry end) {
        var actual = index.end(end.offset(), Math.toIntExact(position));
        if (!entriesMatch(end, actual) || expectedOffset > end.offset()) {
            return sidecarMismatch("the proved end is " + end);
        }
        return result(ContentState.WHOLE, end.offset(), position, "");
    }

    /// A sidecar that agreed once is of this segment, so the batches are wrong; one that never did
    /// is of an earlier segment of this name.
    private Result sidecarMismatch(String detail) {
        if (!sidecarConfirmed && expectedOffset >= request.recoveryPoint()) {
            sidecarState = SidecarState.STALE;
        }
        return result(ContentState.NOT_AS_WRITTEN, detail);
    }

    private Result atEndOfData(@Nullable Entry end, String detail) {
        var last = request.nextBaseOffset() == Long.MAX_VALUE;
        var early = end != null || (last && expectedOffset < request.recoveryPoint());
        return result(early ? ContentState.ENDS_EARLY : ContentState.WHOLE, detail);
    }

    /// Below it all had been on stable storage, whatever the recovery point says, which is written
    /// less often. That the next segment begins there shows that the sidecar is of this life of the
    /// segment; 0 if it does not.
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
                hasUnreadableTail,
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
