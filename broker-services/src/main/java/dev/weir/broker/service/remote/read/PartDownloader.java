// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.broker.service.remote.read.DownloadResult.Cause;
import dev.weir.common.ExpectedFailure;
import dev.weir.remote.format.Chunk;
import dev.weir.remote.format.ChunkEntry;
import dev.weir.remote.format.ChunkIndex;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.PageSummary;
import dev.weir.remote.format.RemoteFormatException;
import dev.weir.remote.format.RemoteRange;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.ObjectStoreException;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/// Downloads and verifies the parts of remote logs. Chunks go to direct memory, from which they are
/// sent without a copy.
///
/// Thread-safe. Blocks on the bucket.
record PartDownloader(RemoteReadEnvironment environment) {

    private static final Logger LOG = LoggerFactory.getLogger(PartDownloader.class);

    /// Makes one request, and returns a result for each part. Never throws.
    ///
    /// @param entries one part, or consecutive chunks of one object
    List<DownloadResult> download(List<ChunkCache.Entry> entries) {
        try {
            return request(entries);
        } catch (RuntimeException | Error e) {
            return Collections.nCopies(entries.size(), toFailure(e));
        }
    }

    private List<DownloadResult> request(List<ChunkCache.Entry> entries) {
        var store = environment.store();
        var first = entries.getFirst().part;
        var keys = environment.keys(first.partition());
        var id = first.id();
        return switch (first.range()) {
            case null -> {
                var manifest =
                        Manifest.decode(
                                id,
                                store.get(keys.key(ObjectKind.MANIFEST, id), Manifest.MAX_BYTES));
                yield List.of(checkCoverage(first, manifest.ranges(), manifest.heapBytes()));
            }
            case PageSummary _ -> {
                var page =
                        ManifestPage.decode(
                                id,
                                store.get(keys.key(ObjectKind.PAGE, id), ManifestPage.MAX_BYTES));
                yield List.of(checkCoverage(first, page.entries(), ManifestPage.MAX_BYTES));
            }
            case DataEntry data -> {
                var index =
                        ChunkIndex.decode(
                                data,
                                store.getRange(
                                        keys.key(ObjectKind.DATA, id),
                                        data.indexPosition(),
                                        data.indexBytes()));
                yield List.of(checkCoverage(first, index.chunks(), index.heapBytes()));
            }
            case ChunkEntry _ -> requestChunks(store, keys.key(ObjectKind.DATA, id), entries);
        };
    }

    /// A reader would silently skip the offsets that the ranges lack.
    private static DownloadResult checkCoverage(
            RemotePart part, List<? extends RemoteRange> ranges, long heapBytes) {
        boolean isComplete =
                !ranges.isEmpty()
                        && ranges.getFirst().startOffset() <= part.startOffset()
                        && ranges.getLast().endOffset() >= part.endOffset();
        return isComplete
                ? new DownloadResult.Ranges(ranges, heapBytes)
                : new DownloadResult.Failure(
                        Cause.CORRUPT,
                        "object " + part.id() + " does not list all of these offsets");
    }

    private static List<DownloadResult> requestChunks(
            ObjectStore store, String key, List<ChunkCache.Entry> entries) {
        var chunks =
                entries.stream()
                        .map(entry -> entry.part.range())
                        .map(ChunkEntry.class::cast)
                        .toList();
        var buffers = new ArrayList<ByteBuf>();
        try {
            entries.forEach(entry -> buffers.add(bufferFor(entry)));
            store.getRange(
                    key,
                    chunks.getFirst().position(),
                    buffers.stream().map(ByteBuf::nioBuffer).toList());
            return IntStream.range(0, chunks.size())
                    .mapToObj(i -> decode(key, chunks.get(i), buffers.get(i)))
                    .toList();
        } finally {
            buffers.forEach(ByteBuf::release);
        }
    }

    private static ByteBuf bufferFor(ChunkCache.Entry entry) {
        int capacityBytes = Math.toIntExact(entry.part.downloadBytes());
        var buffer =
                entry.reusedBuffer != null
                        ? entry.reusedBuffer.retain()
                        : ByteBufAllocator.DEFAULT.directBuffer(capacityBytes, capacityBytes);
        return buffer.writerIndex((int) entry.part.recordBytes());
    }

    private static DownloadResult decode(String key, ChunkEntry entry, ByteBuf buffer) {
        try {
            return new DownloadResult.Records(
                    Chunk.decode(entry, buffer.nioBuffer()), buffer.retain());
        } catch (RemoteFormatException e) {
            return new DownloadResult.Failure(Cause.CORRUPT, key + ": " + e.getMessage());
        }
    }

    private static DownloadResult toFailure(Throwable error) {
        if (!(error instanceof ExpectedFailure)) {
            LOG.error("Failed to download from tiered storage because of an internal error", error);
        }
        var cause =
                switch (error) {
                    case ObjectStoreException.NotFound _ -> Cause.MISSING;
                    case ObjectStoreException.WrongSize _, RemoteFormatException _ -> Cause.CORRUPT;
                    default -> Cause.UNAVAILABLE;
                };
        return new DownloadResult.Failure(cause, String.valueOf(error.getMessage()));
    }
}
