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

/// Runs many seeds, some at a time, and adds up what they came to.
public final class SeedRunner {

    /// Seeds in which each kind of fault must have landed.
    static final int BLOCK = 100;

    private static final int TRACE_SHOWN = 60;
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

    /// What a run of many seeds came to.
    ///
    /// @param seeds how many ran
    /// @param violations seeds that broke an invariant
    /// @param failures what went wrong, for people: violations, and blocks of seeds in which too
    ///   little happened
    public record Summary(long seeds, List<Long> violations, List<String> failures) {}

    /// Runs `count` seeds.
    ///
    /// @param out takes progress, violations with their traces, and the summary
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

    /// How many seeds, from 1 on, until one breaks an invariant; 0 if none of `most` does. For
    /// planted bugs, which load this class anew.
    public static String firstViolation(String scenario, long maxSeeds) {
        SimulatorLogging.disable();
        for (long seed = 1; seed <= maxSeeds; seed++) {
            var violation = SimulationScenario.valueOf(scenario).run(seed, false).violation();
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
            if (violations.size() <= 5) {
                out.accept(describeViolation(result));
            }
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

    /// A violation for people: what, when, what happened before, and how to see it again.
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
            text.append("  NOT REPEATABLE: the second run went another way\n");
        }
        var trace = rerun.trace();
        for (var line : trace.subList(Math.max(0, trace.size() - TRACE_SHOWN), trace.size())) {
            text.append("    ").append(line).append('\n');
        }
        return text.append("  again: ").append(scenario.command(result.seed())).toString();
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
                        "seeds from "
                                + (from + (long) block * BLOCK)
                                + " on landed no "
                                + blocks[block].missingEvents());
            }
        }
        var seconds = (System.nanoTime() - startedNs) / 1e9;
        out.accept(
                String.format(
                        Locale.ROOT,
                        "%d seeds, %d violations, %.1f s, %.1f seeds/s (%.1f a second of one"
                                + " processor), %.1f virtual hours, %d events%n%s",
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
