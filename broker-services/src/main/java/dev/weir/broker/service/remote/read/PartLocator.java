// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.remote.format.RemoteRange;
import dev.weir.replica.RemoteReader;

import org.jspecify.annotations.Nullable;

/// Finds the [RemotePart] that a read of a remote log needs next: the manifest, a page, an index or
/// a chunk.
///
/// The parts form a tree, and the cache may evict any of them. The search therefore starts at the
/// lowest cached level that contains the offset, so that a read never depends on more than one
/// entry staying in the cache.
///
/// Not thread-safe: used under the lock of the [DownloadScheduler].
record PartLocator(ChunkCache cache) {

    /// A chunk, or a part that must be downloaded to find the chunk.
    ///
    /// @param offset no batch below it matches the request
    /// @param entry null if the part has not been requested
    record Location(long offset, RemotePart part, ChunkCache.@Nullable Entry entry) {}

    /// Returns where the search for a request's batch continues, or null if no batch from
    /// `fromOffset` can match.
    @Nullable Location locate(RemoteReader.Request request, long fromOffset) {
        return locate(request, fromOffset, RemotePart.Kind.CHUNK);
    }

    /// Like [#locate(RemoteReader.Request, long)], but descends only to the level `lowest`.
    @Nullable Location locate(
            RemoteReader.Request request, long fromOffset, RemotePart.Kind lowest) {
        var log = request.remoteLog();
        long offset = fromOffset;
        while (offset >= log.startOffset()
                && offset < Math.min(log.endOffset(), request.endOffset())
                && log.maxTimestampMs() >= request.minTimestampMs()) {
            var entry = lowestEntry(request, offset, lowest);
            if (entry == null) {
                return new Location(offset, RemotePart.manifest(request.partition(), log), null);
            }
            if (entry.part.kind() == lowest
                    || !(entry.content instanceof DownloadResult.Ranges listed)) {
                return new Location(offset, entry.part, entry);
            }
            RemoteRange next =
                    RemoteRange.findByTimestamp(listed.ranges(), request.minTimestampMs(), offset)
                            .orElse(null);
            if (next != null && next.startOffset() <= offset) {
                return new Location(offset, entry.part.child(next), null);
            }
            offset = next == null ? entry.part.endOffset() : next.startOffset();
        }
        return null;
    }

    private ChunkCache.@Nullable Entry lowestEntry(
            RemoteReader.Request request, long offset, RemotePart.Kind lowest) {
        for (var kind : RemotePart.Kind.values()) {
            var entry = kind.compareTo(lowest) < 0 ? null : cache.find(request, kind, offset);
            if (entry != null) {
                return entry;
            }
        }
        return null;
    }
}
