// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import org.jspecify.annotations.Nullable;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Runs a range of simulation seeds in parallel and summarizes the results.
public final class SeedRunner {

    /// The number of consecutive seeds in which each required event must occur at least once.
    static final int BLOCK = 100;

    private static final int TRACE_SHOWN = 60;

    /// Later violations are reported in one line each.
    private static final int VIOLATIONS_TRACED = 5;

    private static final long PROGRESS_NS = 20_000_000_000L;

    private final SimulationScenario scenario;
    private final long from;
    private final long count;
    private final Consumer<String> out;
    private final AtomicLong next;
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final SimulationCounters[] blocks;
    private final List<SimulationResult> violations = new ArrayList<>();
    private final boolean stopsAtFirst;
    private long done;
    private long events;
    private long virtualMs;
    private long cpuNs;
    private long reportedNs;
    private final long startedNs = System.nanoTime();

    private SeedRunner(
            SimulationScenario scenario,
            long from,
            long count,
            boolean stopsAtFirst,
            Consumer<String> out) {
        this.scenario = scenario;
        this.from = from;
        this.count = count;
        this.out = out;
        this.next = new AtomicLong(from);
        this.stopsAtFirst = stopsAtFirst;
        this.blocks = new SimulationCounters[Math.toIntExact((count + BLOCK - 1) / BLOCK)];
        for (int block = 0; block < blocks.length; block++) {
            blocks[block] = scenario.newCounters();
        }
        this.reportedNs = startedNs;
    }

    /// The result of running a range of seeds.
    ///
    /// @param seeds the number of seeds that ran
    /// @param violations the seeds that violated an invariant
    /// @param failures a description of each violation, and of each block of seeds that lacked a
    ///   required event
    public record Summary(long seeds, List<Long> violations, List<String> failures) {}

    /// Runs `count` seeds, starting at `from`.
    ///
    /// @param out receives progress lines, violations with their traces, and the summary
    static Summary run(
            SimulationScenario scenario,
            long from,
            long count,
            int threads,
            boolean stopsAtFirst,
            Consumer<String> out) {
        SimulatorLogging.disable();
        return new SeedRunner(scenario, from, count, stopsAtFirst, out).run(threads);
    }

    /// Runs the seeds `from` to `to` and returns the first failing seed followed by its violation's
    /// message, or `0` if none fails. [MutatedClassLoader] calls this by reflection.
    public static String firstViolation(String scenario, long from, long to, boolean hasJournals) {
        SimulatorLogging.disable();
        var simulation = SimulationScenario.valueOf(scenario);
        for (long seed = from; seed <= to; seed++) {
            var violation =
                    (hasJournals ? simulation.run(seed, false) : simulation.runRecorded(seed))
                            .violation();
            if (violation != null) {
                return seed + " " + violation.getMessage();
            }
        }
        return "0";
    }

    private Summary run(int threads) {
        var workers = new ArrayList<Thread>();
        for (int i = 0; i < threads; i++) {
            workers.add(Thread.ofPlatform().name("sim-" + i).start(this::work));
        }
        for (var worker : workers) {
            try {
                worker.join();
            } catch (InterruptedException e) {
                stopped.set(true);
                Thread.currentThread().interrupt();
            }
        }
        return summary();
    }

    private void work() {
        while (!stopped.get()) {
            long seed = next.getAndIncrement();
            if (seed >= from + count) {
                break;
            }
            onFinished(scenario.run(seed, false));
        }
        var ownNs = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        synchronized (this) {
            cpuNs += ownNs;
        }
    }

    private synchronized void onFinished(SimulationResult result) {
        done++;
        events += result.events();
        virtualMs += result.endMs();
        blocks[Math.toIntExact((result.seed() - from) / BLOCK)].add(result.counters());
        if (result.violation() != null) {
            violations.add(result);
            var description = describeViolation(result);
            out.accept(
                    violations.size() <= VIOLATIONS_TRACED
                            ? description
                            : description.lines().findFirst().orElseThrow());
            if (stopsAtFirst) {
                stopped.set(true);
            }
        }
        var nowNs = System.nanoTime();
        if (nowNs - reportedNs > PROGRESS_NS) {
            reportedNs = nowNs;
            out.accept(progress());
        }
    }

    private String progress() {
        var seconds = (System.nanoTime() - startedNs) / 1e9;
        return String.format(
                Locale.ROOT,
                "%d of %d seeds, %d violations, %.1f seeds/s",
                done,
                count,
                violations.size(),
                done / seconds);
    }

    /// Describes a violation with its time, the preceding trace and the command that reproduces it.
    /// Reruns the seed to obtain the trace.
    private String describeViolation(SimulationResult result) {
        var rerun = scenario.run(result.seed(), true);
        var text = new StringBuilder();
        text.append("seed ")
                .append(result.seed())
                .append(" at ")
                .append(result.endMs())
                .append(" ms: ")
                .append(message(result.violation()))
                .append("\n  ")
                .append(result.plan())
                .append('\n');
        if (rerun.hash() != result.hash()) {
            text.append("  NOT DETERMINISTIC: the second run differed from the first\n");
        }
        var trace = rerun.trace();
        for (var line : trace.subList(Math.max(0, trace.size() - TRACE_SHOWN), trace.size())) {
            text.append("    ").append(line).append('\n');
        }
        return text.append("  to reproduce: ").append(scenario.command(result.seed())).toString();
    }

    private static String message(@Nullable InvariantViolation violation) {
        return violation == null ? "no violation" : violation.getMessage() + "";
    }

    private Summary summary() {
        var failures = new ArrayList<String>();
        var seeds = new ArrayList<Long>();
        for (var result : violations) {
            seeds.add(result.seed());
            failures.add("seed " + result.seed() + ": " + message(result.violation()));
        }
        var total = scenario.newCounters();
        for (int block = 0; block < blocks.length; block++) {
            total.add(blocks[block]);
            var isComplete = (block + 1L) * BLOCK <= count;
            if (isComplete && !stopped.get() && !blocks[block].missingEvents().isEmpty()) {
                failures.add(
                        "the block of seeds starting at "
                                + (from + (long) block * BLOCK)
                                + " lacks the required events "
                                + blocks[block].missingEvents());
            }
        }
        var seconds = (System.nanoTime() - startedNs) / 1e9;
        out.accept(
                String.format(
                        Locale.ROOT,
                        "%d seeds, %d violations, %.1f s, %.1f seeds/s (%.1f per CPU second), %.1f"
                                + " virtual hours, %d events%n%s",
                        done,
                        violations.size(),
                        seconds,
                        done / seconds,
                        done / (cpuNs / 1e9),
                        virtualMs / 3_600_000.0,
                        events,
                        total));
        return new Summary(done, List.copyOf(seeds), List.copyOf(failures));
    }
}
