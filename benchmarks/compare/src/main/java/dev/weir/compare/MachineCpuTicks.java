// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/// The CPU time of all cores since the machine has started, in clock ticks (proc_stat(5)).
///
/// @param idle the idle time, including the time in which a core was idle while a task waited for a
///   disk
record MachineCpuTicks(long idle, long total) {
    private static final int IDLE_COLUMN = 3;
    private static final int IO_WAIT_COLUMN = 4;

    /// The later columns, for guests, are included in the earlier ones.
    private static final int COLUMNS = 8;

    static MachineCpuTicks read() {
        try {
            var line = Files.readAllLines(Path.of("/proc/stat")).getFirst();
            var ticks =
                    Arrays.stream(line.split(" +", -1))
                            .skip(1)
                            .limit(COLUMNS)
                            .mapToLong(Long::parseLong)
                            .toArray();
            return new MachineCpuTicks(
                    ticks[IDLE_COLUMN] + ticks[IO_WAIT_COLUMN], Arrays.stream(ticks).sum());
        } catch (IOException e) {
            throw new ComparisonException("cannot read /proc/stat: run the benchmark on Linux", e);
        }
    }

    double idlePercentSince(MachineCpuTicks earlier) {
        return 100.0 * (idle - earlier.idle) / (total - earlier.total);
    }
}
