// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.address.HostPort;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNodeSettings;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.client.ConnectionConfig;
import dev.weir.testkit.FreePorts;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Administers a [TestCluster] as an operator would: edits the configuration files of its nodes,
/// and runs `weir` commands. If a node hits a fatal error that would halt a real server, the test
/// fails when it closes the cluster.
public final class ClusterOperator {

    private static final Pattern FINDING_CODE = Pattern.compile("(?m)^  ([A-Z_]+): ");
    private final Path directory;
    private final TestCluster cluster;
    private final UUID clusterId = UUID.randomUUID();

    private ClusterOperator(Path directory, TestCluster.Builder builder) {
        this.directory = directory;
        this.cluster = builder.nodes(0).failOnHalt().format();
    }

    /// Begins with a cluster that has no nodes.
    public static ClusterOperator ofEmptyCluster(Path directory) {
        return new ClusterOperator(directory, TestCluster.builder(directory));
    }

    /// Creates the files of a secure cluster with `weir cluster init`. It has the stopped nodes 1
    /// to `count`, of which the first three are voters.
    static ClusterOperator initSecureCluster(Path directory, int count) {
        var hosts =
                Stream.generate(
                                () ->
                                        "127.0.0.1:"
                                                + FreePorts.consecutive(Listener.values().length))
                        .limit(count)
                        .collect(Collectors.joining(","));
        CliRunResult.of("cluster init --hosts " + hosts + " --out " + directory).succeeded();
        var operator =
                new ClusterOperator(
                        directory,
                        TestCluster.builder(directory).adminProfile(directory.resolve("admin")));
        IntStream.rangeClosed(1, count).forEach(operator::adopt);
        return operator;
    }

    /// Returns the cluster, which the caller must close.
    public TestCluster cluster() {
        return cluster;
    }

    /// Formats and starts the initial voters 1 to `count`.
    void startVoters(int count) {
        var ids = IntStream.rangeClosed(1, count).toArray();
        var entries = new ArrayList<String>();
        for (int id : ids) {
            configure(id);
            entries.add(format(id).succeeded().replaceAll("(?s).*voter ", "").strip());
        }
        Arrays.stream(ids).forEach(id -> set(id, "quorum.voters", String.join(",", entries)));
        cluster.start(ids);
    }

    /// Formats and starts ordinary brokers that know only the address of one other node.
    void addBrokers(int bootstrapId, int... ids) {
        for (int id : ids) {
            configure(id);
            set(id, "cluster.bootstrap", get(bootstrapId, "internal.listen.address"));
            format(id).succeeded();
        }
        cluster.start(ids);
    }

    /// Configures nodes 1 to `count`, without formatting or starting them. The first `initialCount`
    /// are in `cluster.initial.nodes`.
    public void configureStatically(int initialCount, int count) {
        IntStream.rangeClosed(1, count).forEach(this::configure);
        var nodes =
                IntStream.rangeClosed(1, initialCount)
                        .mapToObj(id -> id + "@" + get(id, "internal.listen.address"))
                        .collect(Collectors.joining(","));
        for (int id = 1; id <= count; id++) {
            set(id, "cluster.id", clusterId.toString());
            set(id, "cluster.initial.nodes", nodes);
            set(id, "metrics.address", "127.0.0.1:" + FreePorts.next());
        }
    }

    private void configure(int id) {
        var settings = TestNodeSettings.of(id, dataDir(id));
        write(id, settings.entrySet().stream().map(Object::toString));
        adopt(id);
    }

    private void adopt(int id) {
        set(id, "worker.threads", "1");
        cluster.adopt(id, file(id));
    }

    /// Returns the value of a line in a node's configuration file.
    public String get(int id, String key) {
        return read(id).filter(line -> line.startsWith(key + "="))
                .findFirst()
                .orElseThrow()
                .substring(key.length() + 1);
    }

    /// Adds or changes a line of a node's configuration file.
    public void set(int id, String key, String value) {
        unset(id, key);
        write(id, Stream.concat(read(id), Stream.of(key + "=" + value)));
    }

    /// Removes a line from a node's configuration file.
    void unset(int id, String key) {
        write(id, read(id).filter(line -> !line.startsWith(key + "=")));
    }

    private Stream<String> read(int id) {
        try {
            return Files.readAllLines(file(id)).stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void write(int id, Stream<String> lines) {
        try {
            Files.createDirectories(file(id).getParent());
            Files.write(file(id), lines.toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    CliRunResult format(int id) {
        return CliRunResult.of("format --config " + file(id) + " --cluster-id " + clusterId);
    }

    /// Stops a node and takes its disk away.
    public void loseDisk(int id) throws IOException {
        cluster.stop(id);
        Files.move(dataDir(id), directory.resolve("lost-" + UUID.randomUUID()));
    }

    /// Runs a command against any running node, as the administrator if the cluster has one.
    public CliRunResult run(String line) {
        return runAsAdmin(line + " --bootstrap " + cluster.bootstrap());
    }

    /// Runs a command against one node.
    public CliRunResult runOn(int id, String line) {
        return runAsAdmin(line + " --via-bootstrap --bootstrap " + address(id, Listener.CLIENT));
    }

    private CliRunResult runAsAdmin(String line) {
        return CliRunResult.of(
                line + cluster.findAdminProfile().map(path -> " --profile " + path).orElse(""));
    }

    /// Returns the administrator's connection to the running nodes of a secure cluster.
    ConnectionConfig asAdmin() {
        return ConnectionConfig.of(cluster.bootstrap()).withTls(cluster.adminProfile());
    }

    /// Waits until a node sees a leader, and returns its id.
    int leaderSeenBy(int id) {
        var text =
                CliRunResult.await(
                        () -> runOn(id, "cluster quorum"), out -> out.matches("(?s)leader \\d.*"));
        return Integer.parseInt(text.substring("leader ".length(), text.indexOf(',')));
    }

    /// Waits until every running node sees exactly these voters.
    public void awaitVoters(Integer... ids) {
        for (int id : cluster.runningIds()) {
            CliRunResult.await(
                    () -> runOn(id, "cluster quorum"), out -> voters(out).equals(List.of(ids)));
        }
    }

    private static List<Integer> voters(String quorum) {
        return quorum.lines()
                .filter(line -> line.startsWith("voter "))
                .map(line -> Integer.valueOf(line.substring("voter ".length(), line.indexOf('@'))))
                .toList();
    }

    public void awaitHealthy() {
        CliRunResult.await(() -> run("cluster health"), out -> out.startsWith("healthy"));
    }

    /// Waits until the audit log has an event with the given word. The first event creates the
    /// log's topic in the background, which would otherwise race with the next step of a test.
    public void awaitAudited(String word) {
        CliRunResult.await(() -> run("cluster audit " + word), out -> out.contains(word));
    }

    /// Waits until the cluster's health has no findings other than those with the given codes.
    public void awaitHealthyExceptFor(String... codes) {
        CliRunResult.await(
                () -> run("cluster health"),
                out ->
                        out.matches("(?s)(healthy|degraded).*")
                                && FINDING_CODE
                                        .matcher(out)
                                        .results()
                                        .allMatch(
                                                found -> List.of(codes).contains(found.group(1))));
    }

    /// Waits until any one node may be stopped.
    public void awaitReady() {
        run("cluster health --wait --timeout 60").succeeded();
    }

    HostPort address(int id, Listener listener) {
        return cluster.config(id).get(listener.addressKey());
    }

    public Path directory() {
        return directory;
    }

    public Path dataDir(int id) {
        return file(id).resolveSibling("data");
    }

    public Path file(int id) {
        return directory.resolve("node-" + id).resolve("weir.properties");
    }
}
