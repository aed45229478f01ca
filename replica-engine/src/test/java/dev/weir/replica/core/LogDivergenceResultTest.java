// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.epoch.LeaderEpochHistory.Entry;
import dev.weir.log.producer.ProducerStates;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests how a leader uses leader epochs to decide whether a follower's log matches its own, has
/// diverged, or must be reset.
class LogDivergenceResultTest {

    /// Compares with a leader's log in which epoch 2 wrote offsets [`logStart`, 10) and epoch 5
    /// wrote [10, 20).
    private static LogDivergenceResult compare(long logStart, long fetchOffset, int lastEpoch) {
        return compare(
                logStart,
                20,
                List.of(new Entry(2, logStart), new Entry(5, Math.max(logStart + 1, 10))),
                fetchOffset,
                lastEpoch);
    }

    private static LogDivergenceResult compare(
            long logStart, long logEnd, List<Entry> epochs, long fetchOffset, int lastEpoch) {
        var log =
                new FakeLogQuery(
                        new RecoveredLogState(logStart, logEnd, logEnd, -1, logStart),
                        new ProducerStates(1, 0));
        log.epochs = new LeaderEpochHistory(epochs);
        return LogDivergenceResult.of(log, logEnd, fetchOffset, lastEpoch);
    }

    @Test
    void matchesWhenFollowerLogIsPrefix() {
        assertThat(compare(0, 20, 5)).isEqualTo(new LogDivergenceResult.Matching());
        assertThat(compare(0, 15, 5)).isEqualTo(new LogDivergenceResult.Matching());
        assertThat(compare(0, 10, 2)).isEqualTo(new LogDivergenceResult.Matching());
        assertThat(compare(0, 0, -1)).isEqualTo(new LogDivergenceResult.Matching());
    }

    @Test
    void divergesAtEndOfFollowerEpoch() {
        assertThat(compare(0, 12, 2)).isEqualTo(new LogDivergenceResult.Diverged(2, 10));
        assertThat(compare(0, 25, 5)).isEqualTo(new LogDivergenceResult.Diverged(5, 20));
    }

    @Test
    void divergesAtEndOfLargestLowerEpoch() {
        assertThat(compare(0, 8, 3)).isEqualTo(new LogDivergenceResult.Diverged(2, 10));
        assertThat(compare(0, 15, 7)).isEqualTo(new LogDivergenceResult.Diverged(5, 20));
    }

    @Test
    void divergesAtStartForEpochBelowOldest() {
        assertThat(compare(0, 5, 1)).isEqualTo(new LogDivergenceResult.Diverged(-1, 0));
        assertThat(compare(0, 0, List.of(), 5, 1))
                .isEqualTo(new LogDivergenceResult.Diverged(-1, 0));
    }

    @Test
    void requiresResetBelowLogStart() {
        assertThat(compare(6, 5, 2)).isEqualTo(new LogDivergenceResult.ResetRequired());
        assertThat(compare(6, 8, 1)).isEqualTo(new LogDivergenceResult.ResetRequired());
        assertThat(compare(6, 0, -1)).isEqualTo(new LogDivergenceResult.ResetRequired());
    }

    @Test
    void emptyLogMatchesUpToLeaderLogEnd() {
        assertThat(compare(0, 12, -1)).isEqualTo(new LogDivergenceResult.Matching());
        assertThat(compare(0, 21, -1)).isEqualTo(new LogDivergenceResult.ResetRequired());
    }
}
