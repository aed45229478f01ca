// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how [FileDescriptorBudget] divides the process's file descriptors between log files and
/// connections.
class FileDescriptorBudgetTest {

    @ParameterizedTest
    @ValueSource(longs = {128, 1_024, 4_096, 20_000, 1L << 40})
    void sharesFitWithinLimitAndLeaveReserve(long limit) {
        var shares = FileDescriptorBudget.of(limit, 8L << 30, 12_500);

        assertThat((long) shares.logFiles() + shares.nodeConnections() + shares.clientConnections())
                .isLessThanOrEqualTo(limit - Math.min(512, limit / 8));
        assertThat(shares.logFiles()).isGreaterThanOrEqualTo(50);
        assertThat(shares.clientConnections()).isGreaterThanOrEqualTo(40);
    }

    @ParameterizedTest
    @CsvSource({"256, 8192, 1024", "2048, 32768, 4096"})
    void sharesGrowWithTheHeap(long heapMib, int logFiles, int nodeConnections) {
        var shares = FileDescriptorBudget.of(1_000_000, heapMib << 20, 65_536);

        assertThat(shares.logFiles()).isEqualTo(logFiles);
        assertThat(shares.nodeConnections()).isEqualTo(nodeConnections);
    }

    @ParameterizedTest
    @ValueSource(longs = {20_000, 65_536, 100_000})
    void largerHeapTakesNoDescriptorsThatClientsCouldUse(long limit) {
        int before = FileDescriptorBudget.of(limit, 512L << 20, 65_536).clientConnections();

        assertThat(FileDescriptorBudget.of(limit, 2L << 30, 65_536).clientConnections())
                .isGreaterThanOrEqualTo(Math.min(before, 65_536));
    }
}
