// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.error.LogException;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;

/// Reads batches from one log segment and verifies them. Small reads of recent data come from the
/// segment's memory mapping, and all other reads go through the file channel.
///
/// Everything that is read through the channel is checked against its CRC. Settled data, which is
/// all of a sealed segment and the part of an active segment that was durable at the last
/// checkpoint, is also checked against the index, which covers offsets and leader epochs. More
/// recent data is served from the mapping unchecked: its pages are still the ones that were
/// written, and computing a CRC over a mapped page that the disk fails to read would crash the
/// process.
///
/// A segment whose flushes go to the journal has no preallocated space, so each append would need a
/// new mapping. Its newest batches come from the [AppendCache] until the file is flushed, and are
/// otherwise copied from the page cache.
///
/// Large reads are copied because most pages are read only once, and mapping a page costs more than
/// copying it together with many others in one system call (ADR 0019).
///
/// A copy also limits the harm if the kernel has just evicted a page, because only the copying
/// thread waits for the disk. A thread that faults on a mapped page cannot reach a safepoint, so a
/// garbage collection would make all other threads wait for it.
///
/// Thread-safe.
public final class SegmentReader {

    /// Limits the copy that joins settled and recent data.
    private static final int MAX_JOINED_BYTES = 1 << 20;

    /// The size from which a read is copied instead of being served from the mapping.
    static final int MIN_COPY_BYTES = 64 * 1024;

    /// The excess that a read may verify before it looks for closer index entries in the sidecar.
    private static final int MAX_EXCESS_BYTES = 128 * 1024;

    private SegmentReader() {}

    /// The parameters of a read.
    ///
    /// @param offset an offset in the first batch to return
    /// @param maxBytes the maximum number of bytes, except for the first batch
    /// @param endOffsetLimit the exclusive limit that no returned batch extends beyond
    public record Request(long offset, int maxBytes, long endOffsetLimit) {}

    /// Returns a slice without batches at `offset`.
    public static LogSlice emptySlice(long offset) {
        return BufferLogSlice.empty(offset);
    }

    private record Extent(int position, int bytes, long baseOffset, long nextOffset) {}

    /// Reads batches. A small read continues from settled data into more recent data.
    ///
    /// @param mayBlock whether the calling thread may block on disk I/O
    /// @return empty if it would have to; an empty slice if there are no batches between the offset
    ///   and the limit
    /// @throws LogException.CorruptLogException if the first batch is corrupt
    public static Optional<LogSlice> read(
            SegmentContext context, LogSegment segment, Request request, boolean mayBlock) {
        var lastAppend = segment.lastAppend();
        if (lastAppend != null && request.offset() >= segment.flushedEndOffset()) {
            var cached = lastAppend.tryRead(request);
            if (cached != null) {
                return Optional.of(cached);
            }
        }
        var settledBefore = segment.settledIndex();
        var result = readPart(context, segment, request, mayBlock);
        var first = result.orElse(null);
        if (first == null
                || first.sizeBytes() == 0
                || first.nextOffset() >= segment.endOffset()
                || !context.buffers().hasCapacity()
                || !isShort(first.sizeBytes(), first.nextOffset(), request)
                || !(endsAt(first, settledBefore) || endsAt(first, segment.settledIndex()))) {
            return result;
        }
        var rest =
                new Request(
                        first.nextOffset(),
                        Math.min(request.maxBytes(), MAX_JOINED_BYTES) - first.sizeBytes(),
                        request.endOffsetLimit());
        try {
            return readPart(context, segment, rest, mayBlock)
                    .map(second -> join(context, first, second, rest.maxBytes()));
        } catch (LogException.CorruptLogException _) {
            // The next read starts at the corrupt batch, and reports it.
            first.retain();
            return result;
        } finally {
            first.release();
        }
    }

    private static Optional<LogSlice> readPart(
            SegmentContext context, LogSegment segment, Request request, boolean mayBlock) {
        var recent = readRecent(context, segment, request);
        return recent.isEmpty() && mayBlock
                ? Optional.of(readChannel(context, segment, request))
                : recent;
    }

    /// Returns whether a result is small although the request allows more.
    private static boolean isShort(int bytes, long nextOffset, Request request) {
        return bytes < Math.min(MIN_COPY_BYTES, request.maxBytes())
                && nextOffset < request.endOffsetLimit();
    }

    private static boolean endsAt(LogSlice slice, LogSegment.@Nullable IndexSnapshot settled) {
        return settled != null && settled.end().offset() == slice.nextOffset();
    }

    /// Returns a copy of both slices, or a new reference to `first` if `second` is empty or too
    /// large. Releases `second`.
    private static LogSlice join(
            SegmentContext context, LogSlice first, LogSlice second, int maxSecondBytes) {
        try {
            if (second.sizeBytes() > 0 && second.sizeBytes() <= maxSecondBytes) {
                var buffer = context.buffers().acquire(first.sizeBytes() + second.sizeBytes());
                try {
                    buffer.put(first.buffer()).put(second.buffer()).flip();
                    return new BufferLogSlice(
                            buffer.slice().asReadOnlyBuffer(),
                            buffer.capacity(),
                            first.baseOffset(),
                            second.nextOffset(),
                            () -> context.buffers().release(buffer));
                } catch (InternalError _) {
                    // A mapped page is unreadable, which is left to the read that starts there.
                    context.buffers().release(buffer);
                }
            }
            first.retain();
            return first;
        } finally {
            second.release();
        }
    }

    /// Reads from a segment that is mapped, or from the end of an active one. Settled data is read
    /// only if it is in the page cache, and other data has just been written, so this rarely blocks
    /// on disk I/O.
    ///
    /// @return empty if the data or its index is not in memory, or the segment is corrupt; an empty
    ///   slice if there are no batches between the offset and the limit
    private static Optional<LogSlice> readRecent(
            SegmentContext context, LogSegment segment, Request request) {
        if (segment.isCorrupt()) {
            // Touching an unreadable page of a mapping raises SIGBUS.
            return Optional.empty();
        }
        var end = segment.sizeBytes();
        if (context.maxJournalEntryBytes() > 0
                && segment.isExtendedByAppends()
                && settledIndexAt(segment, request.offset()) == null) {
            var index = segment.index().view();
            if (end - index.floorOffset(request.offset()).position() < MIN_COPY_BYTES) {
                return Optional.of(readTail(segment, index, end, request));
            }
            if (context.buffers().hasCapacity()) {
                return Optional.of(readChannel(context, segment, request));
            }
        }
        var retained = segment.mapping().retain();
        if (retained.isEmpty()) {
            return Optional.empty();
        }
        var region = retained.get();
        var keep = false;
        try {
            // The mapping has zeros in the place of buffered appends.
            segment.file().drain();
            var settled = settledIndexAt(segment, request.offset());
            if (settled != null
                    && (needsStoredEntries(segment, settled, request)
                            || !isCached(region, settled, request))) {
                return Optional.empty();
            }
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
            // An active segment can outgrow its mapping. Then read only up to the last mapped index
            // entry, which is a batch boundary.
            var mapped =
                    region.sizeBytes() >= end
                            ? null
                            : segment.index().view().floor(Long.MAX_VALUE, region.sizeBytes());
            if (mapped != null && mapped.offset() <= request.offset()) {
                return Optional.empty();
            }
            var mappedEnd = mapped == null ? end : mapped.position();
            var headers = BatchHeaderReader.mapped(segment.path(), region);
            var extent = findExtent(headers, segment.index().view(), mappedEnd, request);
            if (mapped != null
                    && extent.position() + extent.bytes() == mappedEnd
                    && isShort(extent.bytes(), extent.nextOffset(), request)) {
                return Optional.empty();
            }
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

    /// Copies a few batches with one system call. A pooled buffer would be far larger.
    private static LogSlice readTail(
            LogSegment segment, SegmentIndex.View index, int end, Request request) {
        int start = Math.min(index.floorOffset(request.offset()).position(), end);
        var tail = ByteBuffer.allocate(end - start);
        segment.file().read(start, tail);
        var headers = BatchHeaderReader.inBuffer(segment.path(), tail.clear(), start);
        var extent = findExtent(headers, index, end, request);
        if (extent.bytes() == 0) {
            return BufferLogSlice.empty(request.offset());
        }
        var batches = tail.slice(extent.position() - start, extent.bytes());
        var valid = validPrefix(segment, extent, batches);
        return new BufferLogSlice(
                batches.limit(valid.bytes()).asReadOnlyBuffer(),
                tail.capacity(),
                valid.baseOffset(),
                valid.nextOffset(),
                () -> {});
    }

    private static boolean isLarge(LogSegment segment, int end, Request request) {
        return request.maxBytes() >= MIN_COPY_BYTES
                && end - segment.index().view().floorOffset(request.offset()).position()
                        >= MIN_COPY_BYTES;
    }

    /// Reads through the file channel. Blocks on disk I/O.
    ///
    /// @return an empty slice if there are no batches between the offset and the limit
    /// @throws LogException.CorruptLogException if the first batch is corrupt
    private static LogSlice readChannel(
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
            extent = findExtent(headers, segment.index().view(), end, request);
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

    /// Returns the index of the settled data if that contains `offset`, and otherwise `null`.
    private static LogSegment.@Nullable IndexSnapshot settledIndexAt(
            LogSegment segment, long offset) {
        var settled = segment.settledIndex();
        return settled != null && (segment.isSealed() || offset < settled.end().offset())
                ? settled
                : null;
    }

    /// Returns whether downsampling has left the entries around a read of settled data far apart.
    private static boolean needsStoredEntries(
            LogSegment segment, LogSegment.IndexSnapshot settled, Request request) {
        if (!segment.index().isDownsampled()) {
            return false;
        }
        return ReadBounds.of(settled, request).excessBytes() > MAX_EXCESS_BYTES;
    }

    /// Returns whether a read of settled data would not wait for the disk. Such a wait would delay
    /// all connections of an event loop, and in a page fault also every garbage collection. Bytes
    /// beyond the mapping were written since a recent read, and count as cached.
    private static boolean isCached(
            MappedRegion region, LogSegment.IndexSnapshot settled, Request request) {
        if (settled.end().position() == 0) {
            return true;
        }
        var bounds = ReadBounds.of(settled, request);
        return region.isCached(bounds.from(), bounds.to());
    }

    /// The positions `[from, to)` that a read of settled data may touch, according to the index.
    ///
    /// @param excessBytes how much of that range may be read only to be verified
    private record ReadBounds(int from, int to, int excessBytes) {

        static ReadBounds of(LogSegment.IndexSnapshot settled, Request request) {
            int start = settled.entries().floorOffset(request.offset()).position();
            int afterStart =
                    ChecksummedBatchRange.covering(settled, start, start + 1).to().position();
            int end =
                    (int)
                            Math.min(
                                    settled.end().position(),
                                    (long) afterStart + request.maxBytes());
            int afterEnd = ChecksummedBatchRange.covering(settled, start, end).to().position();
            return new ReadBounds(start, afterEnd, (afterStart - start) + (afterEnd - end));
        }
    }

    /// Reads settled data. The read is extended to index entries on both sides, so that it can be
    /// verified against their checksums.
    ///
    /// @param mapping the mapping that backs the result, or `null` to return a copy
    private static LogSlice readSettled(
            SegmentContext context,
            LogSegment segment,
            Request request,
            BatchHeaderReader headers,
            @Nullable MappedRegion mapping) {
        var settled = Objects.requireNonNull(segment.settledIndex());
        var snapshot =
                needsStoredEntries(segment, settled, request)
                        ? segment.withStoredEntries(
                                settled,
                                entry -> entry.offset() > request.offset(),
                                request.maxBytes())
                        : settled;
        var end = snapshot.end().position();
        if (end == 0) {
            return BufferLogSlice.empty(request.offset());
        }
        var extent = findExtent(headers, snapshot.entries(), end, request);
        var walkedFrom = snapshot.entries().floorOffset(request.offset()).position();
        var readTo = Math.max(walkedFrom + 1, extent.position() + extent.bytes());
        var range = ChecksummedBatchRange.covering(snapshot, walkedFrom, readTo);
        var buffer = context.buffers().acquire(range.sizeBytes());
        var keep = false;
        try {
            buffer.limit(range.sizeBytes());
            segment.file().read(range.from().position(), buffer);
            buffer.flip();
            var valid = extent;
            if (!range.isIntact(buffer)) {
                if (!settled.equals(segment.settledIndex())) {
                    // The segment was truncated and trimmed concurrently.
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

    /// Returns the leading batches of `extent` that can be verified although the range is corrupt.
    /// Throws if there are none.
    private static Extent verifiedPrefix(
            LogSegment segment,
            LogSegment.IndexSnapshot snapshot,
            ChecksummedBatchRange range,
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
                    segment.path(), end, "an intact batch", "a checksum mismatch");
        }
        return new Extent(
                extent.position(), end - extent.position(), extent.baseOffset(), nextOffset);
    }

    /// Returns the position in the segment up to which the batch headers match the index.
    private static int verifiedHeadersEnd(
            LogSegment.IndexSnapshot snapshot, ChecksummedBatchRange range, ByteBuffer bytes) {
        var from = range.from().position();
        var at = from;
        while (at < range.to().position()) {
            var one = ChecksummedBatchRange.covering(snapshot, at, at + 1);
            if (!one.hasIntactHeaders(bytes.slice(at - from, one.sizeBytes()))) {
                return at;
            }
            at = one.to().position();
        }
        return at;
    }

    /// Returns the batches before the first corrupt one. The next read then fails with an error
    /// that identifies the corrupt batch.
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

    /// Returns the offset at which reading can resume after a corrupt batch. Blocks on disk I/O.
    ///
    /// The corrupt batch's own offsets are not trusted; its end is taken from the next batch.
    ///
    /// @param offset an offset in the corrupt batch
    /// @return the base offset of the next batch or, if the batch's length is also corrupt, of the
    ///   next index entry; the segment's end offset if there is none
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
                // A corrupt base offset may be too high, so confirm it against the following batch.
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
            BatchHeaderReader headers, SegmentIndex.View index, int end, Request request) {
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
        // Skip whole index intervals, except the last. Only a batch records its own end offset,
        // which in a compacted log can differ from the next batch's base offset.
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

    /// Finds the first batch whose maximum timestamp is at or above `timestampMs`. May block on
    /// disk I/O.
    ///
    /// @param fromOffset batches that lie entirely below this offset are skipped
    /// @param endOffsetLimit batches that extend beyond this exclusive limit are ignored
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
        int position = segment.floorEntry(offset).position();
        var range = ChecksummedBatchRange.covering(segment, position, position + 1).orElse(null);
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

    /// Finds the point at which to truncate a segment so that no record at or above `offset`
    /// remains. Blocks on disk I/O.
    ///
    /// @return the new end of the segment; its offset is below `offset` if that lies inside a batch
    public static SegmentIndex.Entry findTruncationPoint(
            SegmentContext context, LogSegment segment, long offset) {
        var end = segment.sizeBytes();
        var from = segment.floorEntry(offset);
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
                    // Use the next batch's base offset, so that a corrupt last offset delta cannot
                    // remove a batch below the truncation offset.
                    nextOffset =
                            following < end
                                    ? headers.framedAt(following, end).baseOffset()
                                    : segment.endOffset();
                }
                if (baseOffset >= offset || nextOffset > offset) {
                    // If no batch remains, use the segment's base offset, so that the empty segment
                    // does not end in a gap that compaction left.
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
}
