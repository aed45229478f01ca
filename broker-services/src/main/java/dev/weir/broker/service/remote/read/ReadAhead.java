// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.replica.RemoteReader;

import java.util.ArrayList;
import java.util.List;

/// Downloads the chunks that follow one that was read to its end, also from the next objects.
///
/// It keeps no state per reader. Instead, a chunk remembers the window in which it was requested,
/// and reading it multiplies that window. A single read thus costs one extra chunk, while a replay
/// soon has several large requests in flight.
///
/// Not thread-safe: used under the lock of the [DownloadScheduler].
record ReadAhead(DownloadScheduler downloads, PartLocator locator) {

    private static final int GROWTH_FACTOR = 4;

    /// A request covers about this fraction of the window.
    private static final int REQUESTS_PER_WINDOW = 6;

    /// Bounds the work and the requests for a log of small objects.
    private static final int MAX_PARTS = 64;

    /// Fills the window after a chunk, as far as there is spare capacity.
    void after(ChunkCache.Entry chunk, RemoteReader.Request request, long maxWindowBytes) {
        long windowBytes =
                Math.min(
                        maxWindowBytes,
                        Math.max(chunk.part.recordBytes(), chunk.windowBytes * GROWTH_FACTOR));
        long offset = chunk.part.endOffset();
        long aheadBytes = 0;
        for (int i = 0; i < MAX_PARTS && aheadBytes < windowBytes; i++) {
            var next = locator.locate(request, offset);
            if (next == null || offset >= request.localStartOffset()) {
                return;
            }
            var parts = List.of(next.part());
            var entry = next.entry();
            if (entry != null) {
                // The window also grows if the reader has caught up with the downloads.
                entry.windowBytes = Math.max(entry.windowBytes, windowBytes);
            } else {
                if (next.part().isChunk()) {
                    parts = missingChunks(request, next.part(), windowBytes / REQUESTS_PER_WINDOW);
                    if (sizeBytes(parts) > downloads.cache().spareBytes(request.owner())) {
                        return;
                    }
                }
                if (!downloads.tryStartOptional(request, parts, windowBytes)) {
                    return;
                }
            }
            aheadBytes += sizeBytes(parts);
            offset = parts.getLast().endOffset();
        }
    }

    /// Returns the chunks of one object from `first` that have not been requested.
    private List<RemotePart> missingChunks(
            RemoteReader.Request request, RemotePart first, long targetBytes) {
        var chunks = new ArrayList<>(List.of(first));
        while (chunks.size() < MAX_PARTS && sizeBytes(chunks) < targetBytes) {
            var next = locator.locate(request, chunks.getLast().endOffset());
            if (next == null
                    || next.offset() >= request.localStartOffset()
                    || next.entry() != null
                    || !next.part().isChunk()
                    || !next.part().id().equals(first.id())) {
                break;
            }
            chunks.add(next.part());
        }
        return chunks;
    }

    private static long sizeBytes(List<RemotePart> parts) {
        return parts.stream().mapToLong(RemotePart::recordBytes).sum();
    }
}
