// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;

/// Measures the CPU time used by nodes that run inside the test's JVM. Create the meter before
/// starting the nodes: it ignores the calling thread and all threads that already exist, except for
/// the carriers of virtual threads.
///
/// Garbage collection, JIT compilation and waiting are not counted, so the result hardly depends on
/// the load of the machine.
final class CpuMeter {

    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private final Set<Long> excluded =
            Thread.getAllStackTraces().keySet().stream()
                    // These threads carry the virtual threads of all nodes.
                    .filter(thread -> !thread.getName().startsWith("ForkJoinPool"))
                    .map(Thread::threadId)
                    .collect(Collectors.toSet());

    /// Returns the CPU time in milliseconds that other threads use while `action` runs.
    double measureMs(Callable<?> action) throws Exception {
        var before = sample();
        action.call();
        long totalNs = 0;
        for (var after : sample().entrySet()) {
            totalNs += Math.max(0, after.getValue() - before.getOrDefault(after.getKey(), 0L));
        }
        return totalNs / 1e6;
    }

    private Map<Long, Long> sample() {
        var timesNs = new HashMap<Long, Long>();
        for (long id : threads.getAllThreadIds()) {
            if (!excluded.contains(id) && id != Thread.currentThread().threadId()) {
                timesNs.put(id, threads.getThreadCpuTime(id));
            }
        }
        return timesNs;
    }
}
