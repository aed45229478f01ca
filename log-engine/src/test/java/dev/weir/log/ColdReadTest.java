// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;

/// Tests reads of a memory-mapped log segment whose data is no longer in the page cache. Such a
/// read waits for the disk, so only a thread that is allowed to block may perform it.
class ColdReadTest {

    private final SimulatedDisk disk = new SimulatedDisk();
    private final PartitionLog log =
            LogFixture.log(LogFixture.formatted(disk, Path.of("/data")).open());

    /// A consumer reads records that have left the page cache, and blocks a network thread
    /// (KAFKA-7504).
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAThreadThatMayBlockReadsAnEvictedPage(boolean isSealed) {
        log.configure(new LogConfig(50_000, 1_000_000, 200));
        for (int i = 0; i < (isSealed ? 60 : 40); i++) {
            log.append(LogFixture.batch("x".repeat(1_000), 1), 0, 0);
        }
        LogFixture.flush(log);
        log.settle();
        assertThat(isServed(0, 30_000, false)).isTrue();

        disk.evict(log.segments().getFirst().file(), 20_000);

        assertThat(isServed(0, 10_000, false)).as("before the page").isTrue();
        assertThat(isServed(25, 30_000, false)).as("after the page").isTrue();
        assertThat(isServed(0, 30_000, false)).isFalse();
        assertThat(isServed(0, 30_000, true)).isTrue();
        assertThat(isServed(0, 30_000, false)).as("cached again").isTrue();
    }

    private boolean isServed(long offset, int maxBytes, boolean mayBlock) {
        if (log.read(offset, maxBytes, log.logEndOffset(), mayBlock)
                instanceof ReadResult.Batches(var slice)) {
            assertThat(slice.nextOffset()).isGreaterThan(offset);
            slice.release();
            return true;
        }
        return false;
    }
}
