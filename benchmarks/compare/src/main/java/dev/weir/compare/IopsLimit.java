// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Limits each node's disk write rate, to imitate a basic cloud volume. Uses Linux cgroups v1.
/// Requires root.
///
/// Flush requests count as writes. The limit adds no latency, and does not apply to the data that
/// the kernel writes back from the page cache in the background. Kafka writes nearly all of its
/// data that way.
final class IopsLimit implements AutoCloseable {
    private static final long BYTES_PER_SECOND = 125_000_000;
    private static final String CONTROLLER = ":blkio:";

    private final List<Path> groups = new ArrayList<>();

    /// Puts each process into a control group of its own.
    void apply(List<Long> pids, BlockDevice device, int iops) {
        try {
            for (long pid : pids) {
                var group = Files.createDirectory(ownGroup().resolve("weir-compare-" + pid));
                groups.add(group);
                Files.writeString(
                        group.resolve("blkio.throttle.write_iops_device"),
                        device.number() + " " + iops);
                Files.writeString(
                        group.resolve("blkio.throttle.write_bps_device"),
                        device.number() + " " + BYTES_PER_SECOND);
                Files.writeString(group.resolve("cgroup.procs"), String.valueOf(pid));
            }
        } catch (IOException e) {
            throw new ComparisonException("--iops needs root, and --dir on a whole disk: " + e, e);
        }
    }

    private static Path ownGroup() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
                .filter(line -> line.contains(CONTROLLER))
                .map(line -> Path.of("/sys/fs/cgroup/blkio", line.split(CONTROLLER)[1]))
                .findFirst()
                .orElseThrow(
                        () ->
                                new ComparisonException(
                                        "--iops needs the blkio controller of cgroup version 1"));
    }

    @Override
    public void close() {
        lift();
    }

    /// Removes the limit from all processes.
    void lift() {
        try {
            for (var group : groups) {
                for (var pid : Files.readAllLines(group.resolve("cgroup.procs"))) {
                    Files.writeString(group.resolveSibling("cgroup.procs"), pid);
                }
                Files.delete(group);
            }
            groups.clear();
        } catch (IOException e) {
            throw new ComparisonException("cannot remove the control groups " + groups, e);
        }
    }
}
