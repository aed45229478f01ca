// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks.append;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;

/// Measures the CPU time of an append benchmark trial's threads, grouped by role. JIT compilation
/// and garbage collection are excluded.
final class ThreadCpuTracker {

    /// The role of a thread. [#KERNEL] covers all kernel threads, including their work for other
    /// processes.
    enum Kind {
        WRITE,
        PREPARE,
        FLUSH,
        FOLLOW,
        KERNEL,
        OTHER
    }

    private record TrackedThread(Kind kind, Thread thread) {}

    private static final String KERNEL_PARENT = "2";
    private static final long TICK_NS = 10_000_000;
    private static final long SECTOR_BYTES = 512;

    private final List<TrackedThread> threads = new CopyOnWriteArrayList<>();

    ThreadCpuTracker() {
        threads.add(new TrackedThread(Kind.WRITE, Thread.currentThread()));
    }

    ThreadFactory threadFactory(Kind kind) {
        return task -> {
            var thread = Thread.ofPlatform().daemon().name(kind.name()).unstarted(task);
            threads.add(new TrackedThread(kind, thread));
            return thread;
        };
    }

    /// A snapshot of resource usage.
    ///
    /// @param ns the CPU time of each role
    /// @param writtenBytes the bytes written to all disks of the machine by any process
    record Usage(Map<Kind, Long> ns, long writtenBytes) {

        Usage since(Usage before) {
            var difference = new EnumMap<Kind, Long>(Kind.class);
            ns.forEach((kind, value) -> difference.put(kind, value - before.ns.get(kind)));
            return new Usage(difference, writtenBytes - before.writtenBytes);
        }

        /// Formats the CPU seconds per GB (process total, writer, preallocation, flush, follower,
        /// kernel), followed by the write amplification.
        String perByte(double bytes) {
            var processNs =
                    ns.get(Kind.WRITE)
                            + ns.get(Kind.PREPARE)
                            + ns.get(Kind.FLUSH)
                            + ns.get(Kind.FOLLOW);
            return "%.3f %.3f %.3f %.3f %.3f %.3f %.3f"
                    .formatted(
                            processNs / bytes,
                            ns.get(Kind.WRITE) / bytes,
                            ns.get(Kind.PREPARE) / bytes,
                            ns.get(Kind.FLUSH) / bytes,
                            ns.get(Kind.FOLLOW) / bytes,
                            ns.get(Kind.KERNEL) / bytes,
                            writtenBytes / bytes);
        }
    }

    /// Returns the usage so far.
    Usage usage() {
        var beans = ManagementFactory.getThreadMXBean();
        var sums = new EnumMap<Kind, Long>(Kind.class);
        for (var kind : Kind.values()) {
            sums.put(kind, kind == Kind.KERNEL ? kernelNs() : 0L);
        }
        for (var tracked : threads) {
            var ns = beans.getThreadCpuTime(tracked.thread().threadId());
            sums.merge(tracked.kind(), Math.max(0, ns), Long::sum);
        }
        return new Usage(sums, writtenBytes());
    }

    private static long writtenBytes() {
        try {
            var sum = 0L;
            for (var line : Files.readAllLines(Path.of("/proc/diskstats"))) {
                var fields = line.strip().split(" +", -1);
                if (Files.exists(Path.of("/sys/block").resolve(fields[2]))) {
                    sum += Long.parseLong(fields[9]) * SECTOR_BYTES;
                }
            }
            return sum;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long kernelNs() {
        var sum = 0L;
        try (var processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (var process : processes) {
                sum += kernelTicks(process) * TICK_NS;
            }
            return sum;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long kernelTicks(Path process) {
        try {
            var line = Files.readString(process.resolve("stat"));
            var fields = line.substring(line.lastIndexOf(')') + 2).split(" ", -1);
            return fields[1].equals(KERNEL_PARENT) ? Long.parseLong(fields[12]) : 0;
        } catch (IOException e) {
            return 0; // The process has exited.
        }
    }
}
