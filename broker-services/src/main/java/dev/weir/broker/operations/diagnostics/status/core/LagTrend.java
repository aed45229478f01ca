// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import java.util.List;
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

    private static final int SAMPLE_BYTES = 52;

    /// A growing time lag below this threshold is treated as transient.
    private static final long MIN_LAG_MS = 10_000;

    /// The values of a [GroupLag] at `atMs`, in epoch milliseconds.
    public record Sample(
            long atMs, long lag, long lagMs, long committedOffsetSum, long endOffsetSum) {}

    /// Returns this history with a new sample, or unchanged if the last sample is less than 25
    /// seconds old.
    ///
    /// @param maxBytes the heap that the history may use; it keeps three samples in any case
    public LagTrend with(GroupLag group, long nowMs, long maxBytes) {
        if (!samples.isEmpty() && nowMs - samples.getLast().atMs < MIN_SAMPLE_INTERVAL_MS) {
            return this;
        }
        int maxSamples = Math.clamp(maxBytes / SAMPLE_BYTES, MIN_SAMPLES, MAX_SAMPLES);
        var sample =
                new Sample(
                        nowMs,
                        group.lag(),
                        group.lagMs(),
                        group.committedOffsetSum(),
                        group.endOffsetSum());
        return new LagTrend(
                Stream.concat(
                                samples.stream().skip(Math.max(0, samples.size() + 1 - maxSamples)),
                                Stream.of(sample))
                        .toList());
    }

    /// Returns whether the time lag is at least 10 seconds, and both it and the record lag are
    /// higher than two samples ago (about a minute).
    public boolean isFallingBehind() {
        if (samples.size() < MIN_SAMPLES) {
            return false;
        }
        var last = samples.getLast();
        var before = samples.get(samples.size() - MIN_SAMPLES);
        return last.lagMs >= MIN_LAG_MS && last.lagMs > before.lagMs && last.lag > before.lag;
    }
}
