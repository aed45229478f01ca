// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.BrokerNode;
import dev.weir.broker.TestNode;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.HostPort;
import dev.weir.broker.config.Listener;
import dev.weir.client.ConnectionConfig;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Runs the nodes of a secure cluster in the test's JVM, from the files of `weir cluster init`.
final class InitializedCluster implements AutoCloseable {
    private final Path root;
    private final Map<Integer, BrokerNode> running = new ConcurrentSkipListMap<>();
    private final List<String> halts = new CopyOnWriteArrayList<>();

    /// Creates the files of nodes 1 to `count`, of which the first three are voters.
    InitializedCluster(Path root, int count) {
        this.root = root;
        var hosts =
                Stream.generate(() -> "127.0.0.1:" + freePortRange())
                        .limit(count)
                        .collect(Collectors.joining(","));
        CliRunResult.of("cluster init --hosts " + hosts + " --out " + root).succeeded();
        IntStream.rangeClosed(1, count).forEach(id -> addSetting(id, "worker.threads=1"));
    }

    /// Returns the first of as many consecutive free ports as a node has listeners.
    private static int freePortRange() {
        int first = TestNode.freePort();
        for (int count = 1; count < Listener.values().length; count++) {
            int next = TestNode.freePort();
            if (next != first + count) {
                first = next;
                count = 0;
            }
        }
        return first;
    }

    /// Adds a line to a node's configuration file.
    void addSetting(int id, String line) {
        try {
            Files.writeString(file(id), line + "\n", StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path file(int id) {
        return root.resolve("node-" + id).resolve("weir.properties");
    }

    BrokerConfig config(int id) {
        return BrokerConfig.load(file(id));
    }

    HostPort address(int id, Listener listener) {
        return config(id).get(listener.addressKey());
    }

    Path root() {
        return root;
    }

    Path adminProfile() {
        return root.resolve("admin");
    }

    /// Starts nodes concurrently, and waits until they are ready.
    void start(int... ids) {
        Arrays.stream(ids)
                .mapToObj(
                        id ->
                                CompletableFuture.runAsync(
                                        () ->
                                                running.put(
                                                        id,
                                                        BrokerNode.start(
                                                                config(id),
                                                                (reason, cause) ->
                                                                        halts.add(
                                                                                id + ": " + reason
                                                                                        + ": "
                                                                                        + cause))),
                                        Thread::startVirtualThread))
                .toList()
                .forEach(started -> started.orTimeout(90, TimeUnit.SECONDS).join());
    }

    /// Shuts nodes down concurrently.
    void stop(int... ids) {
        Arrays.stream(ids)
                .mapToObj(id -> Objects.requireNonNull(running.remove(id)))
                .map(node -> CompletableFuture.runAsync(node::close, Thread::startVirtualThread))
                .toList()
                .forEach(CompletableFuture::join);
    }

    BrokerNode node(int id) {
        return Objects.requireNonNull(running.get(id));
    }

    /// Returns the client addresses of the running nodes.
    String bootstrap() {
        return running.values().stream()
                .map(node -> "127.0.0.1:" + node.port())
                .collect(Collectors.joining(","));
    }

    /// Returns the administrator's connection to the running nodes.
    ConnectionConfig asAdmin() {
        return ConnectionConfig.of(bootstrap()).withTls(adminProfile());
    }

    /// Runs a command as the administrator.
    CliRunResult run(String line) {
        return CliRunResult.of(
                line + " --profile " + adminProfile() + " --bootstrap " + bootstrap());
    }

    void awaitReady() {
        run("cluster health --wait --timeout 60").succeeded();
    }

    @Override
    public void close() {
        stop(running.keySet().stream().mapToInt(id -> id).toArray());
        assertThat(halts).isEmpty();
    }
}
