// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Scans a partition log that may be corrupt or incomplete, and reads the batches that are still
/// intact, so that they can be salvaged. Immutable and thread-safe; it holds no file open.
public final class SalvageableLog {

    private final PartitionFiles files;
    private final List<SalvageableSegment> segments;
    private final IntactOffsetsSummary summary;

    private SalvageableLog(
            PartitionFiles files, List<SalvageableSegment> segments, IntactOffsetsSummary summary) {
        this.files = files;
        this.segments = segments;
        this.summary = summary;
    }

    /// Reads the whole directory, which need not exist. Changes nothing.
    ///
    /// @param checkpointedEnd an offset that the log is known to have reached
    /// @param checkCancelled called regularly; throws to end the scan
    public static SalvageableLog scan(
            PartitionFiles files, long checkpointedEnd, Runnable checkCancelled) {
        var bases = files.exists() ? files.segmentBaseOffsets() : List.<Long>of();
        var snapshots = files.exists() ? files.producerSnapshots() : List.<Long>of();
        long knownEnd = Math.max(checkpointedEnd, snapshots.isEmpty() ? 0 : snapshots.getLast());
        var segments = new ArrayList<SalvageableSegment>();
        var intact = new ArrayList<OffsetRange>();
        var epochs = LeaderEpochHistory.empty();
        for (int i = 0; i < bases.size(); i++) {
            long next = i + 1 < bases.size() ? bases.get(i + 1) : Long.MAX_VALUE;
            var segment =
                    SalvageableSegment.scan(files, bases.get(i), next, epochs, checkCancelled);
            segments.add(segment);
            epochs = segment.epochs();
            knownEnd = Math.max(knownEnd, segment.knownEndOffset());
            for (var chunk : segment.chunks()) {
                var range = chunk.range();
                boolean continues = !intact.isEmpty() && intact.getLast().to() == range.from();
                intact.add(
                        continues
                                ? new OffsetRange(intact.removeLast().from(), range.to())
                                : range);
            }
        }
        var summary =
                new IntactOffsetsSummary(
                        String.valueOf(files.directory().getFileName()),
                        files.readLogStart().orElse(0),
                        knownEnd,
                        merge(files.readEpochs().orElse(LeaderEpochHistory.empty()), epochs),
                        intact);
        return new SalvageableLog(files, List.copyOf(segments), summary);
    }

    /// The stored history may lack the newest epochs, and the scanned one those of lost batches.
    private static LeaderEpochHistory merge(LeaderEpochHistory stored, LeaderEpochHistory scanned) {
        var merged = stored;
        for (var entry : scanned.entries()) {
            if (entry.leaderEpoch() > merged.latestEpoch().orElse(-1)) {
                long start = entry.startOffset();
                merged = merged.truncateFromEnd(start).assign(entry.leaderEpoch(), start);
            }
        }
        return merged;
    }

    /// Returns the result of the scan.
    public IntactOffsetsSummary summary() {
        return summary;
    }

    PartitionFiles files() {
        return files;
    }

    List<SalvageableSegment> segments() {
        return segments;
    }

    /// Reads up to about 1 MiB of the first intact batches that lie entirely within a range. Blocks
    /// on disk I/O.
    ///
    /// @return an empty buffer if there is no such batch
    /// @throws LogException if the files have changed since the scan
    public ByteBuffer read(OffsetRange range) {
        for (var segment : segments) {
            if (segment.knownEndOffset() <= range.from()) {
                continue;
            }
            for (var chunk : segment.chunks()) {
                if (chunk.range().to() > range.from() && chunk.range().from() < range.to()) {
                    var batches = read(files.log(segment.baseOffset()), chunk, range);
                    if (batches.hasRemaining()) {
                        return batches;
                    }
                }
            }
        }
        return ByteBuffer.allocate(0);
    }

    private ByteBuffer read(Path path, SalvageableSegment.Chunk chunk, OffsetRange range) {
        var batches = ByteBuffer.allocate((int) (chunk.toPosition() - chunk.fromPosition()));
        try (var file = files.context().disk().open(path)) {
            file.read(chunk.fromPosition(), batches);
        }
        batches.clear();
        int from = 0;
        int to = 0;
        for (int at = 0; at < batches.limit(); ) {
            if (!(BatchValidator.checkStored(batches, at, batches.limit() - at)
                    instanceof BatchValidationResult.Valid(var batch))) {
                throw new LogException.CorruptLogException(
                        path,
                        chunk.fromPosition() + at,
                        "the valid batch that the salvage scan found",
                        "an invalid batch");
            }
            at += batch.sizeBytes();
            from = batch.baseOffset() < range.from() ? at : from;
            to = batch.nextOffset() <= range.to() ? at : to;
        }
        return batches.slice(from, Math.max(0, to - from));
    }
}
