// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.DiskReserve;
import dev.weir.diskspace.DiskSpace;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

class DiskFillEstimatorTest {

    @Test
    void extrapolatesTheDiskThatFillsFirst() {
        var freeBytes = new AtomicLong(6_200);
        var estimator =
                new DiskFillEstimator(
                        () -> List.of(diskWith(50), diskWith(freeBytes.addAndGet(-100))),
                        Runnable::run);
        assertThat(estimator.update(0)).contains("not known");
        assertThat(estimator.update(1_000)).contains("not known");
        assertThat(estimator.update(2_000)).endsWith("full within 60 s");
    }

    @Test
    void findingOfStuckUploadsStatesTheTimeUntilTheDiskIsFull() {
        var freeBytes = new AtomicLong(9_200);
        var estimator =
                new DiskFillEstimator(
                        () -> List.of(diskWith(freeBytes.addAndGet(-100))), Runnable::run);
        estimator.update(0);
        estimator.update(1_000);
        var report =
                new PartitionReport(
                        "orders-0",
                        Optional.of("the store is down"),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        false);

        var problems =
                RemoteLogProblems.of(
                        List.of(report), 200, estimator.update(2_000), Optional.empty());

        assertThat(problems).hasSize(1);
        assertThat(problems.getFirst().message())
                .startsWith("uploads are stuck for orders-0")
                .endsWith("at the current rate, the disk is full within 90 s");
    }

    @Test
    void diskWithOnlyItsReserveLeftIsFull() {
        var freeBytes = new AtomicLong(0);
        var estimator =
                new DiskFillEstimator(
                        () -> List.of(diskWith(freeBytes.decrementAndGet())), Runnable::run);
        estimator.update(0);
        estimator.update(1_000);
        assertThat(estimator.update(2_000)).isEqualTo("the disk is full");
    }

    private static DiskSpace diskWith(long usableBytes) {
        return new DiskSpace(1L << 30, DiskReserve.UNUSABLE_BYTES + usableBytes, 0, 0);
    }
}
