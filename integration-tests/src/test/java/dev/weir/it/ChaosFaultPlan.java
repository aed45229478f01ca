// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.it.ChaosFault.Kind;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;

/// Generates random faults for a three-node [ChaosHarness]. A seed always gives the same sequence.
/// Fault kinds are drawn from a shuffled list, so every kind occurs regularly; `KILL` is twice as
/// frequent as the others. Not thread-safe.
final class ChaosFaultPlan {

    /// One fault, or two that overlap.
    ///
    /// @param faults the faults, in the order in which they are injected and repaired
    /// @param stagger the time between two injections, and between two repairs
    /// @param hold the time between the last injection and the first repair
    /// @param quietPeriod the time without faults after all partitions accept writes again
    record Round(List<ChaosFault> faults, Duration stagger, Duration hold, Duration quietPeriod) {}

    private final Random random;
    private final Deque<Kind> kinds = new ArrayDeque<>();

    ChaosFaultPlan(long seed) {
        // The first numbers of java.util.Random are similar for neighbouring seeds.
        random = new Random(new Random(seed).nextLong());
    }

    Round next() {
        var nodes = new ArrayList<>(List.of(1, 2, 3));
        var first = fault(nextKind(), nodes);
        var faults = new ArrayList<>(List.of(first));
        if (random.nextInt(3) == 0) {
            var kind = nextKind();
            if (kind.affectsProcesses() && first.kind().affectsProcesses()) {
                nodes.removeAll(first.nodes());
            }
            if (nodes.isEmpty()) {
                kinds.addFirst(kind);
            } else {
                faults.add(fault(kind, nodes));
            }
        }
        // One round in four lasts long enough for the health check to apply.
        var hold = random.nextInt(4) == 0 ? millis(13_000, 20_000) : millis(200, 5_000);
        return new Round(faults, millis(0, 3_000), hold, millis(0, 3_000));
    }

    private Kind nextKind() {
        if (kinds.isEmpty()) {
            var all = new ArrayList<>(List.of(Kind.values()));
            all.add(Kind.KILL);
            Collections.shuffle(all, random);
            kinds.addAll(all);
        }
        return kinds.removeFirst();
    }

    private ChaosFault fault(Kind kind, List<Integer> candidates) {
        var nodes = new ArrayList<>(candidates);
        Collections.shuffle(nodes, random);
        var count =
                switch (kind) {
                    case KILL, TERMINATE, PAUSE, POWER_LOSS, PARTITION_CLIENTS ->
                            1 + random.nextInt(3);
                    case ISOLATE -> 1 + random.nextInt(2);
                    case PARTITION_LINK -> 2;
                    case PARTITION_ONE_WAY -> {
                        // One link, a chain of two, or a ring.
                        nodes.add(nodes.getFirst());
                        yield 2 + random.nextInt(3);
                    }
                };
        return new ChaosFault(kind, List.copyOf(nodes.subList(0, Math.min(count, nodes.size()))));
    }

    private Duration millis(int from, int to) {
        return Duration.ofMillis(random.nextInt(from, to));
    }
}
