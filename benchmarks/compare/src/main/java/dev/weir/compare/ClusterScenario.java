// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.ComparisonResult;

import picocli.CommandLine.Mixin;

import java.util.Map;
import java.util.concurrent.Callable;

/// A benchmark that compares two three-node clusters. This class starts and warms up the clusters
/// and prints the result; a subclass provides the workload.
abstract class ClusterScenario implements Callable<Integer> {

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();
    @Mixin BenchmarkClusterOptions cluster = new BenchmarkClusterOptions();
    @Mixin KafkaBenchmarkOptions kafka = new KafkaBenchmarkOptions();

    private final String name;

    /// @param name the scenario's name in the JSON result
    ClusterScenario(String name) {
        this.name = name;
    }

    /// Checks the scenario's options before a cluster is started.
    ///
    /// @throws ComparisonException if an option is invalid
    void validate() {}

    /// Runs the workload on the warmed-up clusters.
    ///
    /// @param parameters receives the scenario's own parameters for the JSON result
    abstract ComparisonResult compare(
            BenchmarkSession session, AlternatingRunner runner, Map<String, Object> parameters);

    @Override
    public final Integer call() {
        validate();
        try (var session = new BenchmarkSession(common)) {
            var weir = session.startWeir(BenchmarkClusterOptions.NODES, kafka);
            var reference =
                    session.startReference(BenchmarkClusterOptions.NODES, kafka, weir.tls());
            var runner = new AlternatingRunner(session, weir, reference);
            cluster.warmUp(session, runner);
            var parameters = cluster.toMap(common);
            parameters.put("tls", kafka.usesTls);
            var result = compare(session, runner, parameters);
            session.print(result.table());
            if (printsIdleUsage()) {
                session.print(runner.idleLines());
            }
            session.print(runner.systems().stream().map(SystemUnderTest::describe).toList());
            session.printJson(runner.toMap(name, parameters, result));
        }
        return 0;
    }

    /// Returns whether the text output includes the CPU usage of the cluster that is not under
    /// load, which is measured only while a throughput workload runs.
    boolean printsIdleUsage() {
        return true;
    }
}
