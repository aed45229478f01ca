// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.KafkaQueueClient;
import dev.weir.compare.load.RabbitQueueClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/// The `run queue` benchmark, which measures how fast workers accept a backlog of records with the
/// share groups of Weir and Kafka, and with RabbitMQ's quorum queues.
@Command(
        name = "queue",
        mixinStandardHelpOptions = true,
        description = {
            "Measures how many records per second workers accept from Weir, Kafka and RabbitMQ, and"
                    + " how soon Weir delivers the records of a killed worker again.",
            "Weir and RabbitMQ flush acknowledgements; Kafka does so only with --kafka-fsync."
                    + " Weir's gRPC client needs './mvnw package' first, and RabbitMQ must be"
                    + " installed."
        },
        footer = {
            "",
            "Examples:",
            "  benchmarks/compare/run queue --heap 1g --runs 3 --kafka-fsync",
            "  benchmarks/compare/run queue --systems weir --prefetch 1 --kills 0"
        })
final class QueueScenario implements Callable<Integer> {
    private static final String TOPIC = "jobs";
    private static final int NODES = BenchmarkClusterOptions.NODES;

    /// Erlang compiles code when it loads it, so RabbitMQ needs no long warm-up.
    private static final double MAX_RABBITMQ_WARM_UP_SECONDS = 6;

    private enum QueueSystem {
        WEIR,
        KAFKA,
        RABBITMQ
    }

    private enum Protocol {
        GRPC,
        KAFKA
    }

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();

    @Option(
            names = "--systems",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "weir,kafka,rabbitmq",
            description = "The systems to measure. Default: ${DEFAULT-VALUE}.")
    private List<QueueSystem> systems = List.of();

    @Option(
            names = "--weir-clients",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "grpc,kafka",
            description =
                    "The clients for Weir: its own Worker (grpc), or KafkaShareConsumer (kafka)."
                            + " Default: ${DEFAULT-VALUE}.")
    private List<Protocol> weirClients = List.of();

    @Option(
            names = "--workers",
            paramLabel = "N",
            defaultValue = "16",
            description = "The number of workers. Default: ${DEFAULT-VALUE}.")
    private int workers;

    @Option(
            names = "--prefetch",
            paramLabel = "N",
            split = ",",
            defaultValue = "1,500",
            description =
                    "The numbers of records that a worker asks for in advance. Default:"
                            + " ${DEFAULT-VALUE}.")
    private List<Integer> prefetches = List.of();

    @Option(
            names = "--record-size",
            paramLabel = "BYTES",
            defaultValue = "100",
            description = "The size of each record value. Default: ${DEFAULT-VALUE}.")
    private int recordSize;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "6",
            description = "The number of partitions on Weir and Kafka. Default: ${DEFAULT-VALUE}.")
    private int partitions;

    @Option(
            names = "--records",
            paramLabel = "N",
            defaultValue = "2000000",
            description = "The backlog on Weir and Kafka. Default: ${DEFAULT-VALUE}.")
    private int records;

    @Option(
            names = "--rabbitmq-records",
            paramLabel = "N",
            defaultValue = "500000",
            description =
                    "The backlog on RabbitMQ, which is refilled before each run. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int rabbitRecords;

    @Option(
            names = "--rabbitmq-queues",
            paramLabel = "N",
            defaultValue = "1",
            description =
                    "The number of quorum queues among which the workers are divided. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int rabbitQueues;

    @Option(
            names = "--rabbitmq-server",
            paramLabel = "FILE",
            defaultValue = "/usr/lib/rabbitmq/bin/rabbitmq-server",
            description = "RabbitMQ's start script. Default: ${DEFAULT-VALUE}.")
    private Path rabbitServer;

    @Option(
            names = "--node-warm-up-seconds",
            paramLabel = "S",
            defaultValue = "80",
            description =
                    "The unmeasured load on each Weir or Kafka cluster before the first run."
                            + " Default: ${DEFAULT-VALUE}.")
    private double nodeWarmUpSeconds;

    @Option(
            names = "--warm-up-seconds",
            paramLabel = "S",
            defaultValue = "1",
            description = "The unmeasured time of each run. Default: ${DEFAULT-VALUE}.")
    private double warmUpSeconds;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            defaultValue = "5",
            description = "The measured time of each run. Default: ${DEFAULT-VALUE}.")
    private double seconds;

    @Option(
            names = "--kills",
            paramLabel = "N",
            defaultValue = "5",
            description =
                    "The number of gRPC workers to kill on Weir after the runs. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int kills;

    @Option(
            names = "--kafka-fsync",
            description = "Make Kafka flush every batch, including those of acknowledgements.")
    private boolean isKafkaFsync;

    @Option(
            names = "--kafka-config",
            paramLabel = "KEY=VALUE",
            description = "Add this line to every server.properties.")
    private List<String> kafkaConfig = new ArrayList<>();

    private final List<QueueTarget> targets = new ArrayList<>();
    private final List<String> descriptions = new ArrayList<>();
    private final QueueResults results = new QueueResults();

    @Override
    public Integer call() throws IOException {
        validate();
        try (var session = new BenchmarkSession(common)) {
            var kafka = kafkaOptions();
            var weir = systems.contains(QueueSystem.WEIR) ? session.startWeir(NODES, kafka) : null;
            if (weir != null) {
                addShareGroups(session, weir);
            }
            if (systems.contains(QueueSystem.KAFKA) || common.baselineBinary != null) {
                addShareGroups(session, session.startReference(NODES, kafka, Optional.empty()));
            }
            if (systems.contains(QueueSystem.RABBITMQ)) {
                addQuorumQueues(session);
            }
            measureAll(session);
            if (weir != null && kills > 0) {
                var trial = new RedeliveryTrial(session, weir);
                for (int kill = 1; kill <= kills; kill++) {
                    session.progress("kill %d %s", kill, results.addRedelivery(trial.measureMs()));
                }
            }
            report(session);
        }
        return 0;
    }

    private void validate() {
        if (workers < 1
                || partitions < 1
                || rabbitQueues < 1
                || seconds < 1
                || Collections.min(prefetches) < 1) {
            throw new ComparisonException(
                    "use --workers, --prefetch, --partitions, --rabbitmq-queues and --seconds of 1"
                            + " or more");
        }
        if (recordSize < Integer.BYTES) {
            throw new ComparisonException("use a --record-size of 4 or more");
        }
        if (systems.contains(QueueSystem.RABBITMQ) && !Files.isExecutable(rabbitServer)) {
            throw new ComparisonException(
                    "cannot run "
                            + rabbitServer
                            + ": install rabbitmq-server, or use --systems weir,kafka");
        }
    }

    private KafkaBenchmarkOptions kafkaOptions() {
        var options = new KafkaBenchmarkOptions();
        options.useKafkaClientsForWeir();
        options.config = new ArrayList<>(kafkaConfig);
        if (isKafkaFsync) {
            // Kafka stores acknowledgements in an internal topic, which has the broker's defaults.
            options.config.addFirst("log.flush.interval.messages=1");
        }
        return options;
    }

    private void addShareGroups(BenchmarkSession session, SystemUnderTest system) {
        boolean isWeir = system instanceof WeirSystemUnderTest;
        var backlog = new SystemUnderTest.ThroughputWorkload(TOPIC, recordSize, records);
        session.progress("writing %d records to %s", records, system.name());
        session.checkDisk(backlog.gigabytes() * NODES);
        system.createTopic(
                new SystemUnderTest.TopicSpec(
                        TOPIC,
                        partitions,
                        NODES,
                        BenchmarkClusterOptions.MIN_IN_SYNC,
                        isWeir || isKafkaFsync));
        system.kafkaClients().writeBacklog(backlog);
        AlternatingRunner.checkStored(system, backlog);
        descriptions.add(system.describe());
        var protocols = isWeir ? weirClients : List.of(Protocol.KAFKA);
        for (var protocol : protocols) {
            var client =
                    switch (protocol) {
                        case GRPC -> WeirClientLoader.loadQueueClient(system.bootstrap(), TOPIC);
                        case KAFKA -> new KafkaQueueClient(system.bootstrap(), TOPIC);
                    };
            var name = system.name() + (protocol == Protocol.GRPC ? "-grpc" : "");
            var target = new QueueTarget(name, system.nodePids(), client, records / partitions);
            warmUp(session, target, nodeWarmUpSeconds / protocols.size());
            targets.add(target);
        }
    }

    private void addQuorumQueues(BenchmarkSession session) throws IOException {
        session.progress("starting %d RabbitMQ nodes", NODES);
        var cluster =
                new RabbitBenchmarkCluster(
                        session.processes(), rabbitServer, session.directory().resolve("rabbitmq"));
        int perQueue = rabbitRecords / rabbitQueues;
        var client = new RabbitQueueClient(cluster.amqpPorts(), rabbitQueues, perQueue, recordSize);
        session.progress("writing %d records to rabbitmq", rabbitRecords);
        client.prepare("warm-up");
        cluster.awaitReplicas(rabbitQueues);
        descriptions.add("RabbitMQ %s, %d nodes".formatted(client.serverVersion(), NODES));
        var target = new QueueTarget("rabbitmq", cluster.pids(), client, perQueue);
        warmUp(session, target, Math.min(nodeWarmUpSeconds, MAX_RABBITMQ_WARM_UP_SECONDS));
        targets.add(target);
    }

    private void warmUp(BenchmarkSession session, QueueTarget target, double totalSeconds) {
        session.progress("warm-up of %s: %.0f s", target.name(), totalSeconds);
        // The JIT compiler needs many requests, which the smallest prefetch sends soonest.
        double secondsEach = totalSeconds / 2 / prefetches.size();
        for (int prefetch : prefetches.reversed()) {
            double extraSeconds = prefetch == Collections.min(prefetches) ? totalSeconds / 2 : 0;
            target.measure(
                    new QueueTarget.Workload(workers, prefetch, 0, 0, secondsEach + extraSeconds));
        }
    }

    /// Reverses the order after each run, so that drift in the machine's speed affects all targets.
    private void measureAll(BenchmarkSession session) {
        for (int run = 1; run <= common.runs; run++) {
            for (int prefetch : prefetches) {
                var load =
                        new QueueTarget.Workload(
                                workers, prefetch, common.settleMs, warmUpSeconds, seconds);
                for (var target : run % 2 == 1 ? targets : targets.reversed()) {
                    var line = results.addRun(target.name(), prefetch, target.measure(load));
                    session.progress("run %d %s", run, line);
                }
            }
        }
    }

    private void report(BenchmarkSession session) {
        var parameters = new LinkedHashMap<String, Object>();
        parameters.put("runs", common.runs);
        parameters.put("workers", workers);
        parameters.put("recordSize", recordSize);
        parameters.put("partitions", partitions);
        parameters.put("records", records);
        parameters.put("rabbitQueues", rabbitQueues);
        parameters.put("rabbitRecords", rabbitRecords);
        parameters.put("nodeWarmUpSeconds", nodeWarmUpSeconds);
        parameters.put("warmUpSeconds", warmUpSeconds);
        parameters.put("seconds", seconds);
        parameters.put("kafkaConfig", kafkaConfig);
        parameters.put("kafkaFsync", isKafkaFsync);
        var json = new LinkedHashMap<String, Object>();
        json.put("scenario", "queue");
        json.put("parameters", parameters);
        json.put("machine", MachineInfo.describe(session.directory()));
        json.put("systems", descriptions);
        json.put("metrics", results.toMap());
        session.print(results.lines());
        session.print(descriptions);
        session.printJson(json);
    }
}
