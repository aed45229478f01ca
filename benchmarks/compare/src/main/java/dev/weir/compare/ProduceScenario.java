// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.SystemUnderTest.ThroughputWorkload;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.concurrent.Callable;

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
final class ProduceScenario implements Callable<Integer> {

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();
    @Mixin private BenchmarkClusterOptions cluster = new BenchmarkClusterOptions();
    @Mixin private KafkaBenchmarkOptions kafka = new KafkaBenchmarkOptions();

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

    @Override
    public Integer call() {
        try (var session = new BenchmarkSession(common)) {
            var runner =
                    new AlternatingRunner(
                            session,
                            session.startWeir(BenchmarkClusterOptions.NODES, kafka),
                            session.startReference(BenchmarkClusterOptions.NODES, kafka));
            cluster.warmUp(session, runner);
            var count = OptionDefaults.records(records, cluster.recordSize);
            var result =
                    runner.alternate(
                            AlternatingRunner.THROUGHPUT_METRICS,
                            (system, runNumber) -> {
                                var load =
                                        new ThroughputWorkload(
                                                "run-" + runNumber, cluster.recordSize, count);
                                var measurements =
                                        cluster.produce(session, system, load, partitions, runner);
                                session.deleteTopic(system, load.topic());
                                return measurements;
                            });
            session.print(result.table());
            session.print(runner.idleLines());
            session.print(runner.systems().stream().map(SystemUnderTest::describe).toList());
            var parameters = cluster.toMap(common);
            parameters.put("partitions", partitions);
            parameters.put("records", count);
            session.printJson(runner.toMap("produce", parameters, result));
        }
        return 0;
    }
}
