// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.segment.LogSegment.IndexSnapshot;
import dev.weir.log.segment.SegmentIndex.Entry;
import dev.weir.log.segment.SegmentIndex.View;
import dev.weir.record.RecordBatches;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Corrects the checksums stored in a sealed segment's index when they were computed from corrupt
/// data. It recomputes them from an intact copy of the corrupt batches.
///
/// The checksums are wrong if recovery built the index while the CRC field of a batch in that range
/// was corrupt.
///
/// Not thread-safe. Blocks on disk I/O.
final class ChecksumRebuilder {

    private final LogSegment segment;
    private final IndexSnapshot old;

    ChecksumRebuilder(LogSegment segment, IndexSnapshot old) {
        this.segment = segment;
        this.old = old;
    }

    /// Returns the index with corrected checksums from `part` onward.
    ///
    /// @param part the range between two consecutive index entries
    /// @param copy the intact batches of that range
    /// @return empty if a later range is also corrupt and must be repaired first
    Optional<IndexSnapshot> rebuildFrom(ChecksummedBatchRange part, ByteBuffer copy) {
        var entries = old.entries();
        var rebuilt = new ArrayList<Entry>();
        var first = entries.indexAt(part.from().position()) + 1;
        var next = first;
        for (var i = 0; i < next; i++) {
            rebuilt.add(entries.get(i));
        }
        for (var bytes = copy; ; bytes = read(entries.get(next - 1), entryAt(next))) {
            var stored = entryAt(next);
            var computed = computeEntry(rebuilt.getLast(), stored, bytes);
            if (computed.equals(stored)) {
                return Optional.of(withRest(rebuilt, next));
            }
            var original = new ChecksummedBatchRange(entries.get(next - 1), stored);
            if (next > first && !original.hasIntactHeaders(bytes)) {
                return Optional.empty();
            }
            if (next == entries.count()) {
                return Optional.of(new IndexSnapshot(View.of(rebuilt), computed));
            }
            rebuilt.add(computed);
            next++;
        }
    }

    private IndexSnapshot withRest(List<Entry> rebuilt, int next) {
        for (var i = next; i < old.entries().count(); i++) {
            rebuilt.add(old.entries().get(i));
        }
        return new IndexSnapshot(View.of(rebuilt), old.end());
    }

    private Entry entryAt(int i) {
        return i < old.entries().count() ? old.entries().get(i) : old.end();
    }

    private ByteBuffer read(Entry from, Entry to) {
        var bytes = ByteBuffer.allocate(to.position() - from.position());
        segment.file().read(from.position(), bytes);
        return bytes.flip();
    }

    private static Entry computeEntry(Entry from, Entry to, ByteBuffer bytes) {
        var checksum = new ChainedChecksum();
        var chain = from.chain();
        var maxTimestampMs = from.maxTimestampMs();
        for (var batch : RecordBatches.in(bytes)) {
            chain = checksum.next(chain, batch);
            maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestampMs());
        }
        return new Entry(to.offset(), to.position(), maxTimestampMs, chain);
    }
}
