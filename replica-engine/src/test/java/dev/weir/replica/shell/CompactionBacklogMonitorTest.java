// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.compaction.CompactionBacklog;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CompactionBacklogMonitorTest {

    private final CompactionBacklogMonitor monitor = new CompactionBacklogMonitor();

    /// Each record has one byte, and the rates are per minute.
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "keeps up, 50, 10, 10, false",
        "catches up, 100000, 10, 20, false",
        "large and steady, 100000, 10, 10, false",
        "slightly too slow, 50, 11, 10, true",
        "stopped, 50, 10, 0, true",
        "stopped and idle, 50, 0, 0, true"
    })
    void reportsOnlyABacklogThatGrowsOrStalls(
            String name, long initial, long writeRate, long compactionRate, boolean isBehind) {
        for (long minute = 0; minute < 600; minute++) {
            long start = minute * compactionRate;
            long end = initial + minute * writeRate;
            monitor.observe(new CompactionBacklog(end - start, start, end), minute * 60_000);

            if (minute < 15 || !isBehind) {
                assertThat(monitor.isBehind()).as(name).isFalse();
            } else if (minute > 300) {
                assertThat(monitor.isBehind()).as(name).isTrue();
            }
        }
    }

    @Test
    void reportEndsWhenALargerBacklogIsClearedInTime() {
        long laterMs = CompactionBacklogMonitor.GRACE_MS;
        monitor.observe(new CompactionBacklog(10, 0, 10), 0);
        monitor.observe(new CompactionBacklog(30, 10, 40), laterMs);
        assertThat(monitor.isBehind()).isTrue();

        monitor.observe(new CompactionBacklog(30, 40, 70), laterMs + 60_000);

        assertThat(monitor.isBehind()).isFalse();
    }

    @Test
    void reportEndsWithTheBacklog() {
        long laterMs = CompactionBacklogMonitor.GRACE_MS;
        monitor.observe(new CompactionBacklog(10, 0, 10), 0);
        monitor.observe(new CompactionBacklog(15, 0, 15), laterMs);
        assertThat(monitor.isBehind()).isTrue();

        monitor.observe(CompactionBacklog.NONE, laterMs);

        assertThat(monitor.isBehind()).isFalse();
    }
}
