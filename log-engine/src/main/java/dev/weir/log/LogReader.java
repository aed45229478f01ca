// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.error.LogException;
import dev.weir.log.segment.SegmentContext;
import dev.weir.log.segment.SegmentList;
import dev.weir.log.segment.SegmentReader;
import dev.weir.log.segment.SegmentReader.Request;
import dev.weir.log.segment.TimestampedOffset;

import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;

/// Reads batches and looks up timestamps across the segments of a partition log. It changes none of
/// the log's offsets or segments, and retries if the writer removes a segment during a read.
/// Thread-safe.
final class LogReader {

    private final Path directory;
    private final SegmentContext context;
    private final Supplier<SegmentList> segments;

    /// @param segments supplies the current segment list
    LogReader(Path directory, SegmentContext context, Supplier<SegmentList> segments) {
        this.directory = directory;
        this.context = context;
        this.segments = segments;
    }

    /// Reads from an offset up to a limit. The caller has checked that both are within the log.
    ReadResult read(Request request, boolean mayBlock) {
        while (true) {
            var list = segments.get();
            var result = read(list, request, mayBlock);
            if (result.isPresent()) {
                return result.get();
            }
            if (list.equals(segments.get())) {
                throw new LogException.LogClosedException(directory);
            }
        }
    }

    /// @return empty if a segment was removed concurrently, which means that the list is stale
    private Optional<ReadResult> read(SegmentList list, Request request, boolean mayBlock) {
        for (var i = list.floor(request.offset()); i < list.all().size(); i++) {
            var segment = list.all().get(i);
            if (segment.baseOffset() >= request.endOffsetLimit()) {
                break;
            }
            if (!segment.tryRetain()) {
                return Optional.empty();
            }
            try {
                var slice = SegmentReader.read(context, segment, request, mayBlock).orElse(null);
                if (slice == null) {
                    return Optional.of(new ReadResult.WouldBlock());
                }
                if (slice.sizeBytes() > 0) {
                    return Optional.of(new ReadResult.Batches(slice));
                }
            } catch (LogException.CorruptLogException e) {
                if (!mayBlock) {
                    return Optional.of(new ReadResult.WouldBlock());
                }
                segment.markCorrupt();
                throw e.withNextOffset(
                        SegmentReader.offsetAfterBatch(context, segment, request.offset()));
            } finally {
                segment.release();
            }
        }
        return Optional.of(emptyResult(request.offset()));
    }

    static ReadResult emptyResult(long offset) {
        return new ReadResult.Batches(SegmentReader.emptySlice(offset));
    }

    Optional<TimestampedOffset> offsetForTimestamp(
            long timestampMs, long fromOffset, long endOffsetLimit) {
        while (true) {
            var list = segments.get();
            var isListCurrent = true;
            for (var segment : list.all()) {
                if (segment.maxTimestampMs() < timestampMs || segment.endOffset() <= fromOffset) {
                    continue;
                }
                if (!segment.tryRetain()) {
                    // It was removed or replaced, so a later match might not be the first one.
                    isListCurrent = false;
                    break;
                }
                try {
                    var found =
                            SegmentReader.findTimestamp(
                                    context, segment, timestampMs, fromOffset, endOffsetLimit);
                    if (found.isPresent()) {
                        return found;
                    }
                } catch (LogException.CorruptLogException e) {
                    segment.markCorrupt();
                    throw e;
                } finally {
                    segment.release();
                }
            }
            if (isListCurrent || list.equals(segments.get())) {
                return Optional.empty();
            }
        }
    }
}
