// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.core.GroupSummary;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests how [LagTrend] samples a group's lag and detects that it is growing.
class LagTrendTest {

    private static final long HALF_A_MINUTE_MS = 30_000;

    private LagTrend trend = LagTrend.NONE;
    private long nowMs;

    private void sample(long lag, long lagMs) {
        nowMs += HALF_A_MINUTE_MS;
        var group = new GroupSummary("g", GroupSummary.State.STABLE, 1, false);
        trend =
                trend.with(
                        new GroupLag(
                                group,
                                lag,
                                lagMs,
                                OptionalLong.empty(),
                                0,
                                0,
                                List.of(),
                                Optional.empty()),
                        nowMs,
                        Long.MAX_VALUE);
    }

    @Test
    void isFallingBehindAfterLagGrowsForOneMinute() {
        sample(10, 10_000);
        sample(20, 20_000);
        assertThat(trend.isFallingBehind()).isFalse();

        sample(30, 30_000);
        assertThat(trend.isFallingBehind()).isTrue();

        sample(5, 500);
        assertThat(trend.isFallingBehind()).isFalse();
    }

    @Test
    void ignoresGrowthOfSmallLag() {
        sample(10, 100);
        sample(20, 200);
        sample(30, 900);

        assertThat(trend.isFallingBehind()).isFalse();
    }

    @Test
    void keepsOneHourOfSamples() {
        for (int i = 0; i < 500; i++) {
            sample(i, i);
        }

        assertThat(trend.samples()).hasSize(120);
        assertThat(trend.samples().getLast().lag()).isEqualTo(499);
    }

    @Test
    void skipsSampleTakenTooSoon() {
        sample(1, 1);
        nowMs -= HALF_A_MINUTE_MS - 1_000;
        sample(2, 2);

        assertThat(trend.samples()).hasSize(1);
    }

    @Test
    void historyIsShortenedToFitItsMemory() {
        var lag =
                new GroupLag(
                        new GroupSummary("g", GroupSummary.State.STABLE, 1, false),
                        0,
                        0,
                        OptionalLong.empty(),
                        0,
                        0,
                        List.of(),
                        Optional.empty());
        var history = LagTrend.NONE;
        for (long minute = 0; minute < 20; minute++) {
            history = history.with(lag, minute * 60_000, 630);
        }

        assertThat(history.samples()).hasSize(10);
        assertThat(history.with(lag, 3_600_000, 0).samples()).hasSize(3);
    }

    private Map<String, LagTrend> collectNothing(Map<String, LagTrend> trends, boolean mayExist) {
        nowMs += HALF_A_MINUTE_MS;
        return LagTrend.update(
                trends,
                ClusterStatus.of(List.of(), Map.of(), nowMs),
                _ -> mayExist,
                Long.MAX_VALUE);
    }

    @Test
    void unreportedGroupKeepsItsHistoryForAnHourUnlessItWasDeleted() {
        sample(7, 7);
        var trends = collectNothing(Map.of("g", trend), true);

        assertThat(trends.getOrDefault("g", LagTrend.NONE).samples())
                .extracting(LagTrend.Sample::measuredLag)
                .containsExactly(Measurement.exact(7), Measurement.UNKNOWN);
        assertThat(collectNothing(trends, false)).isEmpty();
        for (int i = 0; i < 120; i++) {
            trends = collectNothing(trends, true);
        }
        assertThat(trends).isEmpty();
    }
}
