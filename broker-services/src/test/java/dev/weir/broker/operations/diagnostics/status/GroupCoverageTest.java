// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Set;

/// Tests the comparison that decides whether a scrape needs a new measurement of the time lags.
class GroupCoverageTest {

    @Test
    void incompleteCoverageSufficesUntilAnotherPartitionIsReported() {
        var measured = new GroupCoverage(3, Set.of(0, 1));

        assertThat(measured.includes(new GroupCoverage(3, Set.of(0, 1)))).isTrue();
        assertThat(measured.includes(new GroupCoverage(3, Set.of(1)))).isTrue();
        assertThat(measured.includes(new GroupCoverage(3, Set.of(1, 2)))).isFalse();
    }
}
