// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.AvroOrderClients;
import dev.weir.compare.load.EverydayLoad;
import dev.weir.compare.load.EverydayLoadGenerator;
import dev.weir.compare.load.KafkaClientLibrary;
import dev.weir.compare.metrics.MeasurementSeries;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.IntStream;

/// The `run validation` benchmark, which measures the CPU cost of schema validation.
///
/// The cost is smaller than the differences between two clusters, or between two minutes on one
/// machine. The benchmark therefore keeps one cluster, topic and set of clients, changes the
/// topic's setting every few seconds, and compares only intervals of the same round.
@Command(
        name = "validation",
        mixinStandardHelpOptions = true,
        description = {
            "Runs an everyday load with Avro records on one Weir cluster, while the topic"
                    + " alternates between value.schema.validation=none, id and payload.",
            "Prints the nodes' CPU time per record, and its mean change with two standard errors."
                    + " Each run has six rounds, one for each order of the three settings."
        })
final class ValidationScenario implements Callable<Integer> {
    private static final int NODES = BenchmarkClusterOptions.NODES;
    private static final String TOPIC = "orders";
    private static final List<String> LEVELS = List.of("none", "id", "payload");
    private static final int ROUNDS_PER_RUN = 6;

    /// The unmeasured load after a change, during which the nodes apply it.
    private static final Duration SWITCH_TIME = Duration.ofMillis(400);

    /// The measurements of one interval.
    private record Sample(double cpuMicrosPerRecord, double recordsPerSecond, double idlePercent) {}

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();

    @Option(
            names = "--load",
            paramLabel = "LOAD",
            defaultValue = "keyed",
            description = "One of ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private EverydayLoad load = EverydayLoad.KEYED;

    @Option(
            names = "--warm-up-rounds",
            paramLabel = "N",
            defaultValue = "24",
            description = "The number of unmeasured rounds. Default: ${DEFAULT-VALUE}.")
    private int warmUpRounds;

    @Option(
            names = "--interval-ms",
            paramLabel = "MS",
            defaultValue = "1500",
            description = "The measured time per setting and round. Default: ${DEFAULT-VALUE}.")
    private long intervalMs;

    @Override
    public Integer call() throws ExecutionException, InterruptedException {
        if (intervalMs < 100 || warmUpRounds < 0) {
            throw new ComparisonException(
                    "use --interval-ms 100 or more, and --warm-up-rounds 0 or more");
        }
        try (var session = new BenchmarkSession(common)) {
            var weir = session.startWeir(NODES);
            weir.createTopic(
                    new SystemUnderTest.TopicSpec(
                            TOPIC, load.partitions(), NODES, NODES - 1, true));
            int id =
                    RegistryRestClient.of(weir).register(TOPIC + "-value", AvroOrderClients.SCHEMA);
            var library = new AvroOrderClients(new KafkaClientLibrary(), id, load.recordBytes());
            try (var admin = Admin.create(Map.of("bootstrap.servers", weir.bootstrap()));
                    var clients =
                            new EverydayLoadGenerator(library, weir.bootstrap(), TOPIC, load)) {
                var samples = alternate(session, weir, admin, clients);
                switchTo("id", admin, clients);
                requireRejection(weir, id + 1);
                switchTo("payload", admin, clients);
                requireRejection(weir, id);
                clients.awaitReceived();
                report(session, weir, samples);
            }
        }
        return 0;
    }

    private Map<String, List<Sample>> alternate(
            BenchmarkSession session,
            SystemUnderTest weir,
            Admin admin,
            EverydayLoadGenerator clients)
            throws ExecutionException, InterruptedException {
        var samples = new HashMap<String, List<Sample>>();
        var order = new ArrayList<>(LEVELS);
        for (int round = -warmUpRounds; round < common.runs * ROUNDS_PER_RUN; round++) {
            for (var level : round % 2 == 0 ? order : order.reversed()) {
                switchTo(level, admin, clients);
                var sample = measure(weir, clients);
                session.progress(
                        "round %d %-8s %.1f CPU us per record",
                        round, level, sample.cpuMicrosPerRecord);
                if (round >= 0) {
                    samples.computeIfAbsent(level, _ -> new ArrayList<>()).add(sample);
                }
            }
            Collections.rotate(order, 1);
        }
        return samples;
    }

    private static void switchTo(String level, Admin admin, EverydayLoadGenerator clients)
            throws ExecutionException, InterruptedException {
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
        var change =
                new AlterConfigOp(
                        new ConfigEntry("value.schema.validation", level),
                        AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(topic, List.of(change))).all().get();
        clients.warmUp(SWITCH_TIME);
    }

    /// Starts and ends without records in flight, which would distort a short interval.
    private Sample measure(SystemUnderTest weir, EverydayLoadGenerator clients) {
        clients.awaitReceived();
        long sentBefore = clients.sentRecords();
        var ticksBefore = MachineCpuTicks.read();
        double cpuBefore = CpuTime.seconds(weir.nodePids());
        clients.measure(Duration.ofMillis(intervalMs));
        clients.awaitReceived();
        long records = clients.sentRecords() - sentBefore;
        double cpuSeconds = CpuTime.seconds(weir.nodePids()) - cpuBefore;
        return new Sample(
                cpuSeconds * 1e6 / Math.max(1, records),
                records * 1e3 / intervalMs,
                MachineCpuTicks.read().idlePercentSince(ticksBefore));
    }

    /// Proves that the setting takes effect, with a record that has a schema id but no payload.
    private static void requireRejection(SystemUnderTest weir, int schemaId)
            throws ExecutionException, InterruptedException {
        Map<String, Object> config = Map.of("bootstrap.servers", weir.bootstrap());
        var value = ByteBuffer.allocate(1 + Integer.BYTES).putInt(1, schemaId).array();
        try (var producer =
                new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>(TOPIC, value)).get();
            throw new ComparisonException("the topic accepted an invalid record");
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof InvalidRecordException)) {
                throw e;
            }
        }
    }

    private void report(
            BenchmarkSession session, SystemUnderTest weir, Map<String, List<Sample>> samples) {
        var json = new LinkedHashMap<String, Object>();
        json.put("scenario", "validation");
        json.put(
                "parameters",
                Map.of(
                        "load",
                        load.toString(),
                        "runs",
                        common.runs,
                        "intervalMs",
                        intervalMs,
                        "warmUpRounds",
                        warmUpRounds));
        json.put("machine", MachineInfo.describe(session.directory()));
        json.put(weir.name(), weir.describe());
        session.print(List.of("setting   records/s  idle %  CPU us/record  change %"));
        var baseline = series(samples.get("none"), Sample::cpuMicrosPerRecord);
        for (var level : LEVELS) {
            var cpu = series(samples.get(level), Sample::cpuMicrosPerRecord);
            var rate = series(samples.get(level), Sample::recordsPerSecond);
            var idle = series(samples.get(level), Sample::idlePercent);
            var change = Change.between(baseline.values(), cpu.values());
            session.print(
                    List.of(
                            "%-8s %10.0f %7.0f %14.1f  %+.1f +/- %.1f"
                                    .formatted(
                                            level,
                                            rate.median(),
                                            idle.median(),
                                            cpu.median(),
                                            change.percent,
                                            change.marginPercent)));
            json.put(
                    level,
                    Map.of(
                            "cpuMicrosPerRecord",
                            cpu.toMap(),
                            "recordsPerSecond",
                            rate.toMap(),
                            "idlePercent",
                            idle.toMap(),
                            "change",
                            change));
        }
        json.put("verified", true);
        session.printJson(json);
    }

    private static MeasurementSeries series(List<Sample> samples, Function<Sample, Double> value) {
        return new MeasurementSeries(samples.stream().map(value).toList());
    }

    /// The geometric mean of the ratios of paired measurements, as a change in percent.
    ///
    /// @param marginPercent two standard errors, which is about a 95% confidence interval
    record Change(double percent, double marginPercent) {

        static Change between(List<Double> before, List<Double> after) {
            int count = before.size();
            var logs =
                    IntStream.range(0, count)
                            .mapToDouble(i -> Math.log(after.get(i) / before.get(i)))
                            .toArray();
            double mean = Arrays.stream(logs).sum() / count;
            double squares = Arrays.stream(logs).map(each -> Math.pow(each - mean, 2)).sum();
            double standardError = Math.sqrt(squares / (count - 1) / count);
            return new Change(100 * Math.expm1(mean), 100 * Math.expm1(2 * standardError));
        }
    }
}
