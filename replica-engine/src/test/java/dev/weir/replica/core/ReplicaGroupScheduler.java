// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;

/// Provides the virtual clock and the faulty network of a [ReplicaGroupSimulation]. Node 0 is the
/// controller.
final class ReplicaGroupScheduler {

    private record Event(long atMs, long order, Runnable run) {}

    private final SplittableRandom random;
    private final PriorityQueue<Event> queue =
            new PriorityQueue<>(
                    (a, b) ->
                            a.atMs != b.atMs
                                    ? Long.compare(a.atMs, b.atMs)
                                    : Long.compare(a.order, b.order));
    private final Map<String, Long> lastArrival = new HashMap<>();
    private final boolean[][] partitioned = new boolean[4][4];
    private final int dropPerMille;
    private final int latePerMille;
    private final int duplicatePerMille;
    private boolean faults = true;
    private long nowMs;
    private long order;

    ReplicaGroupScheduler(SplittableRandom random) {
        this.random = random;
        dropPerMille = pick(0, 5, 30);
        latePerMille = pick(0, 10, 50);
        duplicatePerMille = pick(0, 20, 60);
    }

    int pick(int... values) {
        return values[random.nextInt(values.length)];
    }

    private boolean chance(int perMille) {
        return faults && random.nextInt(1_000) < perMille;
    }

    long nowMs() {
        return nowMs;
    }

    void schedule(long delayMs, Runnable run) {
        queue.add(new Event(nowMs + delayMs, order++, run));
    }

    void runUntil(long endMs) {
        while (!queue.isEmpty() && queue.peek().atMs <= endMs) {
            var event = queue.remove();
            nowMs = event.atMs;
            event.run.run();
        }
    }

    boolean isFaulty() {
        return faults;
    }

    void heal() {
        faults = false;
        healPartitions();
    }

    void healPartitions() {
        for (var row : partitioned) {
            Arrays.fill(row, false);
        }
    }

    void partition(int from, int to, boolean both) {
        partitioned[from][to] = true;
        partitioned[to][from] = both;
    }

    /// Sends a message, which may be dropped, delayed or duplicated. Messages that are not delayed
    /// stay in order within their lane.
    void send(int from, int to, String lane, Runnable arrive) {
        if (partitioned[from][to] || chance(dropPerMille)) {
            return;
        }
        var delayMs = 1L + random.nextInt(5);
        if (chance(latePerMille)) {
            delayMs += random.nextInt(400);
        } else {
            var key = from + ">" + to + lane;
            var atMs = Math.max(nowMs + delayMs, lastArrival.getOrDefault(key, 0L));
            lastArrival.put(key, atMs);
            delayMs = atMs - nowMs;
        }
        Runnable unlessPartitioned =
                () -> {
                    if (!partitioned[from][to]) {
                        arrive.run();
                    }
                };
        schedule(delayMs, unlessPartitioned);
        if (chance(duplicatePerMille)) {
            schedule(1 + random.nextInt(400), unlessPartitioned);
        }
    }
}
