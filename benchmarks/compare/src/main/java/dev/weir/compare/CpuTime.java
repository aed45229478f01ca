// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.ProcessStat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// User and system time of processes, from `/proc`.
public final class CpuTime {

    private CpuTime() {}

    /// CPU seconds of this process since its start, that of the JVM included.
    public static double ownSeconds() {
        return stat("self").ownSeconds();
    }

    /// CPU seconds of the processes together since their starts.
    ///
    /// @throws ComparisonException when one of them does not run any more
    public static double seconds(List<Long> pids) {
        return pids.stream().mapToDouble(pid -> stat(String.valueOf(pid)).ownSeconds()).sum();
    }

    /// CPU seconds, over their whole lives, of all children of this process that have ended.
    public static double exitedChildrenSeconds() {
        return stat("self").childSeconds();
    }

    private static ProcessStat stat(String pid) {
        try {
            return ProcessStat.parse(Files.readString(Path.of("/proc", pid, "stat")));
        } catch (IOException e) {
            throw new ComparisonException(
                    "process %s ended: see its log, --dir DIR --keep keeps it".formatted(pid), e);
        }
    }
}
