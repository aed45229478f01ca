// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.remote.format.Chunk;
import dev.weir.remote.format.RemoteRange;

import io.netty.buffer.ByteBuf;

import java.util.List;

/// The content of a [RemotePart], or the reason why it could not be downloaded.
sealed interface DownloadResult {

    /// The ranges that a manifest, a page or an index lists.
    record Ranges(List<? extends RemoteRange> ranges, long heapBytes) implements DownloadResult {}

    /// A verified chunk.
    ///
    /// @param memory holds the chunk; the owner of this result releases it
    record Records(Chunk chunk, ByteBuf memory) implements DownloadResult {}

    /// A failed download.
    ///
    /// @param message for operators only, because it names the bucket
    record Failure(Cause cause, String message) implements DownloadResult {

        /// Returns whether the store has responded, so that the object itself is at fault.
        boolean isMissingOrCorrupt() {
            return cause != Cause.UNAVAILABLE;
        }
    }

    /// The reason for a [Failure].
    enum Cause {
        /// The request has failed, which says nothing about the object.
        UNAVAILABLE,

        /// The store does not have the object.
        MISSING,

        /// The object has the wrong size or content.
        CORRUPT
    }
}
