// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The recent lag history of one consumer group: up to 120 samples, taken about every 30 seconds
/// while cluster status is being collected. Immutable.
///
/// @param samples oldest first
public record LagTrend(List<Sample> samples) {

    /// The empty history.
    public static final LagTrend NONE = new LagTrend(List.of());

    private static final long MIN_SAMPLE_INTERVAL_MS = 25_000;
    private static final int MAX_SAMPLES = 120;

    /// The samples that [#isFallingBehind] needs.
    private static final int MIN_SAMPLES = 3;

    private static final int SAMPLE_BYTES = 60;

    /// The estimated heap of the shortest history, with its group's name and map entry.
    private static final int MIN_HISTORY_BYTES = 400;

    /// A growing time lag below this threshold is treated as transient.
    private static final long MIN_LAG_MS = 10_000;

    /// The values of a [GroupLag] at `atMs`, in epoch milliseconds.
    ///
    /// @param partitionsHash identifies the partitions that the values include. Two samples can be
    ///   compared only if it is equal, or a partition that returns would look like a burst
    /// @param isComplete whether those are all partitions of the group
    public record Sample(
            long atMs,
            long lag,
            long lagMs,
            long committedOffsetSum,
            long endOffsetSum,
            int partitionsHash,
            boolean isComplete) {

        public Measurement measuredLag() {
            return new Measurement(lag, isComplete);
        }

        /// Returns how fast the committed offsets have advanced since an earlier sample.
        public Measurement consumedPerSecond(Sample earlier) {
            return perSecond(committedOffsetSum - earlier.committedOffsetSum, earlier);
        }

        /// Returns how fast the high watermarks have advanced since an earlier sample.
        public Measurement producedPerSecond(Sample earlier) {
            return perSecond(endOffsetSum - earlier.endOffsetSum, earlier);
        }

        /// A decrease, such as after an offset reset, says nothing about the rate.
        private Measurement perSecond(long increase, Sample earlier) {
            return atMs <= earlier.atMs || partitionsHash != earlier.partitionsHash || increase < 0
                    ? Measurement.UNKNOWN
                    : new Measurement(increase * 1_000 / (atMs - earlier.atMs), isComplete);
        }
    }

    /// Returns the histories of all groups after a collection, by name. A group that was not
    /// reported but may still exist keeps its history, with a gap, until nothing else is left of
    /// it.
    ///
    /// @param mayExist tests the name of a group that `status` lacks
    /// @param maxBytes the heap for all histories
    public static Map<String, LagTrend> update(
            Map<String, LagTrend> previous,
            ClusterStatus status,
            Predicate<String> mayExist,
            long maxBytes) {
        var unreported =
                previous.entrySet().stream()
                        .filter(each -> !status.groups().containsKey(each.getKey()))
                        .filter(
                                each ->
                                        each.getValue().hasKnownLag()
                                                && mayExist.test(each.getKey()))
                        .limit(maxBytes / MIN_HISTORY_BYTES)
                        .toList();
        long bytesPerGroup = maxBytes / Math.max(1, status.groups().size() + unreported.size());
        var next = new HashMap<String, LagTrend>();
        var gap = new Sample(status.atMs(), 0, 0, 0, 0, 0, false);
        unreported.forEach(
                each -> next.put(each.getKey(), each.getValue().with(gap, bytesPerGroup)));
        for (var each : status.groups().entrySet()) {
            var history = previous.getOrDefault(each.getKey(), NONE);
            next.put(each.getKey(), history.with(each.getValue(), status.atMs(), bytesPerGroup));
        }
        // Map.copyOf probes linearly, which takes quadratic time for similar names.
        return Collections.unmodifiableMap(next);
    }

    private boolean hasKnownLag() {
        return samples.stream().anyMatch(each -> !each.measuredLag().equals(Measurement.UNKNOWN));
    }

    /// Returns this history with a new sample, or unchanged if the last sample is less than 25
    /// seconds old.
    ///
    /// @param maxBytes the heap that the history may use; it keeps three samples in any case
    public LagTrend with(GroupLag group, long nowMs, long maxBytes) {
        var included =
                group.partitions().stream()
                        .filter(each -> each.lag().isPresent())
                        .map(GroupLag.PartitionLag::id)
                        .toList();
        return with(
                new Sample(
                        nowMs,
                        group.lag(),
                        group.lagMs(),
                        group.committedOffsetSum(),
                        group.endOffsetSum(),
                        included.hashCode(),
                        group.measuredLag().isExact()),
                maxBytes);
    }

    /// Like [#with(GroupLag, long, long)], for a sample that the caller has taken.
    public LagTrend with(Sample sample, long maxBytes) {
        if (!samples.isEmpty() && sample.atMs - samples.getLast().atMs < MIN_SAMPLE_INTERVAL_MS) {
            return this;
        }
        int maxSamples = Math.clamp(maxBytes / SAMPLE_BYTES, MIN_SAMPLES, MAX_SAMPLES);
        return new LagTrend(
                Stream.concat(
                                samples.stream().skip(Math.max(0, samples.size() + 1 - maxSamples)),
                                Stream.of(sample))
                        .toList());
    }

    /// Returns whether the time lag is at least 10 seconds, and both it and the record lag are
    /// higher than two samples ago (about a minute).
    public boolean isFallingBehind() {
        if (!isKnown()) {
            return false;
        }
        var last = samples.getLast();
        var before = samples.get(samples.size() - MIN_SAMPLES);
        return last.lagMs >= MIN_LAG_MS && last.lagMs > before.lagMs && last.lag > before.lag;
    }

    /// Like [#isFallingBehind], but also true while the samples cannot show whether the lag grows.
    /// A restart loses the history, and must not hide a group that is falling behind.
    public boolean mayBeFallingBehind() {
        return !isKnown() || isFallingBehind();
    }

    private boolean isKnown() {
        return samples.size() >= MIN_SAMPLES
                && samples.getLast().partitionsHash
                        == samples.get(samples.size() - MIN_SAMPLES).partitionsHash;
    }
}
