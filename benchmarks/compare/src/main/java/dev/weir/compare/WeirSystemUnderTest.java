// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// Weir as a benchmark target, controlled only through its command line: `weir dev` runs the
/// cluster, or `weir cluster init` and `weir server` with TLS, and `weir bench` generates the load.
final class WeirSystemUnderTest implements SystemUnderTest {

    /// The name of the measured build in the results.
    static final String NAME = "weir";

    private static final ObjectMapper JSON = new ObjectMapper();

    private final ChildProcessManager processes;
    private final String name;
    private final String binary;
    private final String version;
    private final List<String> settings;
    private final Map<String, String> environment;
    private final SortedMap<Integer, Long> pids = new TreeMap<>();
    private final Map<Integer, Path> configs = new HashMap<>();
    private final List<Path> dataDirectories = new ArrayList<>();
    private final Map<String, String> topicIds = new HashMap<>();
    private final Optional<SecureClusterFiles> tls;
    private @Nullable KafkaClientLauncher kafka;

    /// Starts a cluster and waits until it is ready.
    ///
    /// @param binary the path of the `weir` binary
    /// @param extraEnvironment additional environment variables for all of its processes
    /// @param settings `key=value` settings for all nodes
    /// @param directory the data directory; its last component is the system's name in the results
    WeirSystemUnderTest(
            ChildProcessManager processes,
            String binary,
            Map<String, String> extraEnvironment,
            List<String> settings,
            int nodes,
            Path directory,
            boolean usesTls) {
        this.processes = processes;
        this.name = directory.getFileName().toString();
        this.binary = binary;
        this.settings = settings;
        // This also unpacks the binary on first use.
        this.version =
                String.join(
                        ", ",
                        processes
                                .run("weir-version", List.of(binary, "--version"), extraEnvironment)
                                .lines());
        environment = new HashMap<>(extraEnvironment);
        if (usesTls) {
            tls =
                    Optional.of(
                            SecureClusterFiles.create(
                                    processes, binary, environment, nodes, directory));
            startServers(tls.get(), nodes);
        } else {
            tls = Optional.empty();
            startDev(nodes, directory);
        }
    }

    private void startServers(SecureClusterFiles files, int nodes) {
        environment.put("WEIR_PROFILE", files.adminProfile().toString());
        environment.put("WEIR_BOOTSTRAP", files.bootstrap());
        for (int id = 1; id <= nodes; id++) {
            configs.put(id, files.nodeDirectory(id).resolve("weir.properties"));
            dataDirectories.add(files.nodeDirectory(id).resolve("data"));
            startServer(id);
        }
        run("cluster", "health", "--wait");
    }

    private void startServer(int id) {
        var config = configs.get(id);
        var command = withSettings("--override", binary, "server", "--config", config.toString());
        pids.put(
                id,
                processes.start(command, environment, config.resolveSibling("server.log")).pid());
    }

    /// Returns a command line with one `option` for each node setting.
    private List<String> withSettings(String option, String... command) {
        var all = new ArrayList<>(List.of(command));
        settings.forEach(setting -> all.addAll(List.of(option, setting)));
        return all;
    }

    private void startDev(int nodes, Path directory) {
        environment.put("WEIR_PROFILE", "");
        var dev =
                processes.startPiped(
                        withSettings(
                                "--config",
                                binary,
                                "dev",
                                "--nodes",
                                String.valueOf(nodes),
                                "--dir",
                                directory.toString(),
                                "--base-port",
                                "0"),
                        environment,
                        directory.resolveSibling(name + "-dev.err"));
        var ready = readyLine(dev);
        for (var node : ready.get("nodes")) {
            pids.put(node.get("id").asInt(), node.get("pid").asLong());
            configs.put(node.get("id").asInt(), Path.of(node.get("config").asText()));
            dataDirectories.add(Path.of(node.get("dataDir").asText()));
        }
        environment.put("WEIR_BOOTSTRAP", ready.get("bootstrap").asText());
    }

    /// Rebuilds Weir if the sources have changed and starts the resulting binary. It avoids the
    /// `weir` wrapper script, which scans all sources on every invocation.
    static WeirSystemUnderTest buildAndStart(
            ChildProcessManager processes,
            Map<String, String> extraEnvironment,
            List<String> settings,
            int nodes,
            Path directory,
            boolean usesTls) {
        var root = Path.of(System.getProperty("weir.root", ".")).toAbsolutePath();
        processes.run(
                "weir-build", List.of(root.resolve("weir").toString(), "--version"), Map.of());
        var target = root.resolve("broker-node/target");
        var environment = new HashMap<>(extraEnvironment);
        environment.put("WEIR_CACHE_DIR", target.resolve("unpacked").toString());
        return new WeirSystemUnderTest(
                processes,
                target.resolve("weir").toString(),
                environment,
                settings,
                nodes,
                directory,
                usesTls);
    }

    /// Switches this system to Kafka's clients for all later workloads.
    WeirSystemUnderTest withKafkaClients(KafkaClientLauncher.ClientKind client) {
        kafka =
                new KafkaClientLauncher(
                        processes,
                        bootstrap(),
                        client,
                        tls.map(SecureClusterFiles::kafkaClientSettings));
        return this;
    }

    /// Returns the cluster's certificates, or empty if it uses plaintext.
    Optional<SecureClusterFiles> tls() {
        return tls;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String describe() {
        return "%s (%s), %d nodes%s%s"
                .formatted(
                        version,
                        binary,
                        pids.size(),
                        tls.isPresent() ? " with TLS" : "",
                        kafka == null ? "" : ", loaded by Kafka's clients");
    }

    @Override
    public List<Long> nodePids() {
        return List.copyOf(pids.values());
    }

    @Override
    public void createTopic(TopicSpec topic) {
        var created =
                run(
                        "topic",
                        "create",
                        topic.name(),
                        "--partitions",
                        String.valueOf(topic.partitions()),
                        "--replication-factor",
                        String.valueOf(topic.replicas()),
                        "--config",
                        "durability=" + (topic.isFsync() ? "fsync" : "replicated"),
                        "--config",
                        "min.insync.replicas=" + topic.minInSync(),
                        "--output",
                        "json");
        topicIds.put(topic.name(), parse(created.lastLine()).get("topicId").asText());
        awaitInSync(topic.name());
    }

    private void awaitInSync(String topic) {
        WaitUtils.until(
                "all replicas of " + topic + " in sync",
                () ->
                        stream(describeTopic(topic).get("partitions"))
                                .allMatch(
                                        partition ->
                                                partition.get("isr").size()
                                                                == partition.get("replicas").size()
                                                        && !partition.get("leader").isNull()));
    }

    @Override
    public String bootstrap() {
        return environment.get("WEIR_BOOTSTRAP");
    }

    @Override
    public Runnable kill(int node) {
        var process = ProcessHandle.of(pids.get(node)).orElseThrow();
        process.destroyForcibly();
        WaitUtils.until("node " + node + " exited", () -> !process.isAlive());
        return () -> startServer(node);
    }

    /// Returns the `metrics.address` of each node.
    List<String> metricsAddresses() throws IOException {
        var addresses = new ArrayList<String>();
        for (var file : configs.values()) {
            var config = new Properties();
            try (var reader = Files.newBufferedReader(file)) {
                config.load(reader);
            }
            addresses.add(config.getProperty("metrics.address"));
        }
        return addresses;
    }

    Path dataDirectory(int node) {
        return dataDirectories.get(node - 1);
    }

    /// Formats the empty data directory of a stopped node.
    void format(int node, String clusterId) {
        run("format", "--config", configs.get(node).toString(), "--cluster-id", clusterId);
    }

    /// Makes a node with a new data directory a voter again.
    void replaceVoter(int node) {
        run("cluster", "replace-voter", String.valueOf(node));
    }

    @Override
    public Runnable killLeader(String topic) {
        int leader = describeTopic(topic).get("partitions").get(0).get("leader").asInt();
        var start = kill(leader);
        return () -> {
            start.run();
            awaitInSync(topic);
        };
    }

    @Override
    public void deleteTopic(String topic) {
        run("topic", "delete", topic);
        var id = topicIds.remove(topic);
        WaitUtils.untilFilesDeleted(dataDirectories, dashed(id) + "-");
    }

    @Override
    public long storedRecords(String topic) {
        return stream(describeTopic(topic).get("partitions"))
                .mapToLong(partition -> partition.get("highWatermark").asLong())
                .sum();
    }

    @Override
    public ThroughputResult produce(ThroughputWorkload load) {
        if (kafka != null) {
            return kafka.produce(load);
        }
        return toThroughputResult(
                bench(
                        "produce",
                        load,
                        "--acks",
                        "all",
                        "--linger-ms",
                        "5",
                        "--batch-bytes",
                        "262144",
                        "--compression",
                        "none"));
    }

    @Override
    public ThroughputResult consume(ThroughputWorkload load) {
        if (kafka != null) {
            return kafka.consume(load);
        }
        return toThroughputResult(bench("consume", load, "--group=" + load.group()));
    }

    @Override
    public KafkaClientLauncher kafkaClients() {
        if (kafka == null) {
            throw new IllegalStateException("the scenario has not selected Kafka's clients");
        }
        return kafka;
    }

    @Override
    public LatencyResult latency(LatencyWorkload load) {
        if (kafka != null) {
            return kafka.latency(load);
        }
        var arguments = new ArrayList<>(List.of("bench", "latency", "--topic", load.topic()));
        arguments.addAll(List.of("--record-size", String.valueOf(load.recordSize())));
        arguments.addAll(List.of("--warm-up-seconds", String.valueOf(load.warmUpSeconds())));
        arguments.addAll(List.of("--seconds", String.valueOf(load.seconds())));
        arguments.addAll(List.of("--acks", "all", "--linger-ms", "0", "--group=" + load.group()));
        if (load.isOneInFlight()) {
            arguments.add("--one-in-flight");
        } else {
            arguments.addAll(List.of("--rate", String.valueOf(load.rate())));
        }
        var json = parse(run(arguments.toArray(String[]::new)).lastLine());
        var latency = json.get("latencyMs");
        return new LatencyResult(
                json.get("records").asLong(),
                latency.get("p50").asDouble(),
                latency.get("p99").asDouble(),
                latency.get("p999").asDouble(),
                latency.get("max").asDouble());
    }

    /// Runs `weir bench` with a workload and returns its output and CPU time.
    ChildProcessManager.ProcessResult bench(
            String subcommand, ThroughputWorkload load, String... extraOptions) {
        var arguments = new ArrayList<>(List.of("bench", subcommand, "--topic", load.topic()));
        arguments.addAll(List.of("--records", String.valueOf(load.records())));
        arguments.addAll(List.of("--record-size", String.valueOf(load.recordSize())));
        arguments.addAll(List.of(extraOptions));
        return run(arguments.toArray(String[]::new));
    }

    static JsonNode parse(String line) {
        try {
            return JSON.readTree(line);
        } catch (JsonProcessingException e) {
            throw new ComparisonException("expected a JSON line, but got: " + line, e);
        }
    }

    private static ThroughputResult toThroughputResult(ChildProcessManager.ProcessResult result) {
        var json = parse(result.lastLine());
        return new ThroughputResult(
                json.get("records").asLong(),
                json.get("recordsPerSecond").asDouble(),
                result.cpuSeconds());
    }

    private JsonNode describeTopic(String topic) {
        return parse(run("topic", "describe", topic, "--output", "json").lastLine());
    }

    private ChildProcessManager.ProcessResult run(String... arguments) {
        var command = new ArrayList<>(List.of(binary));
        command.addAll(List.of(arguments));
        return processes.run("weir-" + arguments[0] + "-" + arguments[1], command, environment);
    }

    private static JsonNode readyLine(Process dev) {
        try {
            var reader = dev.inputReader();
            for (var line = reader.readLine(); line != null; line = reader.readLine()) {
                if (line.startsWith("{\"ready\"")) {
                    return parse(line);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        throw new ComparisonException("weir dev did not start: see its .err file in --dir");
    }

    private static Stream<JsonNode> stream(JsonNode array) {
        return StreamSupport.stream(array.spliterator(), false);
    }

    /// Formats a topic id with dashes, as in directory names.
    private static String dashed(String id) {
        return id.contains("-")
                ? id
                : id.replaceFirst("(.{8})(.{4})(.{4})(.{4})(.{12})", "$1-$2-$3-$4-$5");
    }
}
