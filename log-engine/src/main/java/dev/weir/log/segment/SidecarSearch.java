// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import static dev.weir.log.segment.SidecarContent.HEADER_BYTES;
import static dev.weir.log.segment.SidecarContent.RECORD_BYTES;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.segment.SegmentIndex.Entry;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Finds index entries in a segment's index file (its sidecar) by binary search, without loading
/// the whole file. Corruption in the index file can make the search miss entries, but every entry
/// that it returns is valid.
///
/// Blocks on disk I/O. Not thread-safe.
final class SidecarSearch {

    private final DiskFile file;
    private final long nonce;
    private final int recordCount;

    SidecarSearch(DiskFile file, long nonce) {
        this.file = file;
        this.nonce = nonce;
        long bytes = Math.clamp(file.sizeBytes(), HEADER_BYTES, SidecarContent.MAX_SIZE_BYTES);
        this.recordCount = (int) (bytes - HEADER_BYTES) / RECORD_BYTES;
    }

    /// Returns the entries that enclose `spanBytes` of batches, by ascending position.
    ///
    /// @param isAfterStart whether an entry lies after the start of the batches
    List<Entry> entriesAround(Predicate<Entry> isAfterStart, int spanBytes) {
        int next = firstMatch(isAfterStart);
        var nextEntry = entryAt(next);
        long endPosition = nextEntry == null ? 0 : (long) nextEntry.position() + spanBytes;
        int last = Math.max(next, firstMatch(entry -> entry.position() >= endPosition));

        var bytes = read(Math.max(0, next - 1), Math.min(recordCount, last + 1));
        var entries = new ArrayList<Entry>();
        for (int at = 0; at < bytes.limit(); at += RECORD_BYTES) {
            var entry = SidecarContent.decodeEntry(bytes, at, nonce);
            if (entry != null) {
                entries.add(entry);
            }
        }
        return entries;
    }

    /// The records that follow the entries count as matches.
    private int firstMatch(Predicate<Entry> matches) {
        int low = 0;
        int high = recordCount;
        while (low < high) {
            int middle = (low + high) >>> 1;
            var entry = entryAt(middle);
            if (entry == null || matches.test(entry)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    private @Nullable Entry entryAt(int record) {
        return record < recordCount
                ? SidecarContent.decodeEntry(read(record, record + 1), 0, nonce)
                : null;
    }

    private ByteBuffer read(int fromRecord, int toRecord) {
        var bytes = ByteBuffer.allocate((toRecord - fromRecord) * RECORD_BYTES);
        file.read(HEADER_BYTES + (long) fromRecord * RECORD_BYTES, bytes);
        return bytes.clear();
    }
}
