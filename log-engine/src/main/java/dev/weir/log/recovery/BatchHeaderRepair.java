// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static dev.weir.record.RecordBatchFormat.BASE_OFFSET_POSITION;
import static dev.weir.record.RecordBatchFormat.BATCH_LENGTH_POSITION;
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

/// Finds out what the beginning of a batch was before the disk changed a bit of it: base offset,
/// length, leader epoch and magic lie outside the batch's checksum.
///
/// | changed | what tells |
/// |---|---|
/// | length, magic | with what it was, the batch fits its checksum |
/// | base offset | the batch begins where the one before it ends, and the next one goes on there |
/// | leader epoch | the epoch history, or the batches around it: [LeaderEpochInference] |
///
/// What is not certain stays as it is, and is judged as damage.
///
/// **Threading:** one thread.
final class BatchHeaderRepair {

    private final BufferedBatchReader window;
    private final long fileBytes;
    private final SegmentRecoveryScanner.Request request;
    private final List<RepairedHeader> repairs = new ArrayList<>();

    /// A beginning of a batch as it was written.
    ///
    /// @param position of the batch
    /// @param bytes that the checksum leaves out
    record RepairedHeader(long position, ByteBuffer bytes) {}

    /// @param fileBytes where the window ends
    BatchHeaderRepair(
            BufferedBatchReader window, long fileBytes, SegmentRecoveryScanner.Request request) {
        this.window = window;
        this.fileBytes = fileBytes;
        this.request = request;
    }

    /// Gives a segment's batches back what they began with, if anything. Durable on return; a crash
    /// half-way leaves the rest to the next opening.
    static void writeBack(Disk disk, Path log, List<RepairedHeader> headers) {
        if (headers.isEmpty()) {
            return;
        }
        try (var file = disk.open(log)) {
            headers.forEach(header -> file.write(header.position(), header.bytes().duplicate()));
            file.flush();
        }
    }

    /// What was found out of batches that were taken, lowest first.
    List<RepairedHeader> repairs() {
        return List.copyOf(repairs);
    }

    /// Notes that a batch is taken as this header has it.
    void accept(long position, RecordBatch batch) {
        if (batch.buffer().isDirect()) {
            return; // A view into the window: as the file has it.
        }
        var original = ByteBuffer.allocate(CRC_POSITION);
        original.put(0, batch.buffer(), batch.position(), CRC_POSITION);
        if (!window.copy(position, CRC_POSITION).orElseThrow().equals(original)) {
            repairs.add(new RepairedHeader(position, original));
        }
    }

    /// The batch at a position that is none as it is, because its length, its magic or the sign of
    /// its base offset has changed.
    ///
    /// @return only its header may be read; empty if none of them explains what is there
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

    /// Whether a batch may end here: only then its checksum is worth the reading.
    private boolean isBoundary(long position) {
        if (position == fileBytes
                || window.headerAt(position) instanceof BatchValidationResult.Valid) {
            return true;
        }
        var count = (int) Math.min(HEADER_BYTES, fileBytes - position);
        return window.copy(position, count).orElseThrow().equals(ByteBuffer.allocate(count));
    }

    /// A valid batch with the base offset that it was written with.
    ///
    /// @param expected where the batch before it ends
    /// @return the same where nothing has changed, as far as anybody can say
    RecordBatch repairBaseOffset(long position, RecordBatch stored, long expected) {
        if (Long.bitCount(stored.baseOffset() ^ expected) != 1
                || expected >= request.nextBaseOffset()) {
            return stored;
        }
        // What lies behind is read now, and the view of this one is gone then.
        var batch = copyHeader(stored);
        if (continuesAt(position, batch, expected + batch.lastOffsetDelta() + 1)) {
            RecordBatch.stamp(batch.buffer(), 0, expected, batch.leaderEpoch());
        }
        return batch;
    }

    /// Whether the log goes on at this offset behind a batch. A log that was compacted has gaps, so
    /// that an offset above the expected one may be right; what follows it is higher still then.
    private boolean continuesAt(long position, RecordBatch batch, long end) {
        if (end == request.recoveryPoint() && request.nextBaseOffset() == Long.MAX_VALUE) {
            return true; // What had been durable ended with a batch.
        }
        var following = followingBatches(position + batch.sizeBytes());
        return switch (following.size()) {
            // The last of its segment: as it is, it would reach into the next one, or fall behind.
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

    /// A valid batch with the leader epoch that it was written with.
    ///
    /// @param epochs history of the batches below it
    /// @return the same where nothing has changed; empty if its epoch is not certain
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

    /// The same of a batch that is damaged itself: what lies around it tells nothing then.
    ///
    /// @param header changed where the history knows better
    /// @return whether it does
    boolean stampKnownEpoch(RecordBatch header) {
        var offset = header.baseOffset();
        var storedEpoch = storedEpochAt(offset);
        if (storedEpoch.isEmpty() || !isEpochCertain(offset)) {
            return false;
        }
        RecordBatch.stamp(header.buffer(), header.position(), offset, storedEpoch.getAsInt());
        return true;
    }

    /// What the history says of an offset: a batch there has no older epoch.
    private OptionalInt storedEpochAt(long offset) {
        return request.storedEpochs().epochAt(offset);
    }

    /// Whether the history was written when the batch at an offset was in the log: it is written
    /// before a flush proves the first batch of an epoch, and has all epochs below its last one.
    private boolean isEpochCertain(long offset) {
        return offset < request.recoveryPoint()
                || offset < request.storedEpochs().entries().getLast().startOffset();
    }

    /// Up to two whole batches from a position on.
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
