// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// The segments of a log, lowest first. Immutable: the writer publishes another one at a roll, a
/// truncation, a reset, a removal, a compaction.
///
/// @param all rising base offsets
public record SegmentList(List<LogSegment> all) {

    /// Takes a copy.
    public SegmentList {
        all = List.copyOf(all);
    }

    static SegmentList empty() {
        return new SegmentList(List.of());
    }

    public Optional<LogSegment> last() {
        return all.isEmpty() ? Optional.empty() : Optional.of(all.getLast());
    }

    public SegmentList with(LogSegment segment) {
        var next = new ArrayList<>(all);
        next.add(segment);
        return new SegmentList(next);
    }

    /// @throws IllegalStateException unless these follow each other here
    public void requireAll(List<LogSegment> expected) {
        if (Collections.indexOfSubList(all, expected) < 0) {
            throw new IllegalStateException(expected + " are not of the log");
        }
    }

    /// With one segment where others were that follow each other.
    public SegmentList replaced(List<LogSegment> oldSegments, LogSegment replacement) {
        requireAll(oldSegments);
        var next = new ArrayList<>(all);
        var from = next.indexOf(oldSegments.getFirst());
        next.subList(from, from + oldSegments.size()).clear();
        next.add(from, replacement);
        return new SegmentList(next);
    }

    public SegmentList withoutFirst() {
        return new SegmentList(all.subList(1, all.size()));
    }

    public SegmentList withoutLast() {
        return new SegmentList(all.subList(0, all.size() - 1));
    }

    /// Index of the last segment whose base is at or below an offset; 0 if there is none.
    public int floor(long offset) {
        var low = 0;
        var high = all.size() - 1;
        while (low < high) {
            var middle = (low + high + 1) >>> 1;
            if (all.get(middle).baseOffset() <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /// The segments that a flush has to do with. Only the newest can be dirty: a flush takes all.
    public List<LogSegment> dirty() {
        var from = all.size();
        while (from > 0 && all.get(from - 1).isDirty()) {
            from--;
        }
        return all.subList(from, all.size());
    }
}
