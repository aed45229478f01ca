// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The `run queue` benchmark, which measures how fast the workers of a share group accept a
/// backlog.
@Command(
        name = "queue",
        mixinStandardHelpOptions = true,
        description = {
            "Fills a topic once, and reads it with a new share group in each run. Both systems are"
                + " loaded by KafkaShareConsumer, and a record counts when its acceptance is"
                + " confirmed. Weir flushes acknowledgements before it confirms them; Kafka does so"
                + " only with --kafka-fsync.",
            "A run ends early if the topic has too few records. Each run prints its measured time."
        },
        footer = {
            "",
            "Examples:",
            "  benchmarks/compare/run queue --record-size 100 --heap 1g",
            "  benchmarks/compare/run queue --records-per-poll 1 --kafka-fsync"
        })
final class QueueScenario extends ClusterScenario {
    private static final String TOPIC = "jobs";

    @Option(
            names = "--workers",
            paramLabel = "N",
            defaultValue = "16",
            description = "The number of consumers. Default: ${DEFAULT-VALUE}.")
    private int workers;

    @Option(
            names = "--records-per-poll",
            paramLabel = "N",
            split = ",",
            defaultValue = "1,500",
            description = "The values of max.poll.records to measure. Default: ${DEFAULT-VALUE}.")
    private List<Integer> pollSizes = List.of();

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
                    "The number of records in the topic, or 0 for 1.5 GB. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int records;

    @Option(
            names = "--warm-up-seconds",
            paramLabel = "S",
            defaultValue = "15",
            description = "The warm-up time of each client process. Default: ${DEFAULT-VALUE}.")
    private long warmUpSeconds;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            defaultValue = "15",
            description = "The measured time of each run. Default: ${DEFAULT-VALUE}.")
    private long seconds;

    QueueScenario() {
        super("queue");
    }

    @Override
    void validate() {
        if (workers < 1
                || partitions < 1
                || seconds < 1
                || pollSizes.stream().anyMatch(size -> size < 1)) {
            throw new ComparisonException(
                    "use --workers, --records-per-poll, --partitions and --seconds of 1 or more");
        }
        records = Math.toIntExact(OptionDefaults.records(records, cluster.recordSize));
        cluster.setDefaultDurability("fsync");
        kafka.useKafkaClientsForWeir();
        if (cluster.isKafkaFsync) {
            // Kafka stores acknowledgements in an internal topic, which has the broker's defaults.
            kafka.config = new ArrayList<>(kafka.config);
            kafka.config.addFirst("log.flush.interval.messages=1");
        }
    }

    @Override
    List<String> weirSettings() {
        return List.of("share.groups.enable=true");
    }

    @Override
    boolean printsIdleUsage() {
        return false;
    }

    @Override
    ComparisonResult compare(
            BenchmarkSession session, AlternatingRunner runner, Map<String, Object> parameters) {
        parameters.put("workers", workers);
        parameters.put("partitions", partitions);
        parameters.put("records", records);
        parameters.put("warmUpSeconds", warmUpSeconds);
        parameters.put("seconds", seconds);
        var backlog = new SystemUnderTest.ThroughputWorkload(TOPIC, cluster.recordSize, records);
        for (var system : runner.systems()) {
            session.progress("writing %d records to %s", records, system.name());
            session.checkDisk(backlog.gigabytes() * BenchmarkClusterOptions.NODES);
            system.createTopic(cluster.topic(system, TOPIC, partitions));
            system.kafkaClients().writeBacklog(backlog);
            AlternatingRunner.checkStored(system, backlog);
        }
        return runner.alternate(
                pollSizes.stream().map(QueueScenario::rateAt).toList(),
                (system, _) -> measure(session, system));
    }

    private static BenchmarkMetric rateAt(int pollSize) {
        return new BenchmarkMetric(
                "poll" + pollSize + "RecordsPerSecond", "records/s at " + pollSize, 0);
    }

    private Map<BenchmarkMetric, Double> measure(BenchmarkSession session, SystemUnderTest system) {
        var rates = new HashMap<BenchmarkMetric, Double>();
        for (int pollSize : pollSizes) {
            var result =
                    system.kafkaClients()
                            .work(
                                    new SystemUnderTest.QueueWorkload(
                                            TOPIC,
                                            records,
                                            workers,
                                            pollSize,
                                            warmUpSeconds,
                                            seconds));
            session.progress(
                    "%s at %d per poll: %d records in %.1f s, %d unconfirmed",
                    system.name(),
                    pollSize,
                    result.records(),
                    result.seconds(),
                    result.unconfirmed());
            rates.put(rateAt(pollSize), result.records() / result.seconds());
        }
        return rates;
    }
}
