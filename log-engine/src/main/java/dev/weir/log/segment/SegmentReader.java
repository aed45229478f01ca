// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.LogException;
import dev.weir.log.LogSlice;
import dev.weir.log.TimestampedOffset;
import dev.weir.record.BatchCheck;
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
    static final int COPIED_BYTES_MIN = 64 * 1024;

    private SegmentReader() {}

    /// What to read.
    ///
    /// @param offset where to begin
    /// @param maxBytes most bytes, except for the first batch
    /// @param endOffsetLimit no batch that reaches above it
    public record Request(long offset, int maxBytes, long endOffsetLimit) {}

    /// A slice without batches.
    public static LogSlice nothing(long offset) {
        return BufferSlice.empty(offset);
    }

    private record Extent(int position, int bytes, long baseOffset, long nextOffset) {}

    /// Reads what this process wrote not long ago, which is what is mapped: the kernel has it
    /// still, as a rule, and nobody waits for the disk.
    ///
    /// @return empty if nothing is mapped there. A slice without bytes if nothing lies between
    ///   offset and limit
    public static Optional<LogSlice> readRecent(
            SegmentContext context, Segment segment, Request request) {
        if (segment.isDamaged()) {
            // Touching an unreadable page of a mapping raises SIGBUS.
            return Optional.empty();
        }
        var end = segment.sizeBytes();
        var held = segment.mapping().retain();
        if (held.isEmpty()) {
            return Optional.empty();
        }
        var region = held.get();
        var keep = false;
        try {
            var still = stillAt(segment, request.offset());
            if (still != null) {
                return Optional.of(
                        region.sizeBytes() < still.end().position()
                                ? readChannel(context, segment, request)
                                : readStill(
                                        context,
                                        segment,
                                        request,
                                        BatchHeaders.mapped(segment.path(), region),
                                        context.buffers().hasRoom() ? null : region));
            }
            if (isLarge(segment, end, request) && context.buffers().hasRoom()) {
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
            var headers = BatchHeaders.mapped(segment.path(), region);
            var extent = find(headers, segment, mappedEnd, request);
            if (extent.bytes() == 0) {
                return Optional.of(BufferSlice.empty(request.offset()));
            }
            keep = true;
            return Optional.of(
                    new BufferSlice(
                            region.slice(extent.position(), extent.bytes()),
                            0,
                            extent.baseOffset(),
                            extent.nextOffset(),
                            region::release));
        } catch (InternalError _) {
            // Java reports SIGBUS this way. A read through the channel finds out what is corrupt.
            segment.noteDamage();
            return Optional.empty();
        } finally {
            if (!keep) {
                region.release();
            }
        }
    }

    private static boolean isLarge(Segment segment, int end, Request request) {
        return request.maxBytes() >= COPIED_BYTES_MIN
                && end - segment.index().view().floorOffset(request.offset()).position()
                        >= COPIED_BYTES_MIN;
    }

    /// Reads through the channel. Waits for the disk.
    ///
    /// @return a slice without bytes if nothing lies between offset and limit
    /// @throws LogException.CorruptLogException if the first stored batch is damaged
    public static LogSlice readChannel(SegmentContext context, Segment segment, Request request) {
        if (stillAt(segment, request.offset()) != null) {
            try (var headers =
                    BatchHeaders.channel(segment.path(), segment.file(), context.buffers())) {
                return readStill(context, segment, request, headers, null);
            }
        }
        var end = segment.sizeBytes();
        var file = segment.file();
        Extent extent;
        try (var headers = BatchHeaders.channel(segment.path(), file, context.buffers())) {
            extent = find(headers, segment, end, request);
        }
        if (extent.bytes() == 0) {
            return BufferSlice.empty(request.offset());
        }
        var buffer = context.buffers().take(extent.bytes());
        var keep = false;
        try {
            buffer.limit(extent.bytes());
            file.read(extent.position(), buffer);
            var sound = sound(segment, extent, buffer.flip());
            buffer.limit(sound.bytes());
            keep = true;
            return new BufferSlice(
                    buffer.slice().asReadOnlyBuffer(),
                    buffer.capacity(),
                    sound.baseOffset(),
                    sound.nextOffset(),
                    () -> context.buffers().give(buffer));
        } finally {
            if (!keep) {
                context.buffers().give(buffer);
            }
        }
    }

    /// @return what was not written just now, if the offset is in it
    private static Segment.@Nullable Written stillAt(Segment segment, long offset) {
        var still = segment.still();
        return still != null && (segment.isSealed() || offset < still.end().offset())
                ? still
                : null;
    }

    /// Reads what was written once and lies still since. A little more is read than is asked for,
    /// so that all of it can be compared with the index.
    ///
    /// @param lent holds what is given out, in place of a copy; `null`: a copy is given
    private static LogSlice readStill(
            SegmentContext context,
            Segment segment,
            Request request,
            BatchHeaders headers,
            @Nullable MappedRegion lent) {
        var written = Objects.requireNonNull(segment.still());
        var end = written.end().position();
        if (end == 0) {
            return BufferSlice.empty(request.offset());
        }
        var extent = find(headers, segment, end, request);
        var walkedFrom = written.entries().floorOffset(request.offset()).position();
        var readTo = Math.max(walkedFrom + 1, extent.position() + extent.bytes());
        var part = SegmentPart.covering(written, walkedFrom, readTo);
        var buffer = context.buffers().take(part.sizeBytes());
        var keep = false;
        try {
            buffer.limit(part.sizeBytes());
            segment.file().read(part.from().position(), buffer);
            buffer.flip();
            var sound = extent;
            if (!part.isAsWritten(buffer)) {
                if (!written.equals(segment.still())) {
                    // It was cut meanwhile, and trimmed.
                    return readStill(context, segment, request, headers, lent);
                }
                segment.noteDamage();
                sound = soundOf(segment, written, part, extent, buffer);
            }
            if (sound.bytes() == 0) {
                return BufferSlice.empty(request.offset());
            }
            if (lent != null && lent.tryRetain()) {
                return new BufferSlice(
                        lent.slice(sound.position(), sound.bytes()),
                        0,
                        sound.baseOffset(),
                        sound.nextOffset(),
                        lent::release);
            }
            keep = true;
            return new BufferSlice(
                    buffer.slice(sound.position() - part.from().position(), sound.bytes())
                            .asReadOnlyBuffer(),
                    buffer.capacity(),
                    sound.baseOffset(),
                    sound.nextOffset(),
                    () -> context.buffers().give(buffer));
        } finally {
            if (!keep) {
                context.buffers().give(buffer);
            }
        }
    }

    /// What can be given out of a part that is not as it was written: the batches before the first
    /// of which nobody can say that it is.
    private static Extent soundOf(
            Segment segment,
            Segment.Written written,
            SegmentPart part,
            Extent extent,
            ByteBuffer bytes) {
        var from = part.from().position();
        var provenTo =
                Math.min(headersProvenTo(written, part, bytes), extent.position() + extent.bytes());
        var nextOffset = extent.baseOffset();
        var end = extent.position();
        while (end < provenTo
                && BatchValidator.checkStored(bytes, end - from, provenTo - end)
                        instanceof BatchCheck.Valid(var batch)) {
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
    private static int headersProvenTo(
            Segment.Written written, SegmentPart part, ByteBuffer bytes) {
        var from = part.from().position();
        var at = from;
        while (at < part.to().position()) {
            var one = SegmentPart.covering(written, at, at + 1);
            if (!one.hasHeadersAsWritten(bytes.slice(at - from, one.sizeBytes()))) {
                return at;
            }
            at = one.to().position();
        }
        return at;
    }

    /// The batches before the first damaged one: a reader gets those, and then an error that names
    /// the batch at fault.
    private static Extent sound(Segment segment, Extent extent, ByteBuffer bytes) {
        var nextOffset = extent.baseOffset();
        for (var at = 0; at < extent.bytes(); ) {
            var result = BatchValidator.checkStored(bytes, at, extent.bytes() - at);
            if (result instanceof BatchCheck.Valid(var batch)) {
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

    private static String describe(BatchCheck result) {
        return result instanceof BatchCheck.Malformed(var field, var reason)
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
    public static long offsetAfterBatch(SegmentContext context, Segment segment, long offset) {
        var end = segment.sizeBytes();
        var index = segment.index().view();
        var position = index.floorOffset(offset).position();
        try (var headers =
                BatchHeaders.channel(segment.path(), segment.file(), context.buffers())) {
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

    private static Extent find(BatchHeaders headers, Segment segment, int end, Request request) {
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
        var entry = index.floorButOne(request.endOffsetLimit(), lastPosition);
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
            Segment segment,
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
                BatchHeaders.channel(segment.path(), segment.file(), context.buffers())) {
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

    /// Returns whether the batch headers that [#findCut] reads for `offset` match the checksums in
    /// the index. Batches that were written since the last checkpoint are trusted. Blocks on I/O.
    public static boolean hasIntactHeadersAt(SegmentContext context, Segment segment, long offset) {
        int position = segment.index().view().floorOffset(offset).position();
        var part = SegmentPart.covering(segment, position, position + 1).orElse(null);
        if (part == null) {
            return true;
        }
        var buffer = context.buffers().take(part.sizeBytes());
        try {
            segment.file().read(part.from().position(), buffer.limit(part.sizeBytes()));
            return part.hasHeadersAsWritten(buffer.flip());
        } finally {
            context.buffers().give(buffer);
        }
    }

    /// Where a segment has to be cut so that nothing at or above an offset is left. Waits for the
    /// disk.
    ///
    /// @return an entry whose offset is at most the one asked for: below it where that lies inside
    ///   a batch
    public static SegmentIndex.Entry findCut(SegmentContext context, Segment segment, long offset) {
        var end = segment.sizeBytes();
        var from = segment.index().view().floorOffset(offset);
        var chain = from.chain();
        var maxTimestampMs = from.maxTimestampMs();
        var position = from.position();
        var batchChain = new BatchChain();
        try (var headers =
                BatchHeaders.channel(segment.path(), segment.file(), context.buffers())) {
            while (position < end) {
                var batch = headers.framedAt(position, end);
                long baseOffset = batch.baseOffset();
                long nextOffset = batch.nextOffset();
                int chainAfter = batchChain.next(chain, batch);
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
                    var cut = position == 0 ? segment.baseOffset() : Math.min(offset, baseOffset);
                    return new SegmentIndex.Entry(cut, position, maxTimestampMs, chain);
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
            Segment segment,
            long fromOffset,
            long endOffset,
            Consumer<RecordBatch> visitor) {
        var end = segment.sizeBytes();
        var position = segment.index().view().floorOffset(fromOffset).position();
        try (var headers =
                BatchHeaders.channel(segment.path(), segment.file(), context.buffers())) {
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
                        segment.noteDamage();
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
