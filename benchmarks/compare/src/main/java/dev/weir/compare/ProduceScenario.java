// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.SystemUnderTest.ThroughputWorkload;
import dev.weir.compare.metrics.ComparisonResult;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.Map;

/// The `run produce` benchmark, which measures the maximum throughput of one producer.
@Command(
        name = "produce",
        mixinStandardHelpOptions = true,
        description =
                "Measures the maximum throughput of one idempotent producer: acks=all, three"
                        + " replicas, min.insync.replicas=2, 5 ms linger, 256 KiB batches, no"
                        + " compression.",
        footer = {
            "",
            "Examples:",
            "  benchmarks/compare/run produce",
            "  benchmarks/compare/run produce --record-size 100 --kafka-client perf-tool",
            "  benchmarks/compare/run produce --durability fsync",
            "  benchmarks/compare/run produce --warm-gb 0.1 --runs 1 --records 50000      a quick"
                    + " test"
        })
final class ProduceScenario extends ClusterScenario {

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "6",
            description = "The number of partitions. Default: ${DEFAULT-VALUE}.")
    private int partitions;

    @Option(
            names = "--records",
            paramLabel = "N",
            defaultValue = "0",
            description = "The number of records per run. Default: 1.5 GB of records.")
    private long records;

    ProduceScenario() {
        super("produce");
    }

    @Override
    ComparisonResult compare(
            BenchmarkSession session, AlternatingRunner runner, Map<String, Object> parameters) {
        var count = OptionDefaults.records(records, cluster.recordSize);
        parameters.put("partitions", partitions);
        parameters.put("records", count);
        return runner.alternate(
                AlternatingRunner.THROUGHPUT_METRICS,
                (system, runNumber) -> {
                    var load =
                            new ThroughputWorkload("run-" + runNumber, cluster.recordSize, count);
                    var measurements = cluster.produce(session, system, load, partitions, runner);
                    session.deleteTopic(system, load.topic());
                    return measurements;
                });
    }
}
