// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.SystemUnderTest.ThroughputWorkload;
import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.Map;

/// The `run consume` benchmark, which measures the maximum throughput of one consumer on a freshly
/// produced topic.
@Command(
        name = "consume",
        mixinStandardHelpOptions = true,
        description =
                "Measures the maximum throughput of one consumer that reads all partitions of a"
                    + " topic from the beginning and decodes every record. The data is in the page"
                    + " cache, and every run reads the same records. No group is used by default.",
        footer = {"", "Examples:", "  benchmarks/compare/run consume --runs 5"})
final class ConsumeScenario extends ClusterScenario {

    private static final String TOPIC = "consumed";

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
            description =
                    "The number of records in the topic; each run reads all of them. Default: 1.5"
                            + " GB of records.")
    private long records;

    @Option(
            names = "--warm-reads",
            paramLabel = "N",
            defaultValue = "3",
            description =
                    "The number of unmeasured reads of the topic before the first run. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int warmReads;

    @Option(
            names = "--group",
            description = "Consume as a member of a consumer group, with auto-commit.")
    private boolean useGroup;

    private int reads;

    ConsumeScenario() {
        super("consume");
    }

    @Override
    ComparisonResult compare(
            BenchmarkSession session, AlternatingRunner runner, Map<String, Object> parameters) {
        var count = OptionDefaults.records(records, cluster.recordSize);
        var load = new ThroughputWorkload(TOPIC, cluster.recordSize, count);
        for (var system : runner.systems()) {
            session.progress("producing %d records for %s", count, system.name());
            cluster.produce(session, system, load, partitions, runner);
        }
        for (var i = 0; i < warmReads; i++) {
            for (var system : runner.systems()) {
                session.progress("warm-up read of %s", system.name());
                consume(runner, system, load);
            }
        }
        parameters.put("partitions", partitions);
        parameters.put("records", count);
        parameters.put("warmReads", warmReads);
        parameters.put("group", useGroup);
        return runner.alternate(
                AlternatingRunner.THROUGHPUT_METRICS,
                (system, number) -> consume(runner, system, load));
    }

    /// Runs one consumer. With `--group`, each run uses a new group, because a group resumes from
    /// its committed offsets.
    private Map<BenchmarkMetric, Double> consume(
            AlternatingRunner runner, SystemUnderTest system, ThroughputWorkload load) {
        var groupLoad = useGroup ? load.withGroup("run-" + ++reads) : load;
        return runner.measure(system, groupLoad, () -> system.consume(groupLoad));
    }
}
