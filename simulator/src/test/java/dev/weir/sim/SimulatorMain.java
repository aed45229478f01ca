// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.Arrays;
import java.util.function.Consumer;

/// The simulator's command line. `SEED` runs one seed and prints its trace, and `FROM COUNT
/// [THREADS]` runs a range. An optional first argument selects the [SimulationScenario], as in
/// `groups SEED`.
public final class SimulatorMain {

    private SimulatorMain() {}

    public static void main(String[] args) {
        System.exit(run(args) ? 0 : 1);
    }

    /// Runs the command and returns whether every invariant held and every required event occurred.
    static boolean run(String[] args) {
        Consumer<String> out = System.out::println;
        for (var scenario : SimulationScenario.values()) {
            if (args[0].equals(scenario.argument())) {
                return run(scenario, Arrays.copyOfRange(args, 1, args.length), out);
            }
        }
        return run(SimulationScenario.CLUSTER, args, out);
    }

    private static boolean run(SimulationScenario scenario, String[] args, Consumer<String> out) {
        long from = Long.parseLong(args[0]);
        if (args.length == 1) {
            return runOne(scenario, from, out);
        }
        int threads =
                args.length > 2
                        ? Integer.parseInt(args[2])
                        : Runtime.getRuntime().availableProcessors();
        var summary = SeedRunner.run(scenario, from, Long.parseLong(args[1]), threads, false, out);
        summary.failures().forEach(out);
        return summary.failures().isEmpty();
    }

    private static boolean runOne(SimulationScenario scenario, long seed, Consumer<String> out) {
        SimulatorLogging.disable();
        var outcome = scenario.run(seed, true);
        outcome.trace().forEach(out);
        out.accept(outcome.plan());
        out.accept(outcome.counters().toString());
        out.accept("hash " + outcome.hash() + ", " + outcome.events() + " events");
        var violation = outcome.violation();
        if (violation != null) {
            violation.printStackTrace(System.out);
        }
        return violation == null;
    }
}
