// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status.core;

import java.util.List;
import java.util.stream.Stream;

/// How a group got on while somebody looked: a sample about every half minute, for an hour at most.
/// Immutable.
///
/// @param samples the oldest first
public record LagTrend(List<Sample> samples) {

    /// No samples.
    public static final LagTrend NONE = new LagTrend(List.of());

    private static final long MIN_SAMPLE_INTERVAL_MS = 25_000;
    private static final int MAX_SAMPLES = 120;

    /// Below it a lag that grows is a moment's.
    private static final long MIN_LAG_MS = 10_000;

    /// At one moment, as in [GroupLag].
    public record Sample(
            long atMs, long lag, long lagMs, long committedOffsetSum, long endOffsetSum) {}

    /// With one more, unless the last one was only just taken.
    public LagTrend with(GroupLag group, long nowMs) {
        if (!samples.isEmpty() && nowMs - samples.getLast().atMs < MIN_SAMPLE_INTERVAL_MS) {
            return this;
        }
        var sample =
                new Sample(
                        nowMs,
                        group.lag(),
                        group.lagMs(),
                        group.committedOffsetSum(),
                        group.endOffsetSum());
        return new LagTrend(
                Stream.concat(
                                samples.stream()
                                        .skip(Math.max(0, samples.size() + 1 - MAX_SAMPLES)),
                                Stream.of(sample))
                        .toList());
    }

    /// Whether the group fell further back since a minute ago or more.
    public boolean isFallingBehind() {
        if (samples.size() < 3) {
            return false;
        }
        var last = samples.getLast();
        var before = samples.get(samples.size() - 3);
        return last.lagMs >= MIN_LAG_MS && last.lagMs > before.lagMs && last.lag > before.lag;
    }
}
