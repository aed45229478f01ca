// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.remote.format.ChunkEntry;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ManifestRange;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.PageSummary;
import dev.weir.remote.format.RemoteRange;

import org.jspecify.annotations.Nullable;

/// A part of a remote log that is downloaded and cached as a whole. The parts form a tree: the
/// manifest lists pages and the indexes of data objects, and an index lists chunks.
///
/// @param id the object that contains the part
/// @param endOffset exclusive
/// @param range the part's entry in its parent; null for the manifest
record RemotePart(
        TopicIdPartition partition,
        Kind kind,
        ObjectId id,
        long startOffset,
        long endOffset,
        @Nullable RemoteRange range) {

    /// The levels of the tree, from the leaves to the root.
    enum Kind {
        CHUNK,
        INDEX,
        PAGE,
        MANIFEST
    }

    static RemotePart manifest(TopicIdPartition partition, RemoteLogState log) {
        return new RemotePart(
                partition,
                Kind.MANIFEST,
                ObjectId.manifestOf(log),
                log.startOffset(),
                log.endOffset(),
                null);
    }

    /// Returns the part for one of the ranges that this part lists.
    RemotePart child(RemoteRange child) {
        return switch (child) {
            case PageSummary page -> child(Kind.PAGE, page.id(), page);
            case DataEntry data -> child(Kind.INDEX, data.id(), data);
            case ChunkEntry chunk -> child(Kind.CHUNK, id, chunk);
        };
    }

    private RemotePart child(Kind childKind, ObjectId childId, RemoteRange child) {
        return new RemotePart(
                partition, childKind, childId, child.startOffset(), child.endOffset(), child);
    }

    boolean isChunk() {
        return kind == Kind.CHUNK;
    }

    boolean isInDataObject() {
        return kind == Kind.CHUNK || kind == Kind.INDEX;
    }

    /// Returns whether the offsets were lost before their upload, and so have no object.
    boolean isLost() {
        return range instanceof DataEntry data && data.isLost();
    }

    /// Returns the size of the part's records, or 0 for the manifest.
    long recordBytes() {
        return switch (range) {
            case null -> 0;
            case ManifestRange listed -> listed.sizeBytes();
            case ChunkEntry chunk -> chunk.lengthBytes();
        };
    }

    /// Returns the memory to reserve for the download. The size of a manifest is an estimate.
    long downloadBytes() {
        return switch (range) {
            case null -> 2L * ManifestPage.MAX_BYTES;
            case PageSummary _ -> 2L * ManifestPage.MAX_BYTES;
            case DataEntry data -> 4L * data.indexBytes();
            case ChunkEntry chunk -> bufferBytes(chunk.lengthBytes());
        };
    }

    /// Rounds a length up by at most an eighth, so that similar chunks can use the same buffer.
    private static long bufferBytes(long lengthBytes) {
        long stepBytes = Math.clamp(Long.highestOneBit(lengthBytes) / 8, 1, 64 << 10);
        return Math.ceilDiv(lengthBytes, stepBytes) * stepBytes;
    }

    String describeOffsets() {
        return "offsets " + startOffset + " to " + (endOffset - 1);
    }
}
