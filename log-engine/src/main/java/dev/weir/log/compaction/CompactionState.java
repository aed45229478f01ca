// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// What is written down of a log's compaction.
///
/// | size | field |
/// |-----:|---|
/// | 4 | number of passes, oldest first; each: |
/// | 8, 8 | end offset, time of its end in milliseconds since the Unix epoch |
/// | 4 | number of segments of a swap that is under way; 0 for none; then: |
/// | 8 | nonce in the names of the files that take their place |
/// | 8 | base offset of each, lowest first |
///
/// @param passes rising ends: below it, each key had only one record at that time
/// @param swap what is under way
public record CompactionState(List<Pass> passes, Optional<Swap> swap) {

    /// More are thinned out: a tombstone then stays longer than it has to.
    private static final int MAX_PASSES = 64;

    static final CompactionState NONE = new CompactionState(List.of(), Optional.empty());

    /// A pass over the log.
    ///
    /// @param endOffset exclusive
    /// @param timeMs when it was done, wall time
    public record Pass(long endOffset, long timeMs) {}

    /// Segments that one file takes the place of. It gets the name of the first.
    ///
    /// @param baseOffsets rising, at least one
    public record Swap(long nonce, List<Long> baseOffsets) {}

    /// Takes copies.
    public CompactionState {
        passes = List.copyOf(passes);
    }

    /// Exclusive end of what was compacted.
    public long cleanedEndOffset() {
        return passes.isEmpty() ? 0 : passes.getLast().endOffset();
    }

    /// Tombstones below it have been seen by everybody who is to see them.
    public long tombstoneHorizon(long nowMs, long deleteRetentionMs) {
        return passes.stream()
                .filter(pass -> nowMs - pass.timeMs() >= deleteRetentionMs)
                .mapToLong(Pass::endOffset)
                .max()
                .orElse(0);
    }

    CompactionState with(Optional<Swap> next) {
        return new CompactionState(passes, next);
    }

    CompactionState with(Pass pass) {
        var next = new ArrayList<>(passes);
        next.removeIf(earlier -> earlier.endOffset() >= pass.endOffset());
        next.add(pass);
        if (next.size() > MAX_PASSES) {
            next.remove(mostRedundantPass(next));
        }
        return new CompactionState(next, swap);
    }

    /// The inner pass that is missed least: its neighbours are closest in time.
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

    /// What still holds once a log was cut.
    CompactionState truncatedTo(long endOffset) {
        return new CompactionState(
                passes.stream().filter(pass -> pass.endOffset() <= endOffset).toList(), swap);
    }

    byte[] encode() {
        var bases = swap.map(Swap::baseOffsets).orElse(List.of());
        var size =
                2 * Integer.BYTES
                        + passes.size() * 2 * Long.BYTES
                        + (swap.isPresent() ? Long.BYTES : 0)
                        + bases.size() * Long.BYTES;
        var bytes = ByteBuffer.allocate(size).putInt(passes.size());
        passes.forEach(pass -> bytes.putLong(pass.endOffset()).putLong(pass.timeMs()));
        bytes.putInt(bases.size());
        swap.ifPresent(it -> bytes.putLong(it.nonce()));
        bases.forEach(bytes::putLong);
        return bytes.array();
    }

    static CompactionState decode(ByteBuffer bytes) {
        var passes = new ArrayList<Pass>();
        for (var remaining = bytes.getInt(); remaining > 0; remaining--) {
            passes.add(new Pass(bytes.getLong(), bytes.getLong()));
        }
        var count = bytes.getInt();
        if (count == 0) {
            return new CompactionState(passes, Optional.empty());
        }
        var nonce = bytes.getLong();
        var bases = new ArrayList<Long>();
        for (var remaining = count; remaining > 0; remaining--) {
            bases.add(bytes.getLong());
        }
        return new CompactionState(passes, Optional.of(new Swap(nonce, List.copyOf(bases))));
    }
}
