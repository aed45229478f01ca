// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.KafkaBacklogGenerator;
import dev.weir.compare.load.KafkaClientSecurity;
import dev.weir.compare.load.KafkaConsumeLoadGenerator;
import dev.weir.compare.load.KafkaLatencyLoadGenerator;
import dev.weir.compare.load.KafkaProduceLoadGenerator;
import dev.weir.compare.load.KafkaTransactionLoadGenerator;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/// Runs benchmark workloads with Kafka's Java clients in child processes, against any cluster that
/// supports the Kafka protocol.
///
/// @param bootstrap the bootstrap servers
/// @param security a properties file with the clients' TLS settings, or empty for plaintext
record KafkaClientLauncher(
        ChildProcessManager processes,
        String bootstrap,
        ClientKind client,
        Optional<Path> security) {

    /// The programs that generate the load.
    enum ClientKind {
        /// This harness's load generators, which generate and count records as `weir bench` does.
        SAME,
        /// Kafka's widely used `ProducerPerformance` and `ConsumerPerformance`. The former
        /// regenerates every byte of every record, which adds to the client's CPU time.
        PERF_TOOL
    }

    private static final Pattern SENT =
            Pattern.compile("(\\d+) records sent, ([\\d.]+) records/sec.*");

    private static final List<String> CLIENT_HEAP = List.of("-Xmx512m");

    SystemUnderTest.ThroughputResult produce(SystemUnderTest.ThroughputWorkload load) {
        if (client == ClientKind.SAME) {
            return runLoadGenerator(KafkaProduceLoadGenerator.class, load);
        }
        var result =
                run(
                        "kafka-produce",
                        "org.apache.kafka.tools.ProducerPerformance",
                        "--topic",
                        load.topic(),
                        "--num-records",
                        String.valueOf(load.records()),
                        "--record-size",
                        String.valueOf(load.recordSize()),
                        "--throughput",
                        "-1",
                        "--producer-props",
                        "bootstrap.servers=" + bootstrap,
                        "acks=all",
                        "linger.ms=5",
                        "batch.size=262144",
                        "enable.idempotence=true",
                        "compression.type=none");
        var last =
                result.lines().stream()
                        .map(SENT::matcher)
                        .filter(matcher -> matcher.matches())
                        .reduce((first, second) -> second)
                        .orElseThrow(
                                () ->
                                        new ComparisonException(
                                                "ProducerPerformance reported no total"));
        return new SystemUnderTest.ThroughputResult(
                Long.parseLong(last.group(1)),
                Double.parseDouble(last.group(2)),
                result.cpuSeconds());
    }

    SystemUnderTest.ThroughputResult consume(SystemUnderTest.ThroughputWorkload load) {
        if (client == ClientKind.SAME) {
            return runLoadGenerator(KafkaConsumeLoadGenerator.class, load);
        }
        var group = load.group().isEmpty() ? UUID.randomUUID().toString() : load.group();
        var result =
                run(
                        "kafka-consume",
                        "org.apache.kafka.tools.ConsumerPerformance",
                        "--bootstrap-server",
                        bootstrap,
                        "--group",
                        group,
                        "--topic",
                        load.topic(),
                        "--num-records",
                        String.valueOf(load.records()),
                        "--timeout",
                        "60000");
        // start, end, MB, MB/s, records, records/s, rebalance ms, fetch ms, fetch MB/s, fetch r/s
        var fields = result.lastLine().split(",");
        var records = Long.parseLong(fields[4].strip());
        var fetchSeconds = Long.parseLong(fields[7].strip()) / 1e3;
        return new SystemUnderTest.ThroughputResult(
                records, records / fetchSeconds, result.cpuSeconds());
    }

    SystemUnderTest.LatencyResult latency(SystemUnderTest.LatencyWorkload load) {
        var result =
                run(
                        "kafka-latency",
                        KafkaLatencyLoadGenerator.class.getName(),
                        bootstrap,
                        load.topic(),
                        String.valueOf(load.partitions()),
                        String.valueOf(load.recordSize()),
                        String.valueOf(load.isOneInFlight() ? 0 : load.rate()),
                        String.valueOf(load.warmUpSeconds()),
                        String.valueOf(load.seconds()),
                        load.group());
        var json = WeirSystemUnderTest.parse(result.lastLine());
        return new SystemUnderTest.LatencyResult(
                json.get("records").asLong(),
                json.get("p50").asDouble(),
                json.get("p99").asDouble(),
                json.get("p999").asDouble(),
                json.get("max").asDouble());
    }

    SystemUnderTest.TransactionResult transact(SystemUnderTest.TransactionWorkload load) {
        var result =
                run(
                        "kafka-transactions",
                        KafkaTransactionLoadGenerator.class.getName(),
                        bootstrap,
                        load.topic(),
                        String.valueOf(load.partitions()),
                        String.valueOf(load.recordSize()),
                        String.valueOf(load.rate()),
                        String.valueOf(load.intervalMs()),
                        String.valueOf(load.warmUpSeconds()),
                        String.valueOf(load.seconds()));
        var json = WeirSystemUnderTest.parse(result.lastLine());
        return new SystemUnderTest.TransactionResult(
                json.get("transactions").asLong(),
                json.get("commitP50").asDouble(),
                json.get("commitP99").asDouble(),
                json.get("endToEndP50").asDouble(),
                json.get("endToEndP99").asDouble());
    }

    void writeBacklog(SystemUnderTest.ThroughputWorkload load) {
        run(
                "kafka-backlog",
                KafkaBacklogGenerator.class.getName(),
                bootstrap,
                load.topic(),
                String.valueOf(load.recordSize()),
                String.valueOf(load.records()));
    }

    private SystemUnderTest.ThroughputResult runLoadGenerator(
            Class<?> main, SystemUnderTest.ThroughputWorkload load) {
        var result =
                run(
                        "kafka-client",
                        main.getName(),
                        bootstrap,
                        load.topic(),
                        String.valueOf(load.recordSize()),
                        String.valueOf(load.records()),
                        load.group());
        var json = WeirSystemUnderTest.parse(result.lastLine());
        return new SystemUnderTest.ThroughputResult(
                json.get("records").asLong(),
                json.get("recordsPerSecond").asDouble(),
                result.cpuSeconds());
    }

    private ChildProcessManager.ProcessResult run(String name, String main, String... arguments) {
        var options = new ArrayList<>(CLIENT_HEAP);
        options.addAll(KafkaBenchmarkCluster.JVM_OPTIONS);
        security.ifPresent(
                file -> options.add("-D" + KafkaClientSecurity.FILE_PROPERTY + "=" + file));
        var command = KafkaBenchmarkCluster.javaCommand("log4j2.xml", options);
        command.add(main);
        command.addAll(List.of(arguments));
        if (main.startsWith("org.apache.kafka.tools.")) {
            security.ifPresent(
                    file -> command.addAll(List.of("--command-config", file.toString())));
        }
        return processes.run(name, command, Map.of());
    }
}
