// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.PriorityQueue;
import java.util.SplittableRandom;

/// Virtual time: one queue of events by (time, due time, sequence), one source of randomness.
///
/// An event may belong to one life of a process: it is dropped when that life is over, and put off
/// while the process is stopped. What was put off keeps its order: a mailbox stays one.
final class SimulationEngine {

    private static final int TRACE_LINES = Integer.getInteger("sim.trace", 400);

    /// A process to which events belong.
    interface Process {

        /// Number of the current life; 0 while it is down.
        long runId();

        /// Virtual time in milliseconds until which it is stopped.
        long pausedUntilMs();

        /// Runs a task of it: what the task throws is the process's affair.
        void run(Runnable task);
    }

    private static final class Event implements Comparable<Event> {
        /// When it runs: when it was due, or when its process goes on.
        long atMs;

        long dueMs;
        long sequence;
        @Nullable Process process;
        long runId;
        String label = "";
        Runnable task = () -> {};

        @Override
        public int compareTo(Event other) {
            if (atMs != other.atMs) {
                return Long.compare(atMs, other.atMs);
            }
            return dueMs != other.dueMs
                    ? Long.compare(dueMs, other.dueMs)
                    : Long.compare(sequence, other.sequence);
        }
    }

    final SplittableRandom random;
    private final PriorityQueue<Event> queue = new PriorityQueue<>(1024);
    private final ArrayDeque<String> trace = new ArrayDeque<>();
    private final boolean isTracing;
    private final long seed;
    private long nowMs;
    private long lastSequence;
    private long events;
    private long hash = 17;

    SimulationEngine(long seed, boolean isTracing) {
        this.random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + 1);
        this.isTracing = isTracing;
        this.seed = seed;
    }

    /// Randomness of its own: what it decides leaves every other draw as it is.
    SplittableRandom independentRandom(long salt) {
        return new SplittableRandom(seed * 0x9E3779B97F4A7C15L + salt);
    }

    long nowMs() {
        return nowMs;
    }

    long events() {
        return events;
    }

    /// Of everything that happened so far, in order.
    long hash() {
        return hash;
    }

    /// Adds to the hash what an event led to.
    void mix(long value) {
        hash = hash * 31 + value;
    }

    boolean isTracing() {
        return isTracing;
    }

    void trace(String line) {
        if (isTracing) {
            trace.add(nowMs + " " + line);
            if (trace.size() > TRACE_LINES) {
                trace.remove();
            }
        }
    }

    Iterable<String> traceTail() {
        return trace;
    }

    /// A number from 0 to `bound`, exclusive; 0 for a bound that leaves none.
    int nextInt(int bound) {
        return bound <= 1 ? 0 : random.nextInt(bound);
    }

    boolean chance(int perMille) {
        return perMille > 0 && random.nextInt(1000) < perMille;
    }

    int pick(int... values) {
        return values[random.nextInt(values.length)];
    }

    /// Something that happens whoever is up.
    void schedule(long delayMs, String label, Runnable task) {
        add(delayMs, null, 0, label, task);
    }

    /// Something that the current life of a process does later.
    void scheduleOn(Process process, long delayMs, String label, Runnable task) {
        add(delayMs, process, process.runId(), label, task);
    }

    /// Something that reaches whatever life the process then has, if it has one.
    void deliverTo(Process process, long delayMs, String label, Runnable task) {
        add(delayMs, process, -1, label, task);
    }

    private void add(
            long delayMs, @Nullable Process process, long runId, String label, Runnable task) {
        var event = new Event();
        event.atMs = nowMs + delayMs;
        event.dueMs = event.atMs;
        event.sequence = ++lastSequence;
        event.process = process;
        event.runId = runId;
        event.label = label;
        event.task = task;
        queue.add(event);
    }

    /// What was put off for a process is due now: it goes on.
    void resume(Process process) {
        var deferred =
                queue.stream().filter(e -> e.process == process && e.atMs > e.dueMs).toList();
        queue.removeAll(deferred);
        deferred.forEach(e -> e.atMs = Math.max(e.dueMs, nowMs));
        queue.addAll(deferred);
    }

    /// Runs the next event.
    ///
    /// @return `false` if there is none up to `endMs`
    boolean step(long endMs) {
        while (true) {
            var event = queue.peek();
            if (event == null || event.atMs > endMs) {
                nowMs = endMs;
                return false;
            }
            queue.remove();
            nowMs = event.atMs;
            var process = event.process;
            if (process == null) {
                count(event);
                event.task.run();
                return true;
            }
            var runId = process.runId();
            if (runId == 0 || (event.runId >= 0 && event.runId != runId)) {
                continue;
            }
            if (process.pausedUntilMs() > nowMs) {
                event.atMs = process.pausedUntilMs();
                queue.add(event);
                continue;
            }
            count(event);
            process.run(event.task);
            return true;
        }
    }

    private void count(Event event) {
        events++;
        hash = hash * 31 + event.atMs;
        hash = hash * 31 + event.label.hashCode();
    }
}
