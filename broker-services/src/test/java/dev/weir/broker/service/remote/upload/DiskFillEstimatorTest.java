// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.diskspace.DiskSpace;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

class DiskFillEstimatorTest {

    @Test
    void extrapolatesTheDiskThatFillsFirst() {
        var freeBytes = new AtomicLong(6_200);
        var estimator =
                new DiskFillEstimator(
                        () ->
                                List.of(
                                        new DiskSpace(10_000, 50, 0, 0),
                                        new DiskSpace(10_000, freeBytes.addAndGet(-100), 0, 0)),
                        Runnable::run);
        assertThat(estimator.update(0)).contains("not known");
        assertThat(estimator.update(1_000)).contains("not known");
        assertThat(estimator.update(2_000)).endsWith("full within 60 s");
    }
}
