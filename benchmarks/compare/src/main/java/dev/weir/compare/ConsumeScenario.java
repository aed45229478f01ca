// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.SystemUnderTest.ThroughputWorkload;
import dev.weir.compare.metrics.BenchmarkMetric;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.Map;
import java.util.concurrent.Callable;

/// `run consume`: one consumer, as fast as it goes, of a topic that was just produced.
@Command(
        name = "consume",
        mixinStandardHelpOptions = true,
        description =
                "One consumer as fast as it goes, of all partitions of one topic, from the"
                        + " beginning: every record decoded, no group, data in the page cache. The"
                        + " runs read the same records again.",
        footer = {"", "Examples:", "  benchmarks/compare/run consume --runs 5"})
final class ConsumeScenario implements Callable<Integer> {

    private static final String TOPIC = "consumed";

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();
    @Mixin private BenchmarkClusterOptions cluster = new BenchmarkClusterOptions();
    @Mixin private KafkaBenchmarkOptions kafka = new KafkaBenchmarkOptions();

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "6",
            description = "Default: ${DEFAULT-VALUE}.")
    private int partitions;

    @Option(
            names = "--records",
            paramLabel = "N",
            defaultValue = "0",
            description = "Of the topic; each run reads them all. Default: 1.5 GB.")
    private long records;

    @Option(
            names = "--warm-reads",
            paramLabel = "N",
            defaultValue = "3",
            description =
                    "How often the topic is read before it counts. Default: ${DEFAULT-VALUE}.")
    private int warmReads;

    @Option(
            names = "--group",
            description =
                    "The consumers are members of a consumer group, and commit by themselves.")
    private boolean useGroup;

    private int reads;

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
            var load = new ThroughputWorkload(TOPIC, cluster.recordSize, count);
            for (var system : runner.systems()) {
                session.progress("producing %d records for %s", count, system.name());
                cluster.produce(session, system, load, partitions, runner);
            }
            for (var i = 0; i < warmReads; i++) {
                for (var system : runner.systems()) {
                    session.progress("uncounted read of %s", system.name());
                    consume(runner, system, load);
                }
            }
            var result =
                    runner.alternate(
                            AlternatingRunner.THROUGHPUT_METRICS,
                            (system, number) -> consume(runner, system, load));
            session.print(result.table());
            session.print(runner.idleLines());
            session.print(runner.systems().stream().map(SystemUnderTest::describe).toList());
            var parameters = cluster.toMap(common);
            parameters.put("partitions", partitions);
            parameters.put("records", count);
            parameters.put("warmReads", warmReads);
            parameters.put("group", useGroup);
            session.printJson(runner.toMap("consume", parameters, result));
        }
        return 0;
    }

    /// A group goes on where it got: each run has its own.
    private Map<BenchmarkMetric, Double> consume(
            AlternatingRunner runner, SystemUnderTest system, ThroughputWorkload load) {
        var groupLoad = useGroup ? load.withGroup("run-" + ++reads) : load;
        return runner.measure(system, groupLoad, () -> system.consume(groupLoad));
    }
}
