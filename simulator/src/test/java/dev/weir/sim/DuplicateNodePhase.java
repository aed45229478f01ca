// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/// A final phase of [ClusterSimulation] in which misconfigured brokers ([SimDuplicateBroker]) claim
/// the id or address of a running node while producers write.
///
/// The duplicates start during a short fault of the original or the controller, and must be
/// rejected. The original then restarts, at its old address or at a new one, and must be admitted
/// while the duplicates stay out. All other invariants are checked throughout and at the end.
///
/// This phase is separate from the random faults because a duplicate that first starts while the
/// original is down is, by design, its replacement (ADR 0025).
final class DuplicateNodePhase {

    /// One seed in this many has the phase.
    private static final int ONE_IN_SEEDS = 4;

    private static final long WAIT_MS = 60_000;
    private static final long SETTLE_MS = 4_000;
    private static final int SEND_MS = 200;

    /// With shorter session timeouts, an ordinary election can outlast the takeover delay.
    private static final int TIMED_SESSION_MS = 1_500;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final ClusterInvariantChecker checker;
    private final SplittableRandom random;
    private final SimNode original;
    private final int sessionMs;
    private boolean isSending = true;

    private DuplicateNodePhase(ClusterSimulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.checker = simulation.checker();
        this.random = random;
        this.original = simulation.node(1 + random.nextInt(simulation.plan().nodes()));
        this.sessionMs = simulation.plan().sessionMs();
    }

    /// Runs the phase if the seed has it and all nodes are running.
    static void run(ClusterSimulation simulation) {
        var random = simulation.engine().independentRandom(25);
        if (random.nextInt(ONE_IN_SEEDS) == 0
                && simulation.nodes().stream().allMatch(n -> n.isUp() && !n.isPaused())) {
            new DuplicateNodePhase(simulation, random).run();
        }
    }

    private void run() {
        send();
        int faultMs = injectShortFault();
        var duplicates = new ArrayList<SimDuplicateBroker>();
        for (var kind : SimDuplicateBroker.Kind.values()) {
            var duplicate = new SimDuplicateBroker(simulation, kind, original);
            duplicates.add(duplicate);
            engine.schedule(random.nextInt(faultMs + 1), "duplicate", duplicate::start);
        }
        await(
                "a duplicate is not rejected",
                WAIT_MS,
                () -> duplicates.stream().allMatch(SimDuplicateBroker::wasRejected));
        runFor(faultMs);
        original.dropProbes(false);
        await("the original does not serve after the duplicate", WAIT_MS, this::isOriginalLive);
        runFor(SETTLE_MS);
        restartOriginal();
        isSending = false;
        runFor(ClusterSimulationPlan.END_MS - ClusterSimulationPlan.HEAL_AT_MS);
        if (checker.violation() == null) {
            checker.checkFinalState();
        }
    }

    private void send() {
        if (isSending) {
            engine.schedule(SEND_MS, "send", this::send);
            simulation.producers().getFirst().sendBurst();
        }
    }

    /// Starts a fault that is shorter than the takeover delay of five session timeouts.
    ///
    /// @return its duration in milliseconds
    private int injectShortFault() {
        int faultMs = sessionMs + random.nextInt(2 * sessionMs);
        switch (random.nextInt(5)) {
            case 0 -> {
                isolateOriginal();
                engine.schedule(faultMs, "heal", simulation.net()::unblockAll);
            }
            case 1 -> original.pause(faultMs);
            case 2 ->
                    engine.schedule(
                            random.nextInt(faultMs + 1), "elect", simulation.quorum()::elect);
            case 3 -> original.dropProbes(true);
            default -> {
                // No fault.
            }
        }
        return faultMs;
    }

    private void isolateOriginal() {
        for (int other = 0; other < simulation.net().endpoints(); other++) {
            simulation.net().block(original.id(), other);
            simulation.net().block(other, original.id());
        }
    }

    private void restartOriginal() {
        long waitMs = WAIT_MS;
        switch (random.nextInt(3)) {
            case 0 -> {
                // The new process listens before the controller can notice a closed port.
                original.crash();
                waitMs = sessionMs >= TIMED_SESSION_MS ? 4L * sessionMs : WAIT_MS;
            }
            case 1 -> {
                original.crash();
                runFor(random.nextInt(8 * sessionMs));
            }
            default -> {
                // The machine vanishes without closing its connections.
                isolateOriginal();
                original.crash();
                original.changeAddress();
                runFor(2L * sessionMs);
                simulation.net().unblockAll();
            }
        }
        original.start();
        await("the restarted node is not admitted in time", waitMs, this::isOriginalLive);
    }

    private boolean isOriginalLive() {
        return simulation
                .quorum()
                .reference()
                .brokers()
                .broker(original.id())
                .filter(b -> b.incarnation().equals(original.incarnation()) && !b.isFenced())
                .isPresent();
    }

    private void await(String failure, long timeoutMs, BooleanSupplier condition) {
        runUntil(timeoutMs, condition);
        if (!condition.getAsBoolean()) {
            checker.fail("H", failure + ": node " + original.id());
        }
    }

    private void runFor(long ms) {
        runUntil(ms, () -> false);
    }

    private void runUntil(long timeoutMs, BooleanSupplier condition) {
        long endMs = engine.nowMs() + timeoutMs;
        while (checker.violation() == null && !condition.getAsBoolean() && engine.step(endMs)) {
            checker.afterEachEvent();
        }
    }
}
