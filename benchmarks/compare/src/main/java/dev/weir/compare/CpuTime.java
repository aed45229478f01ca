// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.ProcessStat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Reads the CPU time (user plus system) of processes from `/proc`.
public final class CpuTime {

    private CpuTime() {}

    /// Returns the CPU seconds that this process has used, including JVM startup.
    public static double ownSeconds() {
        return stat("self").ownSeconds();
    }

    /// Returns the total CPU seconds that the given processes have used since they started.
    ///
    /// @throws ComparisonException if one of them has exited
    public static double seconds(List<Long> pids) {
        return pids.stream().mapToDouble(pid -> stat(String.valueOf(pid)).ownSeconds()).sum();
    }

    /// Returns the total CPU seconds of all exited children of this process.
    public static double exitedChildrenSeconds() {
        return stat("self").childSeconds();
    }

    private static ProcessStat stat(String pid) {
        try {
            return ProcessStat.parse(Files.readString(Path.of("/proc", pid, "stat")));
        } catch (IOException e) {
            throw new ComparisonException(
                    "process %s has exited: see its log, which --dir DIR --keep preserves"
                            .formatted(pid),
                    e);
        }
    }
}
