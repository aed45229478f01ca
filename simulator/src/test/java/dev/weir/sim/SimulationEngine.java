// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.PriorityQueue;
import java.util.SplittableRandom;

/// The event loop of a deterministic simulation: a virtual clock, one event queue and one seeded
/// source of randomness. Not thread-safe.
///
/// Events are ordered by (run time, original due time, sequence number). An event may belong to one
/// run of a [Process]. It is then dropped if that run has ended, and deferred while the process is
/// paused. Deferred events keep their order, so mailboxes stay FIFO.
final class SimulationEngine {

    private static final int TRACE_LINES = Integer.getInteger("sim.trace", 400);

    /// A simulated process, which can own events.
    interface Process {

        /// Returns the number of the current run, which changes at each restart, or 0 while the
        /// process is down.
        long runId();

        /// Returns the virtual time in milliseconds until which the process is paused.
        long pausedUntilMs();

        /// Runs one of the process's events. The process decides how to handle exceptions.
        void run(Runnable task);
    }

    private static final class Event implements Comparable<Event> {
        /// The time at which the event runs: its due time, or the end of its process's pause.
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

    /// Returns an engine whose random numbers are unrelated to those of adjacent seeds. With the
    /// constructor, the next seed draws the same numbers shifted by one; recorded seeds rely on
    /// that.
    static SimulationEngine withScrambledSeed(long seed, boolean isTracing) {
        return new SimulationEngine(new SplittableRandom(seed).nextLong(), isTracing);
    }

    /// Returns a separate random stream for this seed and `salt`. Drawing from it does not affect
    /// any other draw.
    SplittableRandom independentRandom(long salt) {
        return new SplittableRandom(seed * 0x9E3779B97F4A7C15L + salt);
    }

    long nowMs() {
        return nowMs;
    }

    long events() {
        return events;
    }

    /// Returns a hash of all events so far, in order.
    long hash() {
        return hash;
    }

    /// Mixes the result of an event into the hash.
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

    /// Returns a random number from 0 to `bound` (exclusive), or 0 if `bound` is at most 1.
    int nextInt(int bound) {
        return bound <= 1 ? 0 : random.nextInt(bound);
    }

    boolean chance(int perMille) {
        return perMille > 0 && random.nextInt(1000) < perMille;
    }

    int pick(int... values) {
        return values[random.nextInt(values.length)];
    }

    /// Schedules an event that belongs to no process.
    void schedule(long delayMs, String label, Runnable task) {
        add(delayMs, null, 0, label, task);
    }

    /// Schedules an event for the current run of a process.
    void scheduleOn(Process process, long delayMs, String label, Runnable task) {
        add(delayMs, process, process.runId(), label, task);
    }

    /// Schedules an event for whichever run of a process is current when it is due. It is dropped
    /// if the process is then down.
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

    /// Makes the deferred events of a process due now, after its pause was ended early.
    void resume(Process process) {
        var deferred =
                queue.stream().filter(e -> e.process == process && e.atMs > e.dueMs).toList();
        queue.removeAll(deferred);
        deferred.forEach(e -> e.atMs = Math.max(e.dueMs, nowMs));
        queue.addAll(deferred);
    }

    /// Runs the next event.
    ///
    /// @return `false` if no event is due by `endMs` (inclusive), in which case the clock moves to
    ///   `endMs`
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
