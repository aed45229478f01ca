// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static dev.weir.record.RecordBatchFormat.BASE_OFFSET_POSITION;
import static dev.weir.record.RecordBatchFormat.BATCH_LENGTH_POSITION;
import static dev.weir.record.RecordBatchFormat.COMPRESSION_MASK;
import static dev.weir.record.RecordBatchFormat.CRC_POSITION;
import static dev.weir.record.RecordBatchFormat.HEADER_BYTES;
import static dev.weir.record.RecordBatchFormat.MAGIC;
import static dev.weir.record.RecordBatchFormat.MAGIC_POSITION;

import dev.weir.log.disk.Disk;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// Repairs single-bit corruption in the batch header fields that the batch CRC does not cover: the
/// base offset, length, leader epoch and magic byte.
///
/// | corrupt field | evidence for the original value |
/// |---|---|
/// | length, magic | with that value, the batch matches its CRC |
/// | base offset | the batch starts where the previous one ends, and the next one continues from it |
/// | leader epoch | the epoch history or the neighboring batches; see [LeaderEpochInference] |
///
/// A field whose original value is uncertain is left unchanged, and recovery treats it as
/// corruption.
///
/// Not thread-safe.
final class BatchHeaderRepair {

    private static final int MAX_VARINT_BYTES = 5;

    private final BufferedBatchReader window;
    private final long fileBytes;
    private final SegmentRecoveryScanner.Request request;
    private final List<RepairedHeader> repairs = new ArrayList<>();

    /// The original start of a batch header.
    ///
    /// @param position the position of the batch in the file
    /// @param bytes the header bytes that precede the CRC
    record RepairedHeader(long position, ByteBuffer bytes) {}

    /// @param fileBytes the position at which `window` ends
    BatchHeaderRepair(
            BufferedBatchReader window, long fileBytes, SegmentRecoveryScanner.Request request) {
        this.window = window;
        this.fileBytes = fileBytes;
        this.request = request;
    }

    /// Writes repaired headers to a segment file. Durable on return. After a crash partway, the
    /// next recovery repairs the rest.
    static void writeBack(Disk disk, Path log, List<RepairedHeader> headers) {
        if (headers.isEmpty()) {
            return;
        }
        try (var file = disk.open(log)) {
            headers.forEach(header -> file.write(header.position(), header.bytes().duplicate()));
            file.flush();
        }
    }

    /// Returns the repairs of all accepted batches, in file order.
    List<RepairedHeader> repairs() {
        return List.copyOf(repairs);
    }

    /// Records a repair if the header of an accepted batch differs from the bytes in the file.
    void accept(long position, RecordBatch batch) {
        if (batch.buffer().isDirect()) {
            return; // A direct buffer is the read window, so it is unmodified.
        }
        var original = ByteBuffer.allocate(CRC_POSITION);
        original.put(0, batch.buffer(), batch.position(), CRC_POSITION);
        if (!window.copy(position, CRC_POSITION).orElseThrow().equals(original)) {
            repairs.add(new RepairedHeader(position, original));
        }
    }

    /// Tries to repair an invalid batch whose length, magic byte or base offset sign bit is
    /// corrupt.
    ///
    /// @return a view of which only the header may be read, or empty if no such repair makes the
    ///   batch valid
    Optional<RecordBatch> repairFraming(long position) {
        var header = window.copy(position, HEADER_BYTES).orElse(null);
        if (header == null) {
            return Optional.empty();
        }
        if (header.get(MAGIC_POSITION) != MAGIC) {
            return validateWithHeader(position, header.put(MAGIC_POSITION, MAGIC));
        }
        var offset = header.getLong(BASE_OFFSET_POSITION);
        if (offset < 0) {
            return validateWithHeader(
                    position, header.putLong(BASE_OFFSET_POSITION, offset & Long.MAX_VALUE));
        }
        var length = header.getInt(BATCH_LENGTH_POSITION);
        for (var bit = 0; bit < Integer.SIZE; bit++) {
            var found =
                    validateWithHeader(
                            position, header.putInt(BATCH_LENGTH_POSITION, length ^ 1 << bit));
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    private Optional<RecordBatch> validateWithHeader(long position, ByteBuffer header) {
        var maxBytes = (int) Math.min(BufferedBatchReader.MAX_BATCH_BYTES, fileBytes - position);
        if (!(BatchValidator.checkStoredHeader(header, 0, maxBytes)
                        instanceof BatchValidationResult.Valid(var batch))
                || !isBoundary(position + batch.sizeBytes())) {
            return Optional.empty();
        }
        return window.copy(position, batch.sizeBytes())
                .map(bytes -> bytes.put(0, header, 0, HEADER_BYTES))
                .filter(bytes -> RecordBatch.at(bytes, 0).computeCrc() == batch.crc())
                .map(_ -> batch);
    }

    /// Returns whether the file confirms the length of a batch with an invalid CRC. The lengths of
    /// its records decide if they can be read. Otherwise the batch must end at a boundary, and must
    /// not do so with one bit of its length cleared. That test misses a length that omits only
    /// trailing zeros of the file's last batch, which hides no other batch.
    boolean isLengthConfirmed(long position, RecordBatch header) {
        var end = position + header.sizeBytes();
        var recordsEnd = recordsEnd(position, header);
        if (recordsEnd.isPresent()) {
            return recordsEnd.getAsLong() == end;
        }
        for (var bits = header.batchLength(); bits != 0; bits &= bits - 1) {
            var shorter = end - Integer.lowestOneBit(bits);
            if (shorter >= position + HEADER_BYTES && isBoundary(shorter)) {
                return false;
            }
        }
        return isBoundary(end);
    }

    /// Returns the position after a batch's last record, according to the records' own lengths.
    /// Returns empty if the batch is compressed or a length is invalid.
    private OptionalLong recordsEnd(long position, RecordBatch header) {
        if ((header.attributes() & COMPRESSION_MASK) != 0) {
            return OptionalLong.empty();
        }
        var at = position + HEADER_BYTES;
        for (var i = 0; i < header.recordCount(); i++) {
            // A record starts with its length, as a zigzag varint.
            var bytes = window.copy(at, MAX_VARINT_BYTES).orElse(null);
            if (bytes == null) {
                return OptionalLong.empty();
            }
            var zigzag = 0L;
            var count = 0;
            do {
                zigzag |= (bytes.get(count) & 0x7fL) << (7 * count);
            } while (bytes.get(count++) < 0 && count < MAX_VARINT_BYTES);
            at += count + (zigzag >> 1);
            if (zigzag == 0 || (zigzag & 1) != 0 || at > fileBytes) {
                return OptionalLong.empty();
            }
        }
        return OptionalLong.of(at);
    }

    /// Returns whether a batch could end at this position. This cheap test avoids computing most
    /// CRCs.
    private boolean isBoundary(long position) {
        if (position == fileBytes
                || window.headerAt(position) instanceof BatchValidationResult.Valid) {
            return true;
        }
        var count = (int) Math.min(HEADER_BYTES, fileBytes - position);
        return window.copy(position, count).orElseThrow().equals(ByteBuffer.allocate(count));
    }

    /// Returns the batch with its original base offset, or with the stored one if there is no
    /// evidence of corruption.
    ///
    /// @param stored a batch with a valid CRC
    /// @param expected the end offset of the previous batch
    RecordBatch repairBaseOffset(long position, RecordBatch stored, long expected) {
        if (!SegmentRecoveryPolicy.isAmbiguousGap(expected, stored.baseOffset())
                || expected >= request.nextBaseOffset()) {
            return stored;
        }
        // Copy the header, because reading ahead invalidates the view.
        var batch = copyHeader(stored);
        if (continuesAt(position, batch, expected + batch.lastOffsetDelta() + 1)) {
            RecordBatch.stamp(batch.buffer(), 0, expected, batch.leaderEpoch());
        }
        return batch;
    }

    /// Returns whether the log continues at offset `end` after the batch. A compacted log has gaps,
    /// so a base offset above the expected one can be correct, but then the following offsets are
    /// higher still.
    private boolean continuesAt(long position, RecordBatch batch, long end) {
        if (end == request.recoveryPoint() && request.nextBaseOffset() == Long.MAX_VALUE) {
            return true; // The recovery point is always a batch boundary.
        }
        var following = followingBatches(position + batch.sizeBytes());
        return switch (following.size()) {
            // This is the segment's last batch. Repair it if it would otherwise overlap the
            // previous batch or the next segment.
            case 0 ->
                    batch.baseOffset() < end - batch.lastOffsetDelta() - 1
                            || (batch.nextOffset() > request.nextBaseOffset()
                                    && end <= request.nextBaseOffset());
            case 1 -> following.getFirst().baseOffset() == end;
            default ->
                    following.getFirst().baseOffset() == end
                            && following.getLast().baseOffset()
                                    == following.getFirst().nextOffset();
        };
    }

    /// Returns whether a batch that [#repairBaseOffset] has returned is the last one of the log,
    /// and may have a wrong base offset that no later batch can reveal.
    boolean isLastOffsetUncertain(long position, RecordBatch batch, long expected) {
        return SegmentRecoveryPolicy.isAmbiguousGap(expected, batch.baseOffset())
                && request.nextBaseOffset() == Long.MAX_VALUE
                && expected >= request.recoveryPoint()
                && followingBatches(position + batch.sizeBytes()).isEmpty();
    }

    /// Returns the batch with its original leader epoch, or empty if that epoch is uncertain.
    ///
    /// @param stored a batch with a valid CRC
    /// @param epochs the history of the preceding batches
    Optional<RecordBatch> repairEpoch(
            long position, RecordBatch stored, LeaderEpochHistory epochs) {
        var offset = stored.baseOffset();
        var storedEpoch = storedEpochAt(offset);
        var minEpoch = Math.max(epochs.latestEpoch().orElse(0), storedEpoch.orElse(0));
        if (stored.leaderEpoch() == minEpoch) {
            return Optional.of(stored);
        }
        var batch = copyHeader(stored);
        var following =
                followingBatches(position + batch.sizeBytes()).stream()
                        .map(
                                next ->
                                        Math.max(
                                                next.leaderEpoch(),
                                                storedEpochAt(next.baseOffset()).orElse(0)))
                        .toList();
        var isExact = storedEpoch.isPresent() && isEpochCertain(offset);
        var original =
                new LeaderEpochInference(batch.leaderEpoch(), minEpoch, isExact, following)
                        .originalEpoch();
        original.ifPresent(epoch -> RecordBatch.stamp(batch.buffer(), 0, offset, epoch));
        return original.isPresent() ? Optional.of(batch) : Optional.empty();
    }

    /// Sets the leader epoch of a batch with an invalid CRC from the stored history alone, without
    /// using the neighboring batches.
    ///
    /// @param header the header, which is modified in place
    /// @return whether the history determines the epoch
    boolean stampKnownEpoch(RecordBatch header) {
        var offset = header.baseOffset();
        var storedEpoch = storedEpochAt(offset);
        if (storedEpoch.isEmpty() || !isEpochCertain(offset)) {
            return false;
        }
        RecordBatch.stamp(header.buffer(), header.position(), offset, storedEpoch.getAsInt());
        return true;
    }

    /// Returns the stored history's epoch for an offset, which is a lower bound for the batch at
    /// that offset.
    private OptionalInt storedEpochAt(long offset) {
        return request.storedEpochs().epochAt(offset);
    }

    /// Returns whether the stored history was written after the batch at `offset`. The history is
    /// written before the recovery point passes the first batch of an epoch, and it is complete
    /// below its last entry.
    private boolean isEpochCertain(long offset) {
        return offset < request.recoveryPoint()
                || offset < request.storedEpochs().entries().getLast().startOffset();
    }

    /// Returns the headers of up to two valid batches, starting at `position`.
    private List<RecordBatch> followingBatches(long position) {
        var found = new ArrayList<RecordBatch>();
        for (var at = position; found.size() < 2 && at < fileBytes; ) {
            if (!(window.batchAt(at) instanceof BatchValidationResult.Valid(var batch))) {
                break;
            }
            found.add(copyHeader(batch));
            at += found.getLast().sizeBytes();
        }
        return found;
    }

    private static RecordBatch copyHeader(RecordBatch batch) {
        var header = ByteBuffer.allocate(HEADER_BYTES);
        return RecordBatch.peek(header.put(0, batch.buffer(), batch.position(), HEADER_BYTES), 0);
    }
}
