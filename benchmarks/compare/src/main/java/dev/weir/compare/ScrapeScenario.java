// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.EverydayLoad;
import dev.weir.compare.load.EverydayLoadGenerator;
import dev.weir.compare.load.KafkaClientLibrary;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;

/// The `run scrape` benchmark, which measures what Prometheus costs a cluster with many topics and
/// groups.
@Command(
        name = "scrape",
        mixinStandardHelpOptions = true,
        description = {
            "Runs the keyed load on three Weir nodes that have many topics and lagging groups. It"
                    + " alternates runs of 15 seconds without scrapes, with the default series, and"
                    + " with kafka-exporter's series too."
        })
final class ScrapeScenario implements Callable<Integer> {

    private static final int NODES = BenchmarkClusterOptions.NODES;
    private static final Duration RUN = Duration.ofSeconds(15);

    /// Slightly longer than a node caches the cluster's status.
    private static final Duration WARM_UP_INTERVAL = Duration.ofMillis(1_500);

    /// @param path empty for no scrapes
    private record Mode(String name, String path) {}

    private static final Mode EXPORTER =
            new Mode("kafka-exporter", "/metrics?include=kafka-exporter");
    private static final Mode DEFAULT = new Mode("default", "/metrics");
    private static final List<Mode> MODES = List.of(new Mode("none", ""), DEFAULT, EXPORTER);

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();

    @Option(
            names = "--topics",
            paramLabel = "N",
            defaultValue = "1000",
            description =
                    "The number of topics, each with one partition and one group. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int topics;

    @Option(
            names = "--node-warm-up-seconds",
            paramLabel = "S",
            defaultValue = "120",
            description =
                    "The unmeasured load and scrapes before the first run. Default:"
                            + " ${DEFAULT-VALUE}.")
    private long warmUpSeconds;

    @Option(
            names = "--scrapes",
            paramLabel = "N",
            defaultValue = "10",
            description =
                    "The scrapes of each node in a run, at most 10. The cost of a single one is"
                            + " smaller than the noise. Default: ${DEFAULT-VALUE}.")
    private int scrapes;

    @Option(
            names = "--idle",
            description =
                    "Run no load, and compare a cluster that has never been scraped with one scrape"
                        + " in 15 seconds. This includes the work that nodes do between scrapes.")
    private boolean isIdle;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Map<String, List<Double>> results = new LinkedHashMap<>();
    private List<String> addresses = List.of();

    @Override
    public Integer call() throws Exception {
        if (scrapes < 1 || scrapes > 10) {
            throw new ComparisonException("--scrapes must be between 1 and 10");
        }
        try (var session = new BenchmarkSession(common);
                http) {
            var weir = session.startWeir(NODES);
            addresses = weir.metricsAddresses();
            session.progress("creating %d topics and groups", topics);
            populate(weir.bootstrap());
            if (isIdle) {
                measureIdle(weir);
            } else {
                measureUnderLoad(session, weir);
            }
            results.forEach(
                    (name, values) ->
                            session.print(
                                    List.of(
                                            name
                                                    + ": "
                                                    + values.stream()
                                                            .sorted()
                                                            .map(Math::round)
                                                            .toList())));
            var json = new LinkedHashMap<String, Object>(results);
            json.put("scenario", "scrape");
            json.put("machine", MachineInfo.describe(session.directory()));
            json.put("weir", weir.describe());
            session.printJson(json);
        }
        return 0;
    }

    private void populate(String bootstrap) throws ExecutionException, InterruptedException {
        var config = Map.<String, Object>of("bootstrap.servers", bootstrap);
        var names = IntStream.range(0, topics).mapToObj(n -> "topic-" + n).toList();
        try (var admin = Admin.create(config);
                var producer =
                        new KafkaProducer<>(
                                config, new StringSerializer(), new StringSerializer())) {
            admin.createTopics(
                            names.stream()
                                    .map(name -> new NewTopic(name, 1, (short) NODES))
                                    .toList())
                    .all()
                    .get();
            var commits = new ArrayList<KafkaFuture<Void>>();
            for (var name : names) {
                var _ = producer.send(new ProducerRecord<>(name, "unread"));
                var offsets = Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(0));
                commits.add(admin.alterConsumerGroupOffsets("group-of-" + name, offsets).all());
            }
            for (var commit : commits) {
                commit.get();
            }
        }
    }

    /// The first scrape starts a periodic measurement of the time lag, so the modes cannot
    /// alternate.
    private void measureIdle(WeirSystemUnderTest weir) throws InterruptedException {
        Thread.sleep(RUN.multipliedBy(2));
        runIdle(weir, MODES.getFirst());
        long warmUpScrapes = Duration.ofSeconds(warmUpSeconds).dividedBy(WARM_UP_INTERVAL);
        for (long i = 0; i < warmUpScrapes; i++) {
            var scraped = scrapeAll(DEFAULT);
            Thread.sleep(WARM_UP_INTERVAL);
            scraped.join();
        }
        for (int round = 0; round < common.runs; round++) {
            runIdle(weir, DEFAULT);
        }
    }

    /// Runs for two intervals, which is the period of the time lag's measurement.
    private void runIdle(WeirSystemUnderTest weir, Mode mode) throws InterruptedException {
        double beforeSeconds = CpuTime.seconds(weir.nodePids());
        for (int i = 0; i < 2; i++) {
            var scraped = mode.path.isEmpty() ? null : scrapeAll(mode);
            Thread.sleep(RUN);
            if (scraped != null) {
                add(mode.name + ": duration of a scrape, ms", scraped.join().elapsedMs);
            }
        }
        double cpuSeconds = CpuTime.seconds(weir.nodePids()) - beforeSeconds;
        add(mode.name + ": CPU time of the idle nodes in 15 s, ms", cpuSeconds * 1_000 / 2);
    }

    private void measureUnderLoad(BenchmarkSession session, WeirSystemUnderTest weir) {
        var load = EverydayLoad.KEYED;
        weir.createTopic(
                new SystemUnderTest.TopicSpec("keyed", load.partitions(), NODES, NODES - 1, true));
        try (var clients =
                new EverydayLoadGenerator(
                        new KafkaClientLibrary(), weir.bootstrap(), "keyed", load)) {
            session.progress("warm-up: %d s", warmUpSeconds);
            long warmUpScrapes = Duration.ofSeconds(warmUpSeconds).dividedBy(WARM_UP_INTERVAL);
            for (long i = 0; i < warmUpScrapes; i++) {
                var scraped = scrapeAll(EXPORTER);
                clients.warmUp(WARM_UP_INTERVAL);
                scraped.join();
            }
            var order = new ArrayList<>(MODES);
            for (int round = 0; round < common.runs; round++) {
                order.forEach(mode -> run(weir, clients, mode));
                Collections.rotate(order, 1);
            }
            clients.awaitReceived();
        }
    }

    private void run(WeirSystemUnderTest weir, EverydayLoadGenerator clients, Mode mode) {
        double beforeSeconds = CpuTime.seconds(weir.nodePids());
        for (int i = 0; i < scrapes; i++) {
            var scraped = mode.path.isEmpty() ? null : scrapeAll(mode);
            clients.warmUp(RUN.dividedBy(scrapes));
            if (scraped != null) {
                add(mode.name + ": duration of a scrape, ms", scraped.join().elapsedMs);
                results.put(mode.name + ": series", List.of((double) scraped.join().series));
            }
        }
        double cpuSeconds = CpuTime.seconds(weir.nodePids()) - beforeSeconds;
        add(mode.name + ": CPU time of the nodes in a run, ms", cpuSeconds * 1_000);
    }

    /// @param elapsedMs the time until the last node had responded
    private record Scrape(double elapsedMs, long series) {}

    private CompletableFuture<Scrape> scrapeAll(Mode mode) {
        long startNs = System.nanoTime();
        var responses = new ArrayList<CompletableFuture<HttpResponse<String>>>();
        for (var address : addresses) {
            var request = HttpRequest.newBuilder(URI.create("http://" + address + mode.path));
            responses.add(http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()));
        }
        return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> {
                            double elapsedMs = (System.nanoTime() - startNs) / 1e6;
                            var lines =
                                    responses.stream().flatMap(each -> each.join().body().lines());
                            return new Scrape(
                                    elapsedMs, lines.filter(line -> !line.startsWith("#")).count());
                        });
    }

    private void add(String name, double value) {
        results.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
    }
}
