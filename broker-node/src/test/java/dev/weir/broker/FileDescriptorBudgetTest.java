// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how [FileDescriptorBudget] divides the process's file descriptors between log files and
/// connections.
class FileDescriptorBudgetTest {

    @ParameterizedTest
    @ValueSource(longs = {128, 1_024, 4_096, 20_000, 1L << 40})
    void sharesFitWithinLimitAndLeaveReserve(long limit) {
        var shares = FileDescriptorBudget.of(limit);

        assertThat((long) shares.logFiles() + shares.nodeConnections() + shares.clientConnections())
                .isLessThanOrEqualTo(limit - Math.min(512, limit / 8));
        assertThat(shares.logFiles()).isGreaterThanOrEqualTo(50);
        assertThat(shares.clientConnections()).isGreaterThanOrEqualTo(40);
    }
}
