// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.EverydayLoad;
import dev.weir.compare.load.EverydayLoadGenerator;
import dev.weir.compare.load.KafkaClientLibrary;
import dev.weir.compare.metrics.RateSearch;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/// The `run capacity` benchmark, which finds the highest rate of an [EverydayLoad] at which the
/// latency stays within a bound.
@Command(
        name = "capacity",
        mixinStandardHelpOptions = true,
        description = {
            "Searches for the highest rate of an everyday load at which the end-to-end p99 stays"
                    + " below a bound, to within a tenth. Weir flushes, and Kafka does not.",
            "The result is 0 if the bound is missed at 50 records a second."
        },
        footer = {"", "Example:", "  benchmarks/compare/run capacity --load wide --runs 3"})
final class CapacityScenario implements Callable<Integer> {
    private static final int NODES = BenchmarkClusterOptions.NODES;
    private static final int MIN_RATE = 50;
    private static final int FIRST_RATE = 3_200;

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();

    @Option(
            names = "--load",
            paramLabel = "LOAD",
            defaultValue = "keyed",
            description =
                    "The partitions and clients: keyed has 100 partitions, and wide has 1,000."
                            + " Default: ${DEFAULT-VALUE}.")
    private EverydayLoad load = EverydayLoad.KEYED;

    @Option(
            names = "--p99-ms",
            paramLabel = "MS",
            defaultValue = "100",
            description = "The bound. Default: ${DEFAULT-VALUE}.")
    private double boundMs;

    @Option(
            names = "--node-warm-up-seconds",
            paramLabel = "S",
            defaultValue = "120",
            description = "The unmeasured load on each cluster. Default: ${DEFAULT-VALUE}.")
    private long warmUpSeconds;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            defaultValue = "5",
            description = "The time at each rate. Default: ${DEFAULT-VALUE}.")
    private long seconds;

    @Option(
            names = "--attempts",
            paramLabel = "N",
            defaultValue = "1",
            description =
                    "The trials in which a rate must miss the bound. Use 2 if another process"
                            + " flushes the file system regularly. Default: ${DEFAULT-VALUE}.")
    private int attempts;

    private int topicCount;

    @Override
    public Integer call() {
        if (seconds < 1 || warmUpSeconds < 0 || boundMs <= 0 || attempts < 1) {
            throw new ComparisonException(
                    "use a positive --seconds, --attempts and --p99-ms, and no negative warm-up");
        }
        try (var session = new BenchmarkSession(common)) {
            var weir = session.startWeir(NODES);
            var reference = session.startReference(NODES, new KafkaBenchmarkOptions(), weir.tls());
            var runner = new AlternatingRunner(session, weir, reference);
            for (var system : runner.systems()) {
                session.progress("warm-up of %s: %d s", system.name(), warmUpSeconds);
                try (var clients = connect(system, "warm-up", EverydayLoad.BUSY)) {
                    clients.warmUp(Duration.ofSeconds(warmUpSeconds));
                }
                session.deleteTopic(system, "warm-up");
            }
            var rate = AlternatingRunner.RECORDS_PER_SECOND;
            var result =
                    runner.alternate(
                            List.of(rate),
                            (system, _) -> Map.of(rate, (double) search(session, system)));
            session.print(result.table());
            session.print(List.of(weir.describe(), reference.describe()));
            Map<String, Object> parameters =
                    Map.of(
                            "runs",
                            common.runs,
                            "load",
                            load,
                            "p99Ms",
                            boundMs,
                            "seconds",
                            seconds,
                            "attempts",
                            attempts);
            session.printJson(runner.toMap("capacity", parameters, result));
        }
        return 0;
    }

    private int search(BenchmarkSession session, SystemUnderTest system) {
        var topic = "capacity-" + ++topicCount;
        var duration = Duration.ofSeconds(seconds);
        int highest;
        try (var clients = connect(system, topic, load)) {
            clients.warmUp(duration);
            IntPredicate trial =
                    rate -> {
                        double p99Ms = clients.p99MsAt(rate, duration);
                        session.progress("  %,d records/s: p99 %.0f ms", rate, p99Ms);
                        return p99Ms < boundMs;
                    };
            highest =
                    RateSearch.highest(
                            MIN_RATE,
                            FIRST_RATE,
                            rate -> IntStream.range(0, attempts).anyMatch(_ -> trial.test(rate)));
        }
        session.deleteTopic(system, topic);
        return highest;
    }

    private static EverydayLoadGenerator connect(
            SystemUnderTest system, String topic, EverydayLoad load) {
        boolean isFsync = system instanceof WeirSystemUnderTest;
        system.createTopic(
                new SystemUnderTest.TopicSpec(topic, load.partitions(), NODES, NODES - 1, isFsync));
        return new EverydayLoadGenerator(new KafkaClientLibrary(), system.bootstrap(), topic, load);
    }
}
