// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// An immutable list of a log's segments in offset order. The log's writer publishes a new list on
/// each roll, truncation, reset, deletion and compaction.
///
/// @param all the segments, by ascending base offset
public record SegmentList(List<LogSegment> all) {

    /// Copies the list.
    public SegmentList {
        all = List.copyOf(all);
    }

    public Optional<LogSegment> last() {
        return all.isEmpty() ? Optional.empty() : Optional.of(all.getLast());
    }

    public SegmentList with(LogSegment segment) {
        var next = new ArrayList<>(all);
        next.add(segment);
        return new SegmentList(next);
    }

    /// Throws [IllegalStateException] unless `expected` is a consecutive part of this list.
    public void requireAll(List<LogSegment> expected) {
        if (Collections.indexOfSubList(all, expected) < 0) {
            throw new IllegalStateException(expected + " are not consecutive segments of the log");
        }
    }

    /// Returns a list in which `replacement` replaces the consecutive `oldSegments`.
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

    /// Returns the index of the last segment whose base offset is at or below `offset`, or 0 if
    /// there is none.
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

    /// Returns the segments that need a flush. They are always at the end of the list, because each
    /// flush covers all dirty segments.
    public List<LogSegment> dirty() {
        var from = all.size();
        while (from > 0 && all.get(from - 1).isDirty()) {
            from--;
        }
        return all.subList(from, all.size());
    }
}
