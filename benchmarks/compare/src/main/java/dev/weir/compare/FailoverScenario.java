// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.KafkaFailoverLoadGenerator;
import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.List;
import java.util.Map;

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
final class FailoverScenario extends ClusterScenario {

    private static final BenchmarkMetric FAILOVER_TIME =
            new BenchmarkMetric("failoverMs", "failover ms", 0);

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "200",
            description = "The number of records to send per second. Default: ${DEFAULT-VALUE}.")
    private int rate;

    FailoverScenario() {
        super("failover");
    }

    @Override
    void validate() {
        if (kafka.usesTls) {
            throw new ComparisonException("--tls is supported by produce, consume and latency");
        }
    }

    @Override
    boolean printsIdleUsage() {
        return false;
    }

    @Override
    ComparisonResult compare(
            BenchmarkSession session, AlternatingRunner runner, Map<String, Object> parameters) {
        parameters.put("rate", rate);
        return runner.alternate(
                List.of(FAILOVER_TIME), (system, runNumber) -> run(system, runNumber));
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
