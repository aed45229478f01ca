// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.LogException;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentList;
import dev.weir.log.segment.SegmentRange;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/// Compares what a log has on its disk with what was written, and mends what differs with copies
/// from elsewhere.
///
/// What is mended gets the very bytes that it had: the index proves them, offsets and epochs
/// included. So it is written where it lies, beside everything else that happens to the log, and a
/// crash half-way leaves damage that the next look finds.
///
/// **Threading:** [#isCorrupt] by any thread; looks by one at a time, which waits for the disk and
/// for the copies.
public final class LogScrub {

    /// Read and compared at a time. Where that differs, the places in it are looked at singly.
    private static final int LOOK_BYTES = 256 << 10;

    private final PartitionFiles files;
    private final Supplier<SegmentList> segments;

    public LogScrub(PartitionFiles files, Supplier<SegmentList> segments) {
        this.files = files;
        this.segments = segments;
    }

    /// Where good copies are. May wait.
    @FunctionalInterface
    public interface RepairReader {

        /// There are none.
        RepairReader NONE = (_, _) -> Optional.empty();

        /// Reads whole batches.
        ///
        /// @param offset of the first one
        /// @param maxBytes most bytes, except for the first batch
        /// @return empty if nobody has them now
        Optional<ByteBuffer> read(long offset, int maxBytes);
    }

    /// How a look is made.
    ///
    /// @param repairReader mend what is damaged
    /// @param throttle told of bytes that were read, and may wait
    /// @param startOffset first offset that may be read: nobody gives out what lies below
    /// @param nowMs wall time
    public record Options(
            RepairReader repairReader, IntConsumer throttle, long startOffset, long nowMs) {}

    /// What a look found.
    ///
    /// @param scannedBytes that were read
    /// @param corruptRanges places that were not as written
    /// @param repairedRanges those of them that are again
    public record ScanResult(long scannedBytes, int corruptRanges, int repairedRanges) {

        static final ScanResult EMPTY = new ScanResult(0, 0, 0);
    }

    /// Whether some of the log is known to be damaged.
    public boolean isCorrupt() {
        for (var segment : segments.get().all()) {
            if (segment.isCorrupt()) {
                return true;
            }
        }
        return false;
    }

    /// Base offset of the first damaged segment.
    public OptionalLong firstCorruptSegment() {
        return segments.get().all().stream()
                .filter(LogSegment::isCorrupt)
                .mapToLong(LogSegment::baseOffset)
                .findFirst();
    }

    /// Base offsets of the segments in which something lies still, lowest first: also of a head
    /// that has been left alone for a while, and may be for years.
    public List<Long> settledSegments() {
        return segments.get().all().stream()
                .filter(LogSegment::hasSettledData)
                .map(LogSegment::baseOffset)
                .toList();
    }

    /// Looks at one segment; nothing is found where there is none any more.
    ///
    /// @param baseOffset of the segment
    /// @throws LogException a disk failed, or has no room
    public ScanResult scan(long baseOffset, Options options) {
        var found =
                segments.get().all().stream().filter(s -> s.baseOffset() == baseOffset).findFirst();
        if (found.isEmpty() || !found.get().tryRetain()) {
            return ScanResult.EMPTY;
        }
        var segment = found.get();
        try {
            return new Look(segment, options).run();
        } finally {
            segment.release();
        }
    }

    private final class Look {

        private final LogSegment segment;
        private final Options options;
        private ByteBuffer buffer;
        private long scannedBytes;
        private int corruptRanges;
        private int repairedRanges;

        /// Start positions of the pages that could not be read.
        private final Set<Long> unreadable = new HashSet<>();

        Look(LogSegment segment, Options options) {
            this.segment = segment;
            this.options = options;
            this.buffer = ByteBuffer.allocateDirect(Math.min(LOOK_BYTES, segment.sizeBytes()));
        }

        ScanResult run() {
            var before = segment.corruptionCount();
            for (var next = next(0, LOOK_BYTES); next.isPresent(); ) {
                var part = next.get();
                next =
                        next(
                                isAsWritten(part) ? part.to().position() : mendWithin(part),
                                LOOK_BYTES);
            }
            if (corruptRanges > repairedRanges) {
                segment.markCorrupt();
            } else {
                segment.markRepaired(before);
            }
            return new ScanResult(scannedBytes, corruptRanges, repairedRanges);
        }

        private Optional<SegmentRange> next(int position, int bytes) {
            return SegmentRange.covering(segment, position, position + bytes);
        }

        private boolean isAsWritten(SegmentRange part) {
            if (buffer.capacity() < part.sizeBytes()) {
                buffer = ByteBuffer.allocateDirect(part.sizeBytes());
            }
            buffer.clear().limit(part.sizeBytes());
            segment.file().read(part.from().position(), buffer, unreadable::add);
            scannedBytes += buffer.position();
            options.throttle().accept(buffer.position());
            return part.isIntactFrom(options.startOffset(), buffer.flip());
        }

        /// @return the position up to which the segment has been examined
        private int mendWithin(SegmentRange damaged) {
            var at = damaged.from().position();
            while (at < damaged.to().position()) {
                var one = next(at, 1).orElse(null);
                if (one == null) {
                    return damaged.to().position(); // It was cut meanwhile.
                }
                // What lies below the start nobody reads, and nobody gives out.
                if (one.to().offset() > options.startOffset() && !isAsWritten(one)) {
                    at = repairFrom(one);
                } else {
                    at = one.to().position();
                }
            }
            return at;
        }

        /// Repairs a corrupt part, which is in the buffer, together with the following parts that
        /// share an unreadable page with it: such a page has to be written at once.
        ///
        /// @return the end position of the last of these parts
        private int repairFrom(SegmentRange first) {
            var copies = new ArrayList<ByteBuffer>();
            var isComplete = true;
            var last = first;
            while (true) {
                var part = last;
                var copy =
                        isComplete
                                ? copy(part).filter(it -> isProved(part, it))
                                : Optional.<ByteBuffer>empty();
                isComplete = copy.isPresent();
                if (isComplete) {
                    copies.add(copy.orElseThrow());
                    DamagedBytes.keep(files, part, buffer, options.nowMs());
                }
                int end = part.to().position();
                var following = splitsUnreadablePage(end) ? next(end, 1).orElse(null) : null;
                if (following == null) {
                    break;
                }
                last = following;
                var _ = isAsWritten(last);
            }
            var range = new SegmentRange(first.from(), last.to());
            corruptRanges++;
            repairedRanges += isComplete && overwrite(range, copies) ? 1 : 0;
            return range.to().position();
        }

        private boolean splitsUnreadablePage(long position) {
            long inPage = position % DiskFile.PAGE_BYTES;
            return inPage != 0 && unreadable.contains(position - inPage);
        }

        /// Pads the write to whole pages where they are unreadable, but only over bytes that are
        /// not served: below the log start, or beyond the end of a sealed segment.
        private boolean overwrite(SegmentRange range, List<ByteBuffer> copies) {
            int from = range.from().position();
            int to = range.to().position();
            int before = splitsUnreadablePage(from) ? from % DiskFile.PAGE_BYTES : 0;
            int after = splitsUnreadablePage(to) ? Math.floorMod(-to, DiskFile.PAGE_BYTES) : 0;
            if ((before > 0 && range.from().offset() > options.startOffset())
                    || (after > 0 && !(segment.isSealed() && to == segment.sizeBytes()))
                    || from > segment.file().sizeBytes()) {
                return false;
            }
            // One buffer: a gathering write uses the channel position, which belongs to the
            // appends.
            var bytes = ByteBuffer.allocate(before + range.sizeBytes() + after).position(before);
            copies.forEach(bytes::put);
            segment.file().write(from - before, bytes.clear());
            segment.file().flush();
            unreadable.removeIf(page -> page >= from - before && page < to);
            return next(from, range.sizeBytes()).filter(this::isAsWritten).isPresent();
        }

        private boolean isProved(SegmentRange part, ByteBuffer copy) {
            if (!part.isIntactFrom(options.startOffset(), copy)) {
                return part.matchesExceptChecksums(buffer, copy)
                        && segment.rebuildChecksums(part, copy);
            }
            if (!part.hasMaxTimestampOf(copy)) {
                // The index was built from the corrupt batch. Retention and lookups by time use it.
                var _ = segment.rebuildChecksums(part, copy);
            }
            return true;
        }

        private Optional<ByteBuffer> copy(SegmentRange part) {
            var copy = ByteBuffer.allocate(part.sizeBytes());
            var offset = takeUnread(part.from().offset(), copy);
            while (copy.hasRemaining()) {
                // A batch can contain the start offset, and replicas refuse offsets below it.
                long readOffset = Math.max(offset, options.startOffset());
                var read = options.repairReader().read(readOffset, copy.remaining()).orElse(null);
                var next = read == null ? offset : take(read, offset, copy);
                if (next == offset) {
                    return Optional.empty();
                }
                offset = next;
            }
            return Optional.of(copy.flip());
        }

        /// Takes what lies here of what nobody else gives out.
        private long takeUnread(long offset, ByteBuffer copy) {
            var next = offset;
            for (var at = 0;
                    BatchValidator.checkStoredHeader(buffer, at, buffer.limit() - at)
                                    instanceof BatchValidationResult.Valid(var batch)
                            && batch.baseOffset() >= next
                            && batch.nextOffset() <= options.startOffset();
                    at += batch.sizeBytes()) {
                copy.put(batch.bytes());
                next = batch.nextOffset();
            }
            return next;
        }

        /// @return where to read on; `offset` if nothing fits
        private long take(ByteBuffer read, long offset, ByteBuffer copy) {
            var next = offset;
            for (var at = read.position(); at < read.limit(); ) {
                if (!(BatchValidator.checkStored(read, at, read.limit() - at)
                                instanceof BatchValidationResult.Valid(var batch))
                        || batch.baseOffset() < next
                        || batch.sizeBytes() > copy.remaining()) {
                    return next;
                }
                copy.put(batch.bytes());
                next = batch.nextOffset();
                at += batch.sizeBytes();
            }
            return next;
        }
    }

    /// Keeps damaged bytes in files of their own before they are mended, so that an operator can
    /// see what the disk did to them.
    private static final class DamagedBytes {

        private static final String SUFFIX = ".damaged";
        private static final int FILES_MAX = 16;
        private static final int BYTES_MAX = 1 << 20;
        private static final long KEPT_MS = 7L * 24 * 60 * 60 * 1_000;

        static void keep(PartitionFiles files, SegmentRange part, ByteBuffer bytes, long nowMs) {
            var disk = files.context().disk();
            try {
                var kept =
                        disk.list(files.directory()).stream()
                                .filter(path -> path.toString().endsWith(SUFFIX))
                                .toList();
                for (var path : kept) {
                    if (nowMs - keptSinceMs(path.getFileName().toString()) > KEPT_MS) {
                        disk.delete(path);
                    }
                }
                if (kept.size() >= FILES_MAX) {
                    return;
                }
                var name = "%020d.%d%s".formatted(part.from().offset(), nowMs, SUFFIX);
                var path = files.directory().resolve(name);
                if (disk.exists(path)) {
                    return;
                }
                try (var file = disk.create(path)) {
                    var shown = bytes.duplicate();
                    file.write(0, shown.limit(Math.min(shown.limit(), BYTES_MAX)));
                    file.flush();
                }
            } catch (LogException.DiskFullException
                    | LogException.ResourcesExhaustedException
                    | LogException.MissingFileException e) {
                // To mend is worth more than to know.
            }
        }

        private static long keptSinceMs(String name) {
            var parts = List.of(name.split("\\."));
            try {
                return Long.parseLong(parts.get(parts.size() - 2));
            } catch (NumberFormatException | IndexOutOfBoundsException e) {
                return Long.MAX_VALUE; // Somebody else's.
            }
        }
    }
}
