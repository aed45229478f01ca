// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.List;
import java.util.Map;

/// The `run transactions` benchmark, which measures the cost and latency of transactions at a fixed
/// record rate.
@Command(
        name = "transactions",
        mixinStandardHelpOptions = true,
        description = {
            "Writes records at a fixed rate in consecutive transactions, and reads them with"
                + " read_committed. Both systems are loaded by Kafka's Java clients with their"
                + " default settings, and use their own default durability: Weir flushes before it"
                + " acknowledges, and Kafka does not.",
            "Commit latency is the duration of commitTransaction(). End-to-end latency lasts from a"
                    + " record's scheduled send time until it is consumed."
        },
        footer = {
            "",
            "Examples:",
            "  benchmarks/compare/run transactions",
            "  benchmarks/compare/run transactions --interval-ms 10",
            "  benchmarks/compare/run transactions --durability replicated"
        })
final class TransactionScenario extends ClusterScenario {
    private static final BenchmarkMetric COMMIT_P50 =
            new BenchmarkMetric("commitP50Ms", "commit p50 ms", 2);
    private static final BenchmarkMetric COMMIT_P99 =
            new BenchmarkMetric("commitP99Ms", "commit p99 ms", 2);
    private static final BenchmarkMetric END_TO_END_P50 =
            new BenchmarkMetric("endToEndP50Ms", "end-to-end p50 ms", 1);
    private static final BenchmarkMetric END_TO_END_P99 =
            new BenchmarkMetric("endToEndP99Ms", "end-to-end p99 ms", 1);
    private static final BenchmarkMetric RATE =
            new BenchmarkMetric("transactionsPerSecond", "transactions/s", 1);

    @Option(
            names = "--interval-ms",
            paramLabel = "MS",
            defaultValue = "100",
            description =
                    "The time from the beginning of a transaction to its commit. Default:"
                            + " ${DEFAULT-VALUE}.")
    private long intervalMs;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "6",
            description =
                    "The number of partitions, all of which every transaction writes to. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int partitions;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "5000",
            description = "The number of records per second. Default: ${DEFAULT-VALUE}.")
    private long rate;

    @Option(
            names = "--warm-up-seconds",
            paramLabel = "S",
            defaultValue = "10",
            description = "The warm-up time of each client process. Default: ${DEFAULT-VALUE}.")
    private long warmUpSeconds;

    @Option(
            names = "--node-warm-up-seconds",
            paramLabel = "S",
            defaultValue = "60",
            description =
                    "The duration of the unmeasured transactions on each cluster before the first"
                            + " run. Default: ${DEFAULT-VALUE}.")
    private long nodeWarmUpSeconds;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            defaultValue = "20",
            description = "The measured time of each run. Default: ${DEFAULT-VALUE}.")
    private long seconds;

    TransactionScenario() {
        super("transactions");
    }

    @Override
    void validate() {
        if (intervalMs < 1
                || partitions < 1
                || rate < 1
                || seconds < 1
                || warmUpSeconds < 0
                || cluster.recordSize < Long.BYTES) {
            throw new ComparisonException(
                    "use --interval-ms, --partitions, --rate and --seconds of 1 or more, and"
                            + " --record-size 8 or more");
        }
        cluster.setDefaultDurability("fsync");
        kafka.useKafkaClientsForWeir();
    }

    @Override
    boolean printsIdleUsage() {
        return false;
    }

    @Override
    ComparisonResult compare(
            BenchmarkSession session, AlternatingRunner runner, Map<String, Object> parameters) {
        parameters.put("intervalMs", intervalMs);
        parameters.put("partitions", partitions);
        parameters.put("rate", rate);
        parameters.put("seconds", seconds);
        if (nodeWarmUpSeconds > 0) {
            for (var system : runner.systems()) {
                session.progress(
                        "warm-up of %s: %d s of transactions", system.name(), nodeWarmUpSeconds);
                // Short transactions reach the thresholds of the JIT compiler sooner.
                measure(session, system, workload("warm-up-transactions", 1, 0, nodeWarmUpSeconds));
            }
        }
        return runner.alternate(
                List.of(
                        AlternatingRunner.NODES_CPU,
                        COMMIT_P50,
                        COMMIT_P99,
                        END_TO_END_P50,
                        END_TO_END_P99,
                        RATE),
                (system, runNumber) ->
                        measure(
                                session,
                                system,
                                workload("run-" + runNumber, intervalMs, warmUpSeconds, seconds)));
    }

    private SystemUnderTest.TransactionWorkload workload(
            String topic, long transactionMs, long unmeasuredSeconds, long measuredSeconds) {
        return new SystemUnderTest.TransactionWorkload(
                topic,
                partitions,
                cluster.recordSize,
                rate,
                transactionMs,
                unmeasuredSeconds,
                measuredSeconds);
    }

    private Map<BenchmarkMetric, Double> measure(
            BenchmarkSession session,
            SystemUnderTest system,
            SystemUnderTest.TransactionWorkload load) {
        session.checkDisk(load.gigabytes() * BenchmarkClusterOptions.NODES);
        system.createTopic(cluster.topic(system, load.topic(), partitions));
        double cpuBefore = CpuTime.seconds(system.nodePids());
        var result = system.kafkaClients().transact(load);
        double cpuSeconds = CpuTime.seconds(system.nodePids()) - cpuBefore;
        session.deleteTopic(system, load.topic());
        return Map.of(
                AlternatingRunner.NODES_CPU,
                cpuSeconds / load.gigabytes(),
                COMMIT_P50,
                result.commitP50Ms(),
                COMMIT_P99,
                result.commitP99Ms(),
                END_TO_END_P50,
                result.endToEndP50Ms(),
                END_TO_END_P99,
                result.endToEndP99Ms(),
                RATE,
                result.transactions() / (double) load.seconds());
    }
}
