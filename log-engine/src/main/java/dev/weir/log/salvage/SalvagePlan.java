// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

import dev.weir.log.epoch.LeaderEpochHistory;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Describes how to rebuild a partition's log after data loss: which replica does it, and from
/// which replica it reads each intact offset range. The plan is computed from its inputs alone, so
/// a preview and an execution agree.
///
/// @param nodeId the replica that rebuilds its log and then becomes the leader
/// @param startOffset the log start offset
/// @param endOffset the offset that the next record gets
/// @param epochs the leader epochs that the rebuilt log follows
/// @param sourceRanges the source of each intact range; ascending and disjoint
public record SalvagePlan(
        int nodeId,
        long startOffset,
        long endOffset,
        LeaderEpochHistory epochs,
        List<SourceRange> sourceRanges) {

    /// The number of offsets that are skipped when the newest records are lost. The checkpoints
    /// trail the log by about a second, so offsets above the known end may have been acknowledged.
    public static final long END_MARGIN = 100_000_000;

    /// The scan result of one log directory of a replica, as input to the plan.
    ///
    /// @param isComplete whether the replica is in the ISR or ELR, so that it had every committed
    ///   record
    /// @param mayRebuild whether the replica has lost data, so that its log is replaced in any case
    public record Source(
            int nodeId, boolean isComplete, boolean mayRebuild, IntactOffsetsSummary log) {}

    /// Offsets that are taken from one directory of one node.
    public record SourceRange(OffsetRange range, int nodeId, String directory) {}

    /// Copies the list.
    public SalvagePlan {
        sourceRanges = List.copyOf(sourceRanges);
    }

    /// Computes the plan.
    ///
    /// @return empty if no replica has lost data
    public static Optional<SalvagePlan> of(List<Source> sources) {
        var epochs =
                sources.stream()
                        .filter(source -> !source.log().epochs().entries().isEmpty())
                        .max(
                                Comparator.comparing(Source::isComplete)
                                        .thenComparingInt(
                                                it -> it.log().epochs().latestEpoch().orElse(-1))
                                        .thenComparingLong(it -> it.log().knownEndOffset()))
                        .map(source -> source.log().epochs())
                        .orElse(LeaderEpochHistory.empty());
        var largestFirst =
                sources.stream()
                        .sorted(Comparator.comparingLong(source -> -size(source.log().intact())))
                        .toList();
        return largestFirst.stream()
                .filter(Source::mayRebuild)
                .findFirst()
                .map(target -> of(target.nodeId(), largestFirst, epochs));
    }

    private static SalvagePlan of(int nodeId, List<Source> sources, LeaderEpochHistory epochs) {
        long start = sources.stream().mapToLong(it -> it.log().startOffset()).max().orElse(0);
        long knownEnd = start;
        var sourceRanges = new TreeMap<Long, SourceRange>();
        // Local segments come first because they can stay where they are.
        var localFirst = Comparator.comparing((Source source) -> source.nodeId() != nodeId);
        for (var source : sources.stream().sorted(localFirst).toList()) {
            long limit = divergenceOffset(source.log().epochs(), epochs);
            knownEnd = Math.max(knownEnd, Math.min(limit, source.log().knownEndOffset()));
            for (var range : source.log().intact()) {
                for (var gap :
                        gaps(
                                sourceRanges.values(),
                                Math.max(start, range.from()),
                                Math.min(limit, range.to()))) {
                    sourceRanges.put(
                            gap.from(),
                            new SourceRange(gap, source.nodeId(), source.log().directory()));
                }
            }
        }
        long intactEnd =
                sourceRanges.isEmpty() ? start : sourceRanges.lastEntry().getValue().range().to();
        boolean isEndCertain =
                intactEnd >= knownEnd && sources.stream().anyMatch(Source::isComplete);
        long end = isEndCertain ? intactEnd : Math.max(intactEnd, knownEnd) + END_MARGIN;
        return new SalvagePlan(nodeId, start, end, epochs, List.copyOf(sourceRanges.values()));
    }

    /// Returns the offset at which a log may diverge from the reference history (KIP-101).
    private static long divergenceOffset(LeaderEpochHistory log, LeaderEpochHistory reference) {
        if (log.entries().isEmpty()) {
            return Long.MAX_VALUE;
        }
        long end = Long.MAX_VALUE;
        for (var entry : log.entries().reversed()) {
            var common = reference.endOffsetFor(entry.leaderEpoch(), Long.MAX_VALUE);
            if (common.isPresent() && common.get().leaderEpoch() == entry.leaderEpoch()) {
                return Math.min(end, common.get().endOffset());
            }
            end = entry.startOffset();
        }
        return end;
    }

    /// Returns the offsets between `from` and `to` that none of the ascending source ranges covers.
    private static List<OffsetRange> gaps(
            Collection<SourceRange> sourceRanges, long from, long to) {
        var gaps = new ArrayList<OffsetRange>();
        long at = from;
        for (var sourceRange : sourceRanges) {
            long gapEnd = Math.min(to, sourceRange.range().from());
            if (at < gapEnd) {
                gaps.add(new OffsetRange(at, gapEnd));
            }
            at = Math.max(at, sourceRange.range().to());
        }
        if (at < to) {
            gaps.add(new OffsetRange(at, to));
        }
        return gaps;
    }

    private static long size(List<OffsetRange> ranges) {
        return ranges.stream().mapToLong(range -> range.to() - range.from()).sum();
    }

    /// Returns the number of offsets that are skipped as a precaution at the end of the log: 0 or
    /// [#END_MARGIN].
    public long skippedOffsets() {
        long intactEnd = sourceRanges.isEmpty() ? startOffset : sourceRanges.getLast().range().to();
        return endOffset > intactEnd ? END_MARGIN : 0;
    }

    /// Returns the offsets that are known to have been written but that no replica still has.
    public List<OffsetRange> lostRanges() {
        return gaps(sourceRanges, startOffset, endOffset - skippedOffsets());
    }
}
