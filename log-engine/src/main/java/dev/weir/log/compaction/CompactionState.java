// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The persisted compaction state of a log: up to which offsets it was compacted and when, and the
/// segment replacement that is in progress, if any.
///
/// | size | field |
/// |-----:|---|
/// | 4 | number of passes; for each, oldest first: |
/// | 8, 8 | end offset, time in milliseconds since the Unix epoch |
/// | 4 | number of segments in the pending swap, or 0; if there is a swap: |
/// | 8 | nonce in the names of the replacement files |
/// | 8 | base offset of each replaced segment, ascending |
/// | 8 | purge offset, with or without a swap; absent or -1 if it is unknown |
/// | 8, 4 | high watermark and reconciled epoch of the last copied gap; may be absent |
///
/// @param passes the completed passes, by ascending end offset; at the time of a pass, each key had
///   only one record below its end offset
/// @param swap the pending swap
/// @param purgeOffset see [dev.weir.log.PartitionLog#purgeOffset]
/// @param copiedGap the last gap that the log copied from a leader
public record CompactionState(
        List<Pass> passes, Optional<Swap> swap, long purgeOffset, CopiedGap copiedGap) {

    /// Beyond this number, passes are dropped, which only delays the removal of tombstones.
    private static final int MAX_PASSES = 64;

    /// The purge offset of a file that was written before logs had one.
    static final long NO_PURGE_OFFSET = -1;

    static final CompactionState NONE =
            new CompactionState(List.of(), Optional.empty(), 0, CopiedGap.NONE);

    /// A completed compaction pass.
    ///
    /// @param endOffset the end of the compacted range, exclusive
    /// @param timeMs the wall-clock time at which the pass began
    public record Pass(long endOffset, long timeMs) {}

    /// The replacement of consecutive segments by one compacted segment, which takes the name of
    /// the first.
    ///
    /// @param nonce the random number in the names of the temporary files
    /// @param baseOffsets the base offsets of the replaced segments, ascending; at least one
    public record Swap(long nonce, List<Long> baseOffsets) {}

    /// Copies the list.
    public CompactionState {
        passes = List.copyOf(passes);
    }

    /// Returns the exclusive end of the compacted range, which is the first dirty offset.
    public long cleanedEndOffset() {
        return passes.isEmpty() ? 0 : passes.getLast().endOffset();
    }

    /// Returns the offset below which tombstones can be removed, because that range was compacted
    /// at least `deleteRetentionMs` ago.
    public long tombstoneHorizon(long nowMs, long deleteRetentionMs) {
        return passes.stream()
                .filter(pass -> nowMs - pass.timeMs() >= deleteRetentionMs)
                .mapToLong(Pass::endOffset)
                .max()
                .orElse(0);
    }

    CompactionState with(Optional<Swap> next) {
        return new CompactionState(passes, next, purgeOffset, copiedGap);
    }

    CompactionState withOffsets(long newPurgeOffset, CopiedGap newCopiedGap) {
        return new CompactionState(passes, swap, newPurgeOffset, newCopiedGap);
    }

    CompactionState with(Pass pass) {
        var next = new ArrayList<>(passes);
        next.removeIf(earlier -> earlier.endOffset() >= pass.endOffset());
        next.add(pass);
        if (next.size() > MAX_PASSES) {
            next.remove(mostRedundantPass(next));
        }
        return new CompactionState(next, swap, purgeOffset, copiedGap);
    }

    /// Returns the index of the pass, other than the first and last, whose neighbors are closest in
    /// time.
    private static int mostRedundantPass(List<Pass> passes) {
        var found = 1;
        var shortestMs = Long.MAX_VALUE;
        for (var i = 1; i + 1 < passes.size(); i++) {
            var ms = passes.get(i + 1).timeMs() - passes.get(i - 1).timeMs();
            if (ms < shortestMs) {
                shortestMs = ms;
                found = i;
            }
        }
        return found;
    }

    /// Returns the state without the passes that end above `endOffset`.
    CompactionState truncatedTo(long endOffset) {
        return new CompactionState(
                passes.stream().filter(pass -> pass.endOffset() <= endOffset).toList(),
                swap,
                purgeOffset,
                copiedGap);
    }

    byte[] encode() {
        var bases = swap.map(Swap::baseOffsets).orElse(List.of());
        var size =
                3 * Integer.BYTES
                        + passes.size() * 2 * Long.BYTES
                        + (swap.isPresent() ? Long.BYTES : 0)
                        + (bases.size() + 2) * Long.BYTES;
        var bytes = ByteBuffer.allocate(size).putInt(passes.size());
        passes.forEach(pass -> bytes.putLong(pass.endOffset()).putLong(pass.timeMs()));
        bytes.putInt(bases.size());
        swap.ifPresent(it -> bytes.putLong(it.nonce()));
        bases.forEach(bytes::putLong);
        return bytes.putLong(purgeOffset)
                .putLong(copiedGap.highWatermark())
                .putInt(copiedGap.reconciledEpoch())
                .array();
    }

    static CompactionState decode(ByteBuffer bytes) {
        var passes = new ArrayList<Pass>();
        for (var remaining = bytes.getInt(); remaining > 0; remaining--) {
            passes.add(new Pass(bytes.getLong(), bytes.getLong()));
        }
        var swap = decodeSwap(bytes);
        long purgeOffset = bytes.hasRemaining() ? bytes.getLong() : NO_PURGE_OFFSET;
        var copiedGap =
                bytes.hasRemaining()
                        ? new CopiedGap(bytes.getLong(), bytes.getInt())
                        : CopiedGap.NONE;
        return new CompactionState(passes, swap, purgeOffset, copiedGap);
    }

    private static Optional<Swap> decodeSwap(ByteBuffer bytes) {
        var count = bytes.getInt();
        if (count == 0) {
            return Optional.empty();
        }
        var nonce = bytes.getLong();
        var bases = new ArrayList<Long>();
        for (var remaining = count; remaining > 0; remaining--) {
            bases.add(bytes.getLong());
        }
        return Optional.of(new Swap(nonce, List.copyOf(bases)));
    }
}
