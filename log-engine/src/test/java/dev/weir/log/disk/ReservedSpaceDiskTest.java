// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.error.LogException;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/// Tests that a [ReservedSpaceDisk] keeps segment files out of the reserved space and lets other
/// files use it.
class ReservedSpaceDiskTest {

    private static final Path HOME = Path.of("/log");
    private static final long CAPACITY = 100_000;
    private static final long RESERVED = 40_000;
    private static final int STEP = 1_000;

    private final SimulatedDisk simulated = new SimulatedDisk();
    private final ReservedSpaceDisk disk = new ReservedSpaceDisk(simulated, RESERVED, ".log");

    @BeforeEach
    void createDirectory() {
        simulated.limitTo(CAPACITY);
        disk.createDirectories(HOME);
    }

    @Test
    void logFilesCannotGrowIntoReservedSpace() {
        var file = disk.create(HOME.resolve("0.log"));
        file.allocate(0, 30_000);
        var end = 30_000;

        while (end + STEP <= CAPACITY - RESERVED) {
            file.write(end, ByteBuffer.allocate(STEP));
            end += STEP;
        }

        var full = end;
        assertThatThrownBy(() -> file.write(full, ByteBuffer.allocate(STEP)))
                .isInstanceOf(LogException.DiskFullException.class);
        assertThatThrownBy(() -> file.allocate(full, full + STEP))
                .isInstanceOf(LogException.DiskFullException.class);
        assertThat(file.sizeBytes()).isEqualTo(full);
        assertThat(disk.usableBytes(HOME)).isLessThan(STEP);
    }

    @Test
    void otherFilesMayUseReservedSpace() {
        var records = disk.create(HOME.resolve("0.log"));
        records.allocate(0, CAPACITY - RESERVED);

        var other = disk.create(HOME.resolve("0.sidecar"));
        other.allocate(0, RESERVED);

        assertThat(other.sizeBytes()).isEqualTo(RESERVED);
    }

    @Test
    void writesIntoAllocatedSpaceSucceedWhenFull() {
        var file = disk.create(HOME.resolve("0.log"));
        file.allocate(0, CAPACITY - RESERVED);

        file.write(10, ByteBuffer.wrap(new byte[] {7}));

        var read = ByteBuffer.allocate(1);
        file.read(10, read);
        assertThat(read.get(0)).isEqualTo((byte) 7);
    }

    @Test
    void freedSpaceIsUsableImmediately() {
        var first = disk.create(HOME.resolve("0.log"));
        first.allocate(0, CAPACITY - RESERVED);
        var second = disk.create(HOME.resolve("1.log"));
        assertThatThrownBy(() -> second.allocate(0, STEP))
                .isInstanceOf(LogException.DiskFullException.class)
                .hasMessageContaining("MiB must stay free");

        first.trimTo(CAPACITY - RESERVED - STEP);

        second.allocate(0, STEP);
        assertThat(second.sizeBytes()).isEqualTo(STEP);
    }

    @Test
    void regrowthAfterTrimIsCheckedAgain() {
        var file = disk.create(HOME.resolve("0.log"));
        file.allocate(0, CAPACITY - RESERVED);
        file.trimTo(0);
        disk.create(HOME.resolve("1.log")).allocate(0, CAPACITY - RESERVED);

        assertThatThrownBy(() -> file.write(0, ByteBuffer.allocate(STEP)))
                .isInstanceOf(LogException.DiskFullException.class);
    }

    @Test
    void eachPriorityHasSpaceThatLowerOnesCannotUseAndAQuarterStaysFree() {
        var file = disk.create(HOME.resolve("0.log"));
        Runnable fill =
                () -> {
                    while (true) {
                        file.write(file.sizeBytes(), ByteBuffer.allocate(500));
                    }
                };

        for (var priority : WritePriority.values()) {
            long before = file.sizeBytes();
            assertThatThrownBy(() -> priority.run(fill))
                    .isInstanceOf(LogException.DiskFullException.class);
            assertThat(file.sizeBytes()).as("%s", priority).isGreaterThan(before);
        }

        assertThat(simulated.usableBytes(HOME)).isEqualTo(RESERVED / 4);
    }
}
