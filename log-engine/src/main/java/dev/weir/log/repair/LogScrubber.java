// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.repair;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedChunkRebuilder;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.segment.ChecksummedBatchRange;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentList;
import dev.weir.log.segment.VerifiedBatchScan;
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

/// Scrubs a partition's log: verifies the stored batches against their checksums and repairs
/// corrupt ranges with copies from other replicas.
///
/// A repair restores exactly the original bytes, including offsets and epochs, as the checksums in
/// the segment index confirm. It can therefore overwrite the range in place, concurrently with
/// other operations on the log. A crash during a repair leaves corruption that the next scan finds.
///
/// [#isCorrupt] is thread-safe. A scan blocks on disk I/O and on reads from other replicas. Two
/// scans of one segment may overlap, because both write the same bytes.
public final class LogScrubber {

    /// The number of bytes verified at a time. After a mismatch, each index interval in that range
    /// is verified separately.
    private static final int SCAN_CHUNK_BYTES = 256 << 10;

    private final PartitionFiles files;
    private final Supplier<SegmentList> segments;
    private final Supplier<AbortedIndex> aborted;

    public LogScrubber(
            PartitionFiles files, Supplier<SegmentList> segments, Supplier<AbortedIndex> aborted) {
        this.aborted = aborted;
        this.files = files;
        this.segments = segments;
    }

    /// Reads intact copies of batches from other replicas. May block.
    @FunctionalInterface
    public interface RepairReader {

        /// A reader for a log without other replicas, which never returns a copy.
        RepairReader NONE = (_, _) -> Optional.empty();

        /// Reads complete batches.
        ///
        /// @param offset an offset in the first batch
        /// @param maxBytes the maximum number of bytes, except for the first batch
        /// @return empty if no replica can currently provide them
        Optional<ByteBuffer> read(long offset, int maxBytes);

        /// Returns whether the batches are committed ones, so that they may correct an index that
        /// was built from a corrupt batch. Other copies must match the index exactly.
        default boolean isAuthoritative() {
            return true;
        }
    }

    /// The options of a scan.
    ///
    /// @param repairReaders the sources of copies for repairs, which are tried in order
    /// @param throttle receives the number of bytes read, and may block to limit the rate
    /// @param startOffset the first readable offset; no replica serves records below it
    /// @param nowMs the wall-clock time
    public record Options(
            List<RepairReader> repairReaders, IntConsumer throttle, long startOffset, long nowMs) {

        /// Creates options with one source of copies.
        public Options(RepairReader reader, IntConsumer throttle, long startOffset, long nowMs) {
            this(List.of(reader), throttle, startOffset, nowMs);
        }
    }

    /// The result of scanning a segment.
    ///
    /// @param scannedBytes the number of bytes read
    /// @param corruptRanges the number of corrupt ranges found
    /// @param repairedRanges the number of those ranges that were repaired
    public record ScanResult(long scannedBytes, int corruptRanges, int repairedRanges) {

        static final ScanResult EMPTY = new ScanResult(0, 0, 0);
    }

    /// Returns whether any segment, or the aborted index, is known to be corrupt.
    public boolean isCorrupt() {
        for (var segment : segments.get().all()) {
            if (segment.isCorrupt()) {
                return true;
            }
        }
        return aborted.get().isCorrupt();
    }

    /// Rebuilds the corrupt chunks of the aborted index from the segments. The log's writer must
    /// then install them. A chunk is skipped if one of its segments is being replaced, or is too
    /// corrupt to be read until it has been repaired.
    ///
    /// @param throttle receives the number of bytes read, and may block to limit the rate
    /// @param isRepairable whether another replica can repair a corrupt batch; if not, a consistent
    ///   header is presumed to be intact
    /// @return the number of chunks that were rebuilt
    /// @throws LogException if the disk has failed
    public int rebuildAbortedIndex(IntConsumer throttle, boolean isRepairable) {
        int rebuilt = 0;
        for (var rebuilder : aborted.get().rebuilders()) {
            if (tryReplay(rebuilder, throttle, isRepairable)) {
                rebuilder.finish();
                rebuilt++;
            }
        }
        return rebuilt;
    }

    private boolean tryReplay(
            AbortedChunkRebuilder rebuilder, IntConsumer throttle, boolean isRepairable) {
        for (var segment : segments.get().all()) {
            if (segment.endOffset() <= rebuilder.fromOffset()
                    || segment.baseOffset() >= rebuilder.endOffset()) {
                continue;
            }
            if (!segment.tryRetain()) {
                return false;
            }
            try {
                var unverified =
                        VerifiedBatchScan.forEach(
                                files.context(),
                                segment,
                                rebuilder.fromOffset(),
                                rebuilder.endOffset(),
                                batch -> {
                                    rebuilder.add(batch);
                                    throttle.accept(batch.sizeBytes());
                                });
                if (unverified.isPresent() && isRepairable) {
                    return false;
                }
            } catch (LogException.CorruptLogException _) {
                // The segment is now marked as corrupt, and its scan reports that.
                return false;
            } finally {
                segment.release();
            }
        }
        return true;
    }

    /// Returns the base offset of the first segment that is known to be corrupt, if any.
    public OptionalLong firstCorruptSegment() {
        return segments.get().all().stream()
                .filter(LogSegment::isCorrupt)
                .mapToLong(LogSegment::baseOffset)
                .findFirst();
    }

    /// Returns the base offsets of the segments that can be scrubbed, ascending. These are the
    /// sealed segments, and the active segment if it has settled data (see [LogSegment#settle]),
    /// because it may not roll for years.
    public List<Long> settledSegments() {
        return segments.get().all().stream()
                .filter(LogSegment::hasSettledData)
                .map(LogSegment::baseOffset)
                .toList();
    }

    /// Verifies one segment and repairs it where possible. Returns an empty result if the segment
    /// no longer exists.
    ///
    /// @throws LogException if the disk has failed or is full
    public ScanResult scan(long baseOffset, Options options) {
        var found =
                segments.get().all().stream().filter(s -> s.baseOffset() == baseOffset).findFirst();
        if (found.isEmpty() || !found.get().tryRetain()) {
            return ScanResult.EMPTY;
        }
        var segment = found.get();
        try {
            return new SegmentScan(segment, options).run();
        } finally {
            segment.release();
        }
    }

    /// One scan of one segment.
    private final class SegmentScan {

        private final LogSegment segment;
        private final Options options;
        private ByteBuffer buffer;
        private long scannedBytes;
        private int corruptRanges;
        private int repairedRanges;

        /// Start positions of the pages that could not be read.
        private final Set<Long> unreadable = new HashSet<>();

        SegmentScan(LogSegment segment, Options options) {
            this.segment = segment;
            this.options = options;
            this.buffer =
                    ByteBuffer.allocateDirect(Math.min(SCAN_CHUNK_BYTES, segment.sizeBytes()));
        }

        ScanResult run() {
            var before = segment.corruptionCount();
            for (var next = next(0, SCAN_CHUNK_BYTES); next.isPresent(); ) {
                var part = next.get();
                next =
                        next(
                                readAndVerify(part) ? part.to().position() : repairWithin(part),
                                SCAN_CHUNK_BYTES);
            }
            if (corruptRanges > repairedRanges) {
                segment.markCorrupt();
            } else {
                segment.markRepaired(before);
            }
            return new ScanResult(scannedBytes, corruptRanges, repairedRanges);
        }

        private Optional<ChecksummedBatchRange> next(int position, int bytes) {
            return ChecksummedBatchRange.covering(segment, position, position + bytes);
        }

        private boolean readAndVerify(ChecksummedBatchRange part) {
            if (buffer.capacity() < part.sizeBytes()) {
                buffer = ByteBuffer.allocateDirect(part.sizeBytes());
            }
            buffer.clear().limit(part.sizeBytes());
            segment.file().read(part.from().position(), buffer, unreadable::add);
            scannedBytes += buffer.position();
            options.throttle().accept(buffer.position());
            return part.isIntactFrom(options.startOffset(), buffer.flip());
        }

        /// Verifies each index interval of a corrupt range and repairs those that do not match.
        ///
        /// @return the position up to which the segment has been examined
        private int repairWithin(ChecksummedBatchRange corrupt) {
            var at = corrupt.from().position();
            while (at < corrupt.to().position()) {
                var one = next(at, 1).orElse(null);
                if (one == null) {
                    return corrupt.to().position(); // The segment was truncated concurrently.
                }
                // Skip data below the log start offset, which is never read and which no replica
                // serves.
                if (one.to().offset() > options.startOffset() && !readAndVerify(one)) {
                    at = repairFrom(one);
                } else {
                    at = one.to().position();
                }
            }
            return at;
        }

        /// Repairs a corrupt range, which is in the buffer, together with the following ranges that
        /// share an unreadable page with it, because such a page has to be written at once.
        ///
        /// @return the end position of the last of these ranges
        private int repairFrom(ChecksummedBatchRange first) {
            var copies = new ArrayList<ByteBuffer>();
            var isComplete = true;
            var last = first;
            while (true) {
                var part = last;
                var copy = isComplete ? findVerifiedCopy(part) : Optional.<ByteBuffer>empty();
                isComplete = copy.isPresent();
                if (isComplete) {
                    copies.add(copy.orElseThrow());
                    CorruptBytesArchive.save(files, part, buffer, options.nowMs());
                }
                int end = part.to().position();
                var following = splitsUnreadablePage(end) ? next(end, 1).orElse(null) : null;
                if (following == null) {
                    break;
                }
                // The ranges overlap if the index has just lost the entry between them.
                isComplete &= following.from().equals(part.to());
                last = following;
                var _ = readAndVerify(last);
            }
            var range = new ChecksummedBatchRange(first.from(), last.to());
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
        private boolean overwrite(ChecksummedBatchRange range, List<ByteBuffer> copies) {
            int from = range.from().position();
            int to = range.to().position();
            int before = splitsUnreadablePage(from) ? from % DiskFile.PAGE_BYTES : 0;
            int after = splitsUnreadablePage(to) ? Math.floorMod(-to, DiskFile.PAGE_BYTES) : 0;
            if ((before > 0 && range.from().offset() > options.startOffset())
                    || (after > 0 && !(segment.isSealed() && to == segment.sizeBytes()))
                    || from > segment.file().sizeBytes()) {
                return false;
            }
            // Use a single buffer, because a gathering write uses the channel position, which
            // appends depend on.
            var bytes = ByteBuffer.allocate(before + range.sizeBytes() + after).position(before);
            copies.forEach(bytes::put);
            segment.file().write(from - before, bytes.clear());
            segment.file().flush();
            unreadable.removeIf(page -> page >= from - before && page < to);
            return next(from, range.sizeBytes()).filter(this::readAndVerify).isPresent();
        }

        private Optional<ByteBuffer> findVerifiedCopy(ChecksummedBatchRange part) {
            for (var reader : options.repairReaders()) {
                var copy = copy(part, reader).filter(it -> verifyCopy(part, it, reader));
                if (copy.isPresent()) {
                    return copy;
                }
            }
            return Optional.empty();
        }

        private boolean verifyCopy(
                ChecksummedBatchRange part, ByteBuffer copy, RepairReader reader) {
            if (!part.isIntactFrom(options.startOffset(), copy)) {
                return reader.isAuthoritative()
                        && part.matchesExceptChecksums(buffer, copy)
                        && segment.rebuildChecksums(part, copy);
            }
            if (!part.hasMaxTimestampOf(copy)) {
                // The index was built from the corrupt batch. Retention and lookups by time use it.
                var _ = segment.rebuildChecksums(part, copy);
            }
            return true;
        }

        /// Returns a copy of a range, which is in the buffer. No replica serves the batches below
        /// the log start offset, so those are the local ones. Their headers may be corrupt, so
        /// their extent follows from the size of the other batches.
        private Optional<ByteBuffer> copy(ChecksummedBatchRange part, RepairReader reader) {
            var served = ByteBuffer.allocate(part.sizeBytes());
            boolean isComplete = readServedBatches(part, reader, served);
            served.flip();
            if (!isComplete) {
                return withLocalRemainder(part, served);
            }
            int deletedBytes = part.sizeBytes() - served.remaining();
            if (deletedBytes == 0) {
                return Optional.of(served);
            }
            if (part.from().offset() >= options.startOffset() || deletedBytes > buffer.limit()) {
                return Optional.empty();
            }
            var copy = ByteBuffer.allocate(part.sizeBytes());
            copy.put(buffer.slice(0, deletedBytes)).put(served).flip();
            part.restoreDeletedHeader(options.startOffset(), copy, deletedBytes);
            return Optional.of(copy);
        }

        /// Completes the first batches of a range with the local ones that follow, because the
        /// other replicas may lack the last batches of this log. Only the index can confirm the
        /// local part, so the result must match it exactly.
        private Optional<ByteBuffer> withLocalRemainder(
                ChecksummedBatchRange part, ByteBuffer served) {
            int size = buffer.limit();
            int deletedBytes = 0;
            while (BatchValidator.checkStoredHeader(buffer, deletedBytes, size - deletedBytes)
                            instanceof BatchValidationResult.Valid(var batch)
                    && batch.nextOffset() <= options.startOffset()) {
                deletedBytes += batch.sizeBytes();
            }
            if (served.remaining() >= size - deletedBytes) {
                return Optional.empty();
            }
            var copy = ByteBuffer.allocate(size).put(0, buffer, 0, size);
            copy.put(deletedBytes, served, 0, served.remaining());
            return Optional.of(copy).filter(it -> part.isIntactFrom(options.startOffset(), it));
        }

        /// Reads the batches of a range that end above the log start offset from other replicas,
        /// and returns whether all of them are now in `served`.
        private boolean readServedBatches(
                ChecksummedBatchRange part, RepairReader reader, ByteBuffer served) {
            long endOffset = part.to().offset();
            for (long offset = part.from().offset();
                    offset < endOffset && served.hasRemaining(); ) {
                // A batch can contain the start offset, and replicas reject offsets below it.
                long readOffset = Math.max(offset, options.startOffset());
                var read = reader.read(readOffset, served.remaining()).orElse(null);
                long next =
                        read == null ? offset : appendValidBatches(read, offset, endOffset, served);
                if (next == offset) {
                    return false;
                }
                offset = next;
            }
            return true;
        }

        /// Appends the valid batches of `read` below `endOffset` that fit to `copy`. Returns the
        /// next offset to read, which is `offset` if `read` has no usable batch.
        private long appendValidBatches(
                ByteBuffer read, long offset, long endOffset, ByteBuffer copy) {
            var next = offset;
            for (var at = read.position(); at < read.limit(); ) {
                if (!(BatchValidator.checkStored(read, at, read.limit() - at)
                                instanceof BatchValidationResult.Valid(var batch))
                        || batch.baseOffset() < next) {
                    return next;
                }
                if (batch.baseOffset() >= endOffset) {
                    return endOffset;
                }
                if (batch.sizeBytes() > copy.remaining()) {
                    return next;
                }
                copy.put(batch.bytes());
                next = batch.nextOffset();
                at += batch.sizeBytes();
            }
            return next;
        }
    }

    /// Saves corrupt bytes in separate `.damaged` files before they are overwritten, so that an
    /// operator can examine the corruption.
    private static final class CorruptBytesArchive {

        private static final String SUFFIX = ".damaged";
        private static final int MAX_FILES = 16;
        private static final int MAX_BYTES = 1 << 20;
        private static final long RETENTION_MS = 7L * 24 * 60 * 60 * 1_000;

        static void save(
                PartitionFiles files, ChecksummedBatchRange part, ByteBuffer bytes, long nowMs) {
            var disk = files.context().disk();
            try {
                var kept =
                        disk.list(files.directory()).stream()
                                .filter(path -> path.toString().endsWith(SUFFIX))
                                .toList();
                for (var path : kept) {
                    if (nowMs - savedAtMs(path.getFileName().toString()) > RETENTION_MS) {
                        disk.delete(path);
                    }
                }
                if (kept.size() >= MAX_FILES) {
                    return;
                }
                var name = "%020d.%d%s".formatted(part.from().offset(), nowMs, SUFFIX);
                var path = files.directory().resolve(name);
                if (disk.exists(path)) {
                    return;
                }
                try (var file = disk.create(path)) {
                    var shown = bytes.duplicate();
                    file.write(0, shown.limit(Math.min(shown.limit(), MAX_BYTES)));
                    file.flush();
                }
            } catch (LogException.DiskFullException
                    | LogException.ResourcesExhaustedException
                    | LogException.MissingFileException e) {
                // The repair matters more than saving the corrupt bytes.
            }
        }

        private static long savedAtMs(String name) {
            var parts = List.of(name.split("\\."));
            try {
                return Long.parseLong(parts.get(parts.size() - 2));
            } catch (NumberFormatException | IndexOutOfBoundsException e) {
                return Long.MAX_VALUE; // Not written by this class, so never delete it.
            }
        }
    }
}
