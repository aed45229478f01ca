// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.BrokerNode;
import dev.weir.broker.TestNode;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.security.Authenticator;
import dev.weir.broker.security.Authorizer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Runs nodes in the test's JVM from configuration files, which are formatted with `weir format` as
/// an operator would. Restarts read the files again.
final class ConfiguredCluster implements AutoCloseable {
    private final Path directory;
    private final UUID clusterId = UUID.randomUUID();
    private final Map<Integer, Map<String, String>> settings = new TreeMap<>();
    private final Map<Integer, BrokerNode> running = new ConcurrentSkipListMap<>();
    private final List<String> halts = new CopyOnWriteArrayList<>();

    ConfiguredCluster(Path directory) {
        this.directory = directory;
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
        start(ids);
    }

    /// Formats and starts ordinary brokers that know only the address of one other node.
    void addBrokers(int bootstrapId, int... ids) {
        for (int id : ids) {
            configure(id);
            set(id, "cluster.bootstrap", get(bootstrapId, "internal.listen.address"));
            format(id).succeeded();
        }
        start(ids);
    }

    /// Configures nodes 1 to `count`, without formatting or starting them. The first `initialCount`
    /// are in `cluster.initial.nodes`.
    void configureStatically(int initialCount, int count) {
        IntStream.rangeClosed(1, count).forEach(this::configure);
        var nodes =
                IntStream.rangeClosed(1, initialCount)
                        .mapToObj(id -> id + "@" + get(id, "internal.listen.address"))
                        .collect(Collectors.joining(","));
        for (int id = 1; id <= count; id++) {
            set(id, "cluster.id", clusterId.toString());
            set(id, "cluster.initial.nodes", nodes);
            set(id, "metrics.address", "127.0.0.1:" + TestNode.freePort());
        }
    }

    private void configure(int id) {
        settings.put(id, new TreeMap<>());
        set(id, "node.id", String.valueOf(id));
        set(id, "data.dir", dataDir(id).toString());
        set(id, "console.enable", "false");
        set(id, "worker.threads", "1");
        for (var key :
                List.of("listen.address", "internal.listen.address", "quorum.listen.address")) {
            set(id, key, "127.0.0.1:" + TestNode.freePort());
        }
    }

    String get(int id, String key) {
        return Objects.requireNonNull(Objects.requireNonNull(settings.get(id)).get(key));
    }

    /// Changes a line of a node's configuration file.
    void set(int id, String key, String value) {
        var own = Objects.requireNonNull(settings.get(id));
        own.put(key, value);
        try {
            Files.write(file(id), own.entrySet().stream().map(Object::toString).toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    CliRunResult format(int id) {
        return CliRunResult.of("format --config " + file(id) + " --cluster-id " + clusterId);
    }

    /// Starts nodes concurrently, and waits until they are ready.
    void start(int... ids) {
        Arrays.stream(ids)
                .mapToObj(
                        id ->
                                CompletableFuture.runAsync(
                                        () -> startNode(id), Thread::startVirtualThread))
                .toList()
                .forEach(started -> started.orTimeout(90, TimeUnit.SECONDS).join());
    }

    private void startNode(int id) {
        var node = launch(id);
        node.awaitReady();
        running.put(id, node);
    }

    /// Starts nodes, and returns once their listeners are open.
    void startWithoutWaiting(int... ids) {
        Arrays.stream(ids).forEach(id -> running.put(id, launch(id)));
    }

    private BrokerNode launch(int id) {
        return BrokerNode.launch(
                BrokerConfig.load(file(id)),
                (reason, cause) -> halts.add(id + ": " + reason + ": " + cause),
                Authenticator.NONE,
                Authorizer.ALLOW_ALL);
    }

    /// Shuts nodes down, one after another.
    void stop(int... ids) {
        for (int id : ids) {
            Objects.requireNonNull(running.remove(id)).close();
        }
    }

    /// Stops a node and takes its disk away.
    void loseDisk(int id) throws IOException {
        stop(id);
        Files.move(dataDir(id), directory.resolve("lost-" + UUID.randomUUID()));
    }

    /// Returns the client addresses of the running nodes.
    String bootstrap() {
        return running.keySet().stream()
                .map(id -> get(id, "listen.address"))
                .collect(Collectors.joining(","));
    }

    /// Runs a command against any running node.
    CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap " + bootstrap());
    }

    /// Runs a command against one node.
    CliRunResult runOn(int id, String line) {
        return CliRunResult.of(line + " --via-bootstrap --bootstrap " + get(id, "listen.address"));
    }

    /// Waits until a node sees a leader, and returns its id.
    int leaderSeenBy(int id) {
        var text =
                CliRunResult.await(
                        () -> runOn(id, "cluster quorum"), out -> out.matches("(?s)leader \\d.*"));
        return Integer.parseInt(text.substring("leader ".length(), text.indexOf(',')));
    }

    /// Waits until every running node sees exactly these voters.
    void awaitVoters(Integer... ids) {
        for (int id : running.keySet()) {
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

    /// Waits until a node asks to halt, and shuts it down.
    ///
    /// @return the reason
    String awaitHalt(int id) {
        var reason =
                CliRunResult.await(
                        () -> new CliRunResult(0, String.join("\n", halts), ""),
                        out -> out.startsWith(id + ": "));
        stop(id);
        halts.clear();
        return reason;
    }

    /// Removes a line from a node's configuration file.
    void unset(int id, String key) {
        Objects.requireNonNull(settings.get(id)).remove(key);
        set(id, "node.id", String.valueOf(id));
    }

    void awaitHealthy() {
        CliRunResult.await(() -> run("cluster health"), out -> out.startsWith("healthy"));
    }

    Path dataDir(int id) {
        return directory.resolve("data-" + id);
    }

    Path file(int id) {
        return directory.resolve("node-" + id + ".properties");
    }

    @Override
    public void close() {
        running.values().stream()
                .map(node -> CompletableFuture.runAsync(node::close, Thread::startVirtualThread))
                .toList()
                .forEach(CompletableFuture::join);
        running.clear();
        assertThat(halts).isEmpty();
    }
}
