// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ManifestRange;
import dev.weir.remote.format.PageSummary;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.Function;

/// Decides which objects of a remote log have expired under the *total retention*, which limits the
/// local and the remote tier together. Stateless.
///
/// The size of the log counts committed remote bytes and the local segments above them, so neither
/// a failed upload nor the overlap of the tiers expires anything. The remote log keeps the records
/// that the local log keeps, because they would otherwise be uploaded again once it is empty.
public final class RemoteRetention {

    private RemoteRetention() {}

    /// Returns the offset at which the committed manifest should start.
    ///
    /// @param pages reads a page. One that is missing or corrupt expires only as a whole.
    public static long startOffset(
            RemoteLogFacts facts,
            Manifest manifest,
            Function<PageSummary, Optional<ManifestPage>> pages) {
        var ranges = new ArrayDeque<>(manifest.ranges());
        long remainingBytes = manifest.sizeBytes();
        while (!ranges.isEmpty()) {
            var first = ranges.removeFirst();
            if (isExpired(facts, first, remainingBytes)) {
                remainingBytes -= first.sizeBytes();
            } else if (first instanceof PageSummary summary) {
                var page = pages.apply(summary);
                if (page.isEmpty()) {
                    return Math.max(manifest.startOffset(), first.startOffset());
                }
                page.get().entriesFrom(summary.startOffset()).reversed().forEach(ranges::addFirst);
            } else {
                return Math.max(facts.hiddenEndOffset(), first.startOffset());
            }
        }
        return manifest.endOffset();
    }

    /// Returns whether the first range of a remote log of `remoteBytes` may be dropped.
    static boolean isExpired(RemoteLogFacts facts, ManifestRange first, long remoteBytes) {
        if (first.endOffset() <= facts.hiddenEndOffset()) {
            return true;
        }
        var limit = facts.settings().totalRetention();
        long laterBytes =
                remoteBytes
                        - first.sizeBytes()
                        + facts.local().minBytesFrom(facts.remote().endOffset());
        return (limit.expiryMs(first.retentionTimestampMs()) <= facts.expiryWallMs()
                        || limit.isReachedBy(laterBytes))
                && first.endOffset() <= facts.localRetainedOffset();
    }

    /// Returns whether the size limit alone expires all records below a manifest that continues the
    /// log. The committed state can understate the size, because the rest of a partly uploaded
    /// segment does not count.
    static boolean hasReachedSizeLimit(RemoteLogFacts facts, Manifest newer) {
        long bytes = newer.sizeBytes() + facts.local().minBytesFrom(newer.endOffset());
        return facts.settings().totalRetention().isReachedBy(bytes)
                && newer.startOffset() <= facts.localRetainedOffset();
    }

    /// Returns whether the whole remote log has expired, and so have later local records, which it
    /// keeps on the disk. This needs no manifest, so it works while the store is unavailable.
    static boolean blocksLocalRetention(RemoteLogFacts facts) {
        var remote = facts.remote();
        var limit = facts.settings().totalRetention();
        return facts.localRetainedOffset()
                        > Math.max(remote.endOffset(), facts.local().startOffset())
                && (limit.expiryMs(Math.max(0, remote.maxTimestampMs())) <= facts.expiryWallMs()
                        || limit.isReachedBy(facts.local().minBytesFrom(remote.endOffset())));
    }
}
