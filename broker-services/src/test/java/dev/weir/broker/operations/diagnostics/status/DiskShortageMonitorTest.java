// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.diskspace.DiskSpace;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Tests when [DiskShortageMonitor] reports that a disk is running out of inodes, or that the
/// metadata disk is full.
class DiskShortageMonitorTest {

    private static final long GIB = 1L << 30;
    private static final Path DATA = Path.of("/data");

    @Test
    void reportsInodesAsNearlyFullAndThenAsFull() {
        assertThat(code(withInodes(1_000), withInodes(1_000))).isEmpty();
        assertThat(code(withInodes(999), withInodes(1_000))).contains(HealthCode.DISK_NEARLY_FULL);
        assertThat(code(withInodes(999), withInodes(63))).contains(HealthCode.DISK_FULL);
    }

    @Test
    void ignoresFileSystemWithoutInodeLimit() {
        var unlimited = new DiskSpace(GIB, GIB, 0, 0);

        assertThat(code(unlimited, unlimited)).isEmpty();
    }

    @Test
    void reportsFullMetadataDiskUnlessADataDiskIsFullToo() {
        var full = new DiskSpace(GIB, 0, 0, 0);

        assertThat(code(withInodes(1_000), full)).contains(HealthCode.DISK_FULL);
        assertThat(code(full, full)).isEmpty();
    }

    private static DiskSpace withInodes(long free) {
        return new DiskSpace(GIB, GIB, 10_000, free);
    }

    private static Optional<HealthCode> code(DiskSpace data, DiskSpace metadata) {
        return new DiskShortageMonitor(
                        List.of(DATA),
                        Path.of("/metadata"),
                        path -> path.equals(DATA) ? data : metadata)
                .measure()
                .map(NodeProblem::code);
    }
}
