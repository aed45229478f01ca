// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.KafkaFailoverLoadGenerator;
import dev.weir.compare.metrics.BenchmarkMetric;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/// The `run failover` benchmark, which measures how long a producer receives no acknowledgements
/// after its partition's leader is killed.
@Command(
        name = "failover",
        mixinStandardHelpOptions = true,
        description = {
            "Kafka's producer, with default settings on both systems, sends 200 numbered records"
                + " per second to one partition. Each run kills the leader's process with kill -9.",
            "The result is the longest time without an acknowledgement. All records are then read"
                    + " back, and a missing, duplicated or reordered record fails the benchmark."
        },
        footer = {"", "Example:", "  benchmarks/compare/run failover --runs 10"})
final class FailoverScenario implements Callable<Integer> {

    private static final BenchmarkMetric FAILOVER_TIME =
            new BenchmarkMetric("failoverMs", "failover ms", 0);

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();
    @Mixin private BenchmarkClusterOptions cluster = new BenchmarkClusterOptions();
    @Mixin private KafkaBenchmarkOptions kafka = new KafkaBenchmarkOptions();

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "200",
            description = "The number of records to send per second. Default: ${DEFAULT-VALUE}.")
    private int rate;

    @Override
    public Integer call() {
        try (var session = new BenchmarkSession(common)) {
            var runner =
                    new AlternatingRunner(
                            session,
                            session.startWeir(BenchmarkClusterOptions.NODES, kafka),
                            session.startReference(BenchmarkClusterOptions.NODES, kafka));
            cluster.warmUp(session, runner);
            var result =
                    runner.alternate(
                            List.of(FAILOVER_TIME), (system, runNumber) -> run(system, runNumber));
            session.print(result.table());
            session.print(runner.systems().stream().map(SystemUnderTest::describe).toList());
            var parameters = new LinkedHashMap<>(cluster.toMap(common));
            parameters.put("rate", rate);
            session.printJson(runner.toMap("failover", parameters, result));
        }
        return 0;
    }

    private Map<BenchmarkMetric, Double> run(SystemUnderTest system, int runNumber) {
        var topic = "failover-" + runNumber;
        system.createTopic(cluster.topic(system, topic, 1));
        try (var load = new KafkaFailoverLoadGenerator(system.bootstrap(), topic, rate)) {
            load.awaitMore(2 * rate);
            load.resetLongestPause();
            var restart = system.killLeader(topic);
            load.awaitMore(2 * rate);
            double failoverMs = load.longestPauseMs();
            restart.run();
            load.awaitMore(rate);
            load.stopAndVerify();
            return Map.of(FAILOVER_TIME, failoverMs);
        } catch (IllegalStateException e) {
            throw new ComparisonException(system.name() + ": " + e.getMessage(), e);
        }
    }
}
