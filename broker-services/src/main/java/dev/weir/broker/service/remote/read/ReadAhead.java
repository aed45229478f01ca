// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.replica.RemoteReader;

import java.util.ArrayList;
import java.util.List;

/// Keeps a sequential reader of a remote log from waiting for each download. When a chunk has been
/// read to its end, this class downloads the following chunks, also from the next objects.
///
/// The *window* is the number of bytes to download ahead. No state is kept per reader. Instead,
/// each chunk passes its window on to the following ones. A single read costs one extra chunk, and
/// a sequential reader soon has the *base window*, a fixed part of the largest one. The window
/// exceeds that only while chunks arrive late. A slow reader thus causes small requests, which
/// occupy the CPU and the network only briefly, and a fast one has several large requests in
/// flight.
///
/// One reader gets at most about one window in the time that a request to the store takes.
///
/// Not thread-safe: used under the lock of the [DownloadScheduler].
record ReadAhead(DownloadScheduler downloads, PartLocator locator) {

    private static final int GROWTH_FACTOR = 4;

    /// The base window is this fraction of the largest one.
    private static final int BASE_WINDOW_DIVISOR = 4;

    /// A chunk that arrives in time shrinks the window by this fraction of its size.
    private static final int SHRINK_DIVISOR = 16;

    /// A request covers about this fraction of the window.
    private static final int REQUESTS_PER_WINDOW = 4;

    /// Bounds the work and the requests for a log of small objects.
    private static final int MAX_PARTS = 64;

    /// Fills the window after a chunk, as far as there is spare capacity.
    void after(ChunkCache.Entry chunk, RemoteReader.Request request, long maxWindowBytes) {
        long windowBytes =
                Math.min(
                        maxWindowBytes,
                        Math.max(
                                chunk.part.recordBytes(),
                                nextWindowBytes(chunk, maxWindowBytes / BASE_WINDOW_DIVISOR)));
        requestChunks(chunk, request, windowBytes);
        if (chunk.windowBytes > 0) {
            requestIndexes(chunk, request, 2 * windowBytes);
        }
    }

    private static long nextWindowBytes(ChunkCache.Entry chunk, long baseBytes) {
        if (chunk.windowBytes < baseBytes) {
            return Math.min(baseBytes, chunk.windowBytes * GROWTH_FACTOR);
        }
        return chunk.isLate
                ? 2 * chunk.windowBytes
                : Math.max(
                        baseBytes, chunk.windowBytes - chunk.part.recordBytes() / SHRINK_DIVISOR);
    }

    /// Downloads the indexes of the objects that start within `distanceBytes` after the chunk's
    /// object. Otherwise, the window would stop at each object for the time of a request.
    private void requestIndexes(
            ChunkCache.Entry chunk, RemoteReader.Request request, long distanceBytes) {
        long offset = chunk.part.startOffset();
        long aheadBytes = 0;
        for (int i = 0; i < MAX_PARTS && aheadBytes < distanceBytes; i++) {
            var next = locator.locate(request, offset, RemotePart.Kind.INDEX);
            if (next == null || offset >= request.localStartOffset()) {
                return;
            }
            if (next.entry() == null
                    && !downloads.tryStartOptional(request, List.of(next.part()), 0)) {
                return;
            }
            aheadBytes += i == 0 ? 0 : next.part().recordBytes();
            offset = next.part().endOffset();
        }
    }

    private void requestChunks(
            ChunkCache.Entry chunk, RemoteReader.Request request, long windowBytes) {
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
                entry.windowBytes = windowBytes;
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
        while (chunks.size() < MAX_PARTS
                && sizeBytes(chunks) + first.recordBytes() / 2 < targetBytes) {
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
