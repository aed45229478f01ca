// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.LogException;
import dev.weir.log.LogSlice;
import dev.weir.log.TimestampedOffset;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/// Reads from one segment: small answers from a head's mapping, all others through the channel.
///
/// What comes through the channel may be of any age and is checked before it is given out. So is
/// everything that was not written just now, by checksums, offsets and epochs: all of a sealed
/// segment, and of a head what was durable at the last checkpoint. The rest of a head comes as it
/// is mapped: its pages are still the ones that were written, and a CRC over memory that the disk
/// may fail to back would end the process. Most pages are read once: to map one costs more than to
/// copy it, which is done for many by one system call (ADR 19).
///
/// **Threading:** any thread.
public final class SegmentReader {

    /// From this size on an answer is copied.
    static final int MIN_COPY_BYTES = 64 * 1024;

    private SegmentReader() {}

    /// What to read.
    ///
    /// @param offset where to begin
    /// @param maxBytes most bytes, except for the first batch
    /// @param endOffsetLimit no batch that reaches above it
    public record Request(long offset, int maxBytes, long endOffsetLimit) {}

    /// A slice without batches.
    public static LogSlice emptySlice(long offset) {
        return BufferLogSlice.empty(offset);
    }

    private record Extent(int position, int bytes, long baseOffset, long nextOffset) {}

    /// Reads what this process wrote not long ago, which is what is mapped: the kernel has it
    /// still, as a rule, and nobody waits for the disk.
    ///
    /// @return empty if nothing is mapped there. A slice without bytes if nothing lies between
    ///   offset and limit
    public static Optional<LogSlice> readRecent(
            SegmentContext context, LogSegment segment, Request request) {
        if (segment.isCorrupt()) {
            // Touching an unreadable page of a mapping raises SIGBUS.
            return Optional.empty();
        }
        var end = segment.sizeBytes();
        var retained = segment.mapping().retain();
        if (retained.isEmpty()) {
            return Optional.empty();
        }
        var region = retained.get();
        var keep = false;
        try {
            var settled = settledIndexAt(segment, request.offset());
            if (settled != null) {
                return Optional.of(
                        region.sizeBytes() < settled.end().position()
                                ? readChannel(context, segment, request)
                                : readSettled(
                                        context,
                                        segment,
                                        request,
                                        BatchHeaderReader.mapped(segment.path(), region),
                                        context.buffers().hasCapacity() ? null : region));
            }
            if (isLarge(segment, end, request) && context.buffers().hasCapacity()) {
                return Optional.of(readChannel(context, segment, request));
            }
            // A head may outgrow its mapping: then only what an index entry bounds is whole
            // batches.
            var mapped =
                    region.sizeBytes() >= end
                            ? null
                            : segment.index().view().floor(Long.MAX_VALUE, region.sizeBytes());
            if (mapped != null && mapped.offset() <= request.offset()) {
                return Optional.empty();
            }
            var mappedEnd = mapped == null ? end : mapped.position();
            var headers = BatchHeaderReader.mapped(segment.path(), region);
            var extent = findExtent(headers, segment, mappedEnd, request);
            if (extent.bytes() == 0) {
                return Optional.of(BufferLogSlice.empty(request.offset()));
            }
            keep = true;
            return Optional.of(
                    new BufferLogSlice(
                            region.slice(extent.position(), extent.bytes()),
                            0,
                            extent.baseOffset(),
                            extent.nextOffset(),
                            region::release));
        } catch (InternalError _) {
            // Java reports SIGBUS this way. A read through the channel finds out what is corrupt.
            segment.markCorrupt();
            return Optional.empty();
        } finally {
            if (!keep) {
                region.release();
            }
        }
    }

    private static boolean isLarge(LogSegment segment, int end, Request request) {
        return request.maxBytes() >= MIN_COPY_BYTES
                && end - segment.index().view().floorOffset(request.offset()).position()
                        >= MIN_COPY_BYTES;
    }

    /// Reads through the channel. Waits for the disk.
    ///
    /// @return a slice without bytes if nothing lies between offset and limit
    /// @throws LogException.CorruptLogException if the first stored batch is damaged
    public static LogSlice readChannel(
            SegmentContext context, LogSegment segment, Request request) {
        if (settledIndexAt(segment, request.offset()) != null) {
            try (var headers =
                    BatchHeaderReader.channel(segment.path(), segment.file(), context.buffers())) {
                return readSettled(context, segment, request, headers, null);
            }
        }
        var end = segment.sizeBytes();
        var file = segment.file();
        Extent extent;
        try (var headers = BatchHeaderReader.channel(segment.path(), file, context.buffers())) {
            extent = findExtent(headers, segment, end, request);
        }
        if (extent.bytes() == 0) {
            return BufferLogSlice.empty(request.offset());
        }
        var buffer = context.buffers().acquire(extent.bytes());
        var keep = false;
        try {
            buffer.limit(extent.bytes());
            file.read(extent.position(), buffer);
            var valid = validPrefix(segment, extent, buffer.flip());
            buffer.limit(valid.bytes());
            keep = true;
            return new BufferLogSlice(
                    buffer.slice().asReadOnlyBuffer(),
                    buffer.capacity(),
                    valid.baseOffset(),
                    valid.nextOffset(),
                    () -> context.buffers().release(buffer));
        } finally {
            if (!keep) {
                context.buffers().release(buffer);
            }
        }
    }

    /// @return what was not written just now, if the offset is in it
    private static LogSegment.@Nullable IndexSnapshot settledIndexAt(
            LogSegment segment, long offset) {
        var settled = segment.settledIndex();
        return settled != null && (segment.isSealed() || offset < settled.end().offset())
                ? settled
                : null;
    }

    /// Reads what was written once and lies still since. A little more is read than is asked for,
    /// so that all of it can be compared with the index.
    ///
    /// @param mapping holds what is given out, in place of a copy; `null`: a copy is given
    private static LogSlice readSettled(
            SegmentContext context,
            LogSegment segment,
            Request request,
            BatchHeaderReader headers,
            @Nullable MappedRegion mapping) {
        var snapshot = Objects.requireNonNull(segment.settledIndex());
        var end = snapshot.end().position();
        if (end == 0) {
            return BufferLogSlice.empty(request.offset());
        }
        var extent = findExtent(headers, segment, end, request);
        var walkedFrom = snapshot.entries().floorOffset(request.offset()).position();
        var readTo = Math.max(walkedFrom + 1, extent.position() + extent.bytes());
        var range = SegmentRange.covering(snapshot, walkedFrom, readTo);
        var buffer = context.buffers().acquire(range.sizeBytes());
        var keep = false;
        try {
            buffer.limit(range.sizeBytes());
            segment.file().read(range.from().position(), buffer);
            buffer.flip();
            var valid = extent;
            if (!range.isIntact(buffer)) {
                if (!snapshot.equals(segment.settledIndex())) {
                    // It was cut meanwhile, and trimmed.
                    return readSettled(context, segment, request, headers, mapping);
                }
                segment.markCorrupt();
                valid = verifiedPrefix(segment, snapshot, range, extent, buffer);
            }
            if (valid.bytes() == 0) {
                return BufferLogSlice.empty(request.offset());
            }
            if (mapping != null && mapping.tryRetain()) {
                return new BufferLogSlice(
                        mapping.slice(valid.position(), valid.bytes()),
                        0,
                        valid.baseOffset(),
                        valid.nextOffset(),
                        mapping::release);
            }
            keep = true;
            return new BufferLogSlice(
                    buffer.slice(valid.position() - range.from().position(), valid.bytes())
                            .asReadOnlyBuffer(),
                    buffer.capacity(),
                    valid.baseOffset(),
                    valid.nextOffset(),
                    () -> context.buffers().release(buffer));
        } finally {
            if (!keep) {
                context.buffers().release(buffer);
            }
        }
    }

    /// What can be given out of a part that is not as it was written: the batches before the first
    /// of which nobody can say that it is.
    private static Extent verifiedPrefix(
            LogSegment segment,
            LogSegment.IndexSnapshot snapshot,
            SegmentRange range,
            Extent extent,
            ByteBuffer bytes) {
        var from = range.from().position();
        var verifiedEnd =
                Math.min(
                        verifiedHeadersEnd(snapshot, range, bytes),
                        extent.position() + extent.bytes());
        var nextOffset = extent.baseOffset();
        var end = extent.position();
        while (end < verifiedEnd
                && BatchValidator.checkStored(bytes, end - from, verifiedEnd - end)
                        instanceof BatchValidationResult.Valid(var batch)) {
            end += batch.sizeBytes();
            nextOffset = batch.nextOffset();
        }
        if (end == extent.position()) {
            throw new LogException.CorruptLogException(
                    segment.path(), end, "the batch that was written", "another");
        }
        return new Extent(
                extent.position(), end - extent.position(), extent.baseOffset(), nextOffset);
    }

    /// @return position in the segment
    private static int verifiedHeadersEnd(
            LogSegment.IndexSnapshot snapshot, SegmentRange range, ByteBuffer bytes) {
        var from = range.from().position();
        var at = from;
        while (at < range.to().position()) {
            var one = SegmentRange.covering(snapshot, at, at + 1);
            if (!one.hasIntactHeaders(bytes.slice(at - from, one.sizeBytes()))) {
                return at;
            }
            at = one.to().position();
        }
        return at;
    }

    /// The batches before the first damaged one: a reader gets those, and then an error that names
    /// the batch at fault.
    private static Extent validPrefix(LogSegment segment, Extent extent, ByteBuffer bytes) {
        var nextOffset = extent.baseOffset();
        for (var at = 0; at < extent.bytes(); ) {
            var result = BatchValidator.checkStored(bytes, at, extent.bytes() - at);
            if (result instanceof BatchValidationResult.Valid(var batch)) {
                at += batch.sizeBytes();
                nextOffset = batch.nextOffset();
            } else if (at > 0) {
                return new Extent(extent.position(), at, extent.baseOffset(), nextOffset);
            } else {
                throw new LogException.CorruptLogException(
                        segment.path(), extent.position(), "a valid batch", describe(result));
            }
        }
        return extent;
    }

    private static String describe(BatchValidationResult result) {
        return result instanceof BatchValidationResult.Malformed(var field, var reason)
                ? (reason.startsWith(field) ? reason : field + ": " + reason)
                : result.toString();
    }

    /// Where reading goes on after a damaged batch. Waits for the disk.
    ///
    /// Nothing is believed that the batch says of its offsets: the next one tells where it ends.
    ///
    /// @param offset in the batch
    /// @return first offset of the next batch, or, if this one's size is damaged too, of the next
    ///   one that the index knows; the segment's end if there is none
    public static long offsetAfterBatch(SegmentContext context, LogSegment segment, long offset) {
        var end = segment.sizeBytes();
        var index = segment.index().view();
        var position = index.floorOffset(offset).position();
        try (var headers =
                BatchHeaderReader.channel(segment.path(), segment.file(), context.buffers())) {
            position += headers.at(position, end).sizeBytes();
            while (position < end) {
                var batch = headers.at(position, end);
                long baseOffset = batch.baseOffset();
                int next = position + batch.sizeBytes();
                // The damaged one itself may say that it begins further on: the next one does not.
                if (baseOffset > offset
                        && (next >= end || headers.at(next, end).baseOffset() > baseOffset)) {
                    return baseOffset;
                }
                position = next;
            }
        } catch (LogException.CorruptLogException _) {
            for (var i = 0; i < index.count(); i++) {
                if (index.get(i).offset() > offset) {
                    return index.get(i).offset();
                }
            }
        }
        return segment.endOffset();
    }

    private static Extent findExtent(
            BatchHeaderReader headers, LogSegment segment, int end, Request request) {
        var index = segment.index().view();
        var start = index.floorOffset(request.offset()).position();
        RecordBatch batch = null;
        while (start < end) {
            batch = headers.at(start, end);
            if (batch.nextOffset() > request.offset()) {
                break;
            }
            start += batch.sizeBytes();
            batch = null;
        }
        if (batch == null || batch.nextOffset() > request.endOffsetLimit()) {
            return new Extent(0, 0, request.offset(), request.offset());
        }
        var baseOffset = batch.baseOffset();
        var nextOffset = batch.nextOffset();
        var position = start + batch.sizeBytes();
        var lastPosition = Math.min(end, start + (long) request.maxBytes());
        // Whole index intervals need not be walked, but for the last: only a batch says where it
        // ends, and in a compacted log that is not where the next one begins.
        var entry = index.entryBeforeFloor(request.endOffsetLimit(), lastPosition);
        if (entry.position() > position) {
            position = entry.position();
            nextOffset = entry.offset();
        }
        while (position < lastPosition) {
            batch = headers.at(position, end);
            if (position + (long) batch.sizeBytes() > lastPosition
                    || batch.nextOffset() > request.endOffsetLimit()) {
                break;
            }
            position += batch.sizeBytes();
            nextOffset = batch.nextOffset();
        }
        return new Extent(start, position - start, baseOffset, nextOffset);
    }

    /// The first batch whose largest timestamp is at or above a time. May wait for the disk.
    ///
    /// @param fromOffset batches that end at or below it are passed over
    /// @param endOffsetLimit exclusive; batches above it are not looked at
    public static Optional<TimestampedOffset> findTimestamp(
            SegmentContext context,
            LogSegment segment,
            long timestampMs,
            long fromOffset,
            long endOffsetLimit) {
        var end = segment.sizeBytes();
        var index = segment.index().view();
        var position =
                Math.max(
                        index.floorTimestamp(timestampMs).position(),
                        index.floorOffset(fromOffset).position());
        try (var headers =
                BatchHeaderReader.channel(segment.path(), segment.file(), context.buffers())) {
            while (position < end) {
                var batch = headers.at(position, end);
                if (batch.nextOffset() > endOffsetLimit) {
                    return Optional.empty();
                }
                if (batch.maxTimestampMs() >= timestampMs && batch.nextOffset() > fromOffset) {
                    return Optional.of(
                            new TimestampedOffset(
                                    batch.baseOffset(),
                                    batch.maxTimestampMs(),
                                    batch.leaderEpoch()));
                }
                position += batch.sizeBytes();
            }
        }
        return Optional.empty();
    }

    /// Returns whether the batch headers that [#findTruncationPoint] reads for `offset` match the
    /// checksums in the index. Batches that were written since the last checkpoint are trusted.
    /// Blocks on I/O.
    public static boolean hasIntactHeadersAt(
            SegmentContext context, LogSegment segment, long offset) {
        int position = segment.index().view().floorOffset(offset).position();
        var range = SegmentRange.covering(segment, position, position + 1).orElse(null);
        if (range == null) {
            return true;
        }
        var buffer = context.buffers().acquire(range.sizeBytes());
        try {
            segment.file().read(range.from().position(), buffer.limit(range.sizeBytes()));
            return range.hasIntactHeaders(buffer.flip());
        } finally {
            context.buffers().release(buffer);
        }
    }

    /// Where a segment has to be cut so that nothing at or above an offset is left. Waits for the
    /// disk.
    ///
    /// @return an entry whose offset is at most the one asked for: below it where that lies inside
    ///   a batch
    public static SegmentIndex.Entry findTruncationPoint(
            SegmentContext context, LogSegment segment, long offset) {
        var end = segment.sizeBytes();
        var from = segment.index().view().floorOffset(offset);
        var chain = from.chain();
        var maxTimestampMs = from.maxTimestampMs();
        var position = from.position();
        var checksum = new ChainedChecksum();
        try (var headers =
                BatchHeaderReader.channel(segment.path(), segment.file(), context.buffers())) {
            while (position < end) {
                var batch = headers.framedAt(position, end);
                long baseOffset = batch.baseOffset();
                long nextOffset = batch.nextOffset();
                int chainAfter = checksum.next(chain, batch);
                long batchTimestampMs = batch.maxTimestampMs();
                int following = position + batch.sizeBytes();
                if (baseOffset < offset && nextOffset > offset) {
                    // A corrupt last offset delta must not cost a batch below the truncation
                    // offset.
                    nextOffset =
                            following < end
                                    ? headers.framedAt(following, end).baseOffset()
                                    : segment.endOffset();
                }
                if (baseOffset >= offset || nextOffset > offset) {
                    // An empty rest would end in a hole that a compaction left.
                    var endOffset =
                            position == 0 ? segment.baseOffset() : Math.min(offset, baseOffset);
                    return new SegmentIndex.Entry(endOffset, position, maxTimestampMs, chain);
                }
                chain = chainAfter;
                maxTimestampMs = Math.max(maxTimestampMs, batchTimestampMs);
                position = following;
            }
        }
        return new SegmentIndex.Entry(offset, position, maxTimestampMs, chain);
    }

    /// Passes every batch header from an offset on to `visitor`, in order. Skips a batch whose last
    /// offset is corrupt, and marks the segment as damaged. Blocks on I/O.
    ///
    /// @param fromOffset batches that end at or below it are passed over
    /// @param endOffset stops before the first batch that reaches above it
    public static void forEachHeader(
            SegmentContext context,
            LogSegment segment,
            long fromOffset,
            long endOffset,
            Consumer<RecordBatch> visitor) {
        var end = segment.sizeBytes();
        var position = segment.index().view().floorOffset(fromOffset).position();
        try (var headers =
                BatchHeaderReader.channel(segment.path(), segment.file(), context.buffers())) {
            while (position < end) {
                var batch = headers.framedAt(position, end);
                if (batch.recordCount() - 1L != batch.lastOffsetDelta()
                        && batch.baseOffset() >= 0) {
                    // The batch is compacted, or one of the two fields is corrupt.
                    int following = position + batch.sizeBytes();
                    long limit =
                            following < end
                                    ? headers.framedAt(following, end).baseOffset()
                                    : segment.endOffset();
                    batch = headers.framedAt(position, end);
                    boolean hasPlausibleOffsets =
                            batch.nextOffset() == limit
                                    || (batch.nextOffset() < limit
                                            && batch.recordCount() - 1L < batch.lastOffsetDelta()
                                            && batch.lastOffsetDelta() >= 0);
                    if (!hasPlausibleOffsets) {
                        segment.markCorrupt();
                        position = following;
                        continue;
                    }
                } else {
                    batch = headers.at(position, end);
                }

                if (batch.nextOffset() > endOffset) {
                    return;
                }
                position += batch.sizeBytes();
                if (batch.nextOffset() > fromOffset) {
                    visitor.accept(batch);
                }
            }
        }
    }
}
