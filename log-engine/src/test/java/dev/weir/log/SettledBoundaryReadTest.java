// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/// Tests that a read of the active segment does not stop early at the boundary between older,
/// flushed (*settled*) data and recent appends. The two parts are read differently: settled data
/// may have left the page cache, so its checksums are verified.
class SettledBoundaryReadTest {

    @Test
    void smallReadContinuesUpToItsLimits() {
        var log =
                LogFixture.log(LogFixture.formatted(new SimulatedDisk(), Path.of("/data")).open());
        var all = ByteBuffer.allocate(2_000);
        for (int i = 0; i < 10; i++) {
            var batch = LogFixture.batch("v" + i, 1);
            log.append(batch, 0, 0);
            all.put(batch);
            if (i == 0) {
                LogFixture.flush(log);
                log.settle();
            }
        }
        int size = all.position() / 10;

        assertThat(read(log, 1 << 20, 10)).isEqualTo(all.slice(0, 10 * size));
        assertThat(read(log, 1 << 20, 4)).isEqualTo(all.slice(0, 4 * size));
        assertThat(read(log, 3 * size, 10)).isEqualTo(all.slice(0, 3 * size));
        assertThat(read(log, 2 * size - 1, 10)).isEqualTo(all.slice(0, size));
    }

    private static ByteBuffer read(PartitionLog log, int maxBytes, long endOffset) {
        var slice = ((ReadResult.Batches) log.read(0, maxBytes, endOffset, true)).slice();
        var copy = LogFixture.copy(slice.buffer());
        slice.release();
        return copy;
    }
}
