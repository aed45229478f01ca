// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.dev;

import dev.weir.address.HostPort;
import dev.weir.address.ServerSockets;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.node.NodeDirectories;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.file.PrivateDirectories;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Creates and manages the directory of a local development cluster. Each node has a subdirectory
/// `node-N` with its `weir.properties`, `data` and `server.log`.
public final class DevClusterDirectory {

    /// The maximum number of nodes. With more, the port ranges of different listeners would
    /// overlap.
    static final int MAX_NODES = 99;

    /// The largest base port for which all derived ports are valid.
    static final int MAX_BASE_PORT = 65_535 - 400 - MAX_NODES;

    private static final String LOOPBACK = "127.0.0.1";
    private static final int PORT_KINDS = 5;
    private static final int PORTS_PER_KIND = 100;
    private static final String CONFIG_NAME = "weir.properties";
    private static final String DRAFT_NAME = CONFIG_NAME + ".new";

    private DevClusterDirectory() {}

    /// The configuration of a new cluster.
    ///
    /// @param basePort the first node's client port, incremented for each further node. The quorum,
    ///   internal, metrics and console ports start 101, 201, 301 and 401 above it. 0 selects free
    ///   ports
    /// @param listenHost the host of the client listeners; null for loopback
    /// @param settings configuration keys and values for all nodes, which replace generated ones.
    ///   The port of `advertised.address` is incremented for each further node
    public record Options(
            int basePort, @Nullable String listenHost, Map<String, String> settings) {}

    /// Prepares a cluster directory without extra settings.
    public static List<Path> prepare(
            Path directory, @Nullable Integer nodes, int defaultNodes, int basePort) {
        return prepare(directory, nodes, defaultNodes, new Options(basePort, null, Map.of()));
    }

    /// Returns the nodes' configuration files in node id order, first creating and formatting the
    /// nodes if the directory has none. An existing cluster keeps its nodes, ports and data.
    ///
    /// @param nodes the number of nodes; null to use the existing number, or `defaultNodes` for a
    ///   new cluster
    /// @throws CommandFailedException if the existing cluster has a different number of nodes or is
    ///   incomplete, or if it has other settings or another host than those given
    public static List<Path> prepare(
            Path directory, @Nullable Integer nodes, int defaultNodes, Options options) {
        var root = directory.toAbsolutePath().normalize();
        try {
            var existing = existing(root);
            if (existing.isEmpty()) {
                return create(root, nodes == null ? defaultNodes : nodes, options);
            }
            if (nodes != null && nodes != existing.size()) {
                throw new CommandFailedException(
                        "%s contains a cluster of %d node(s): omit --nodes, or use another directory"
                                .formatted(root, existing.size()));
            }
            if (!matches(existing.getFirst(), options)) {
                throw new CommandFailedException(
                        "%s is already configured, and differs from --config, --listen or WEIR_ADVERTISED_ADDRESS: edit node-*/%s, or use another directory"
                                .formatted(root, CONFIG_NAME));
            }
            return existing;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns whether a node's file already has the options, so that a container can restart with
    /// the same command.
    private static boolean matches(Path config, Options options) throws IOException {
        var host = options.listenHost();
        var lines = Files.readAllLines(config);
        return options.settings().entrySet().stream()
                        .allMatch(
                                setting ->
                                        lines.contains(setting.getKey() + "=" + setting.getValue()))
                && (host == null || host.equals(BrokerConfig.load(config).listenAddress().host()));
    }

    /// Returns the configuration files of the nodes in `root`, in node id order.
    static List<Path> existing(Path root) {
        var configs = new ArrayList<Path>();
        for (var id = 1; id <= MAX_NODES; id++) {
            var config = nodeDirectory(root, id).resolve(CONFIG_NAME);
            if (Files.exists(config)) {
                if (configs.size() != id - 1) {
                    throw new CommandFailedException(
                            "%s contains node %d but not node %d: use another directory"
                                    .formatted(root, id, configs.size() + 1));
                }
                configs.add(config);
            }
        }
        return configs;
    }

    /// Creates and formats all nodes. The first node's configuration file is put in place last,
    /// when all nodes are complete, so that an interrupted creation is not mistaken for a finished
    /// cluster.
    private static List<Path> create(Path root, int nodes, Options options) throws IOException {
        var ports =
                options.basePort() == 0 ? freePorts(nodes) : portsFrom(options.basePort(), nodes);
        var clusterId = UUID.randomUUID();
        var voters = new ArrayList<String>();
        for (var id = 1; id <= nodes; id++) {
            var nodeDirectory = nodeDirectory(root, id);
            if (Files.exists(nodeDirectory.resolve(DRAFT_NAME))) {
                delete(nodeDirectory);
            }
            PrivateDirectories.create(nodeDirectory);
            var draft = nodeDirectory.resolve(DRAFT_NAME);
            // The settings may contain secrets.
            Files.createFile(draft, PrivateDirectories.fileAttributes(draft));
            Files.writeString(draft, configText(id, nodes, ports.get(id - 1), options));
            voters.add(new NodeDirectories(BrokerConfig.load(draft)).format(clusterId).toString());
        }
        for (var id = 1; id <= nodes; id++) {
            Files.writeString(
                    nodeDirectory(root, id).resolve(DRAFT_NAME),
                    "quorum.voters=" + String.join(",", voters) + "\n",
                    StandardOpenOption.APPEND);
        }
        for (var id = nodes; id >= 1; id--) {
            var nodeDirectory = nodeDirectory(root, id);
            Files.move(nodeDirectory.resolve(DRAFT_NAME), nodeDirectory.resolve(CONFIG_NAME));
        }
        return existing(root);
    }

    private static Path nodeDirectory(Path root, int id) {
        return root.resolve("node-" + id);
    }

    /// Divides the cores among the event loops of all nodes. More loops than cores cannot run in
    /// parallel, and only wake each other (ADR 0054).
    static Map<String, Integer> threadSettings(int cores, int nodes) {
        int loops = Math.ceilDiv(cores, nodes);
        return loops < cores ? Map.of("event.loop.threads", loops) : Map.of();
    }

    private static String configText(int id, int nodes, NodePorts ports, Options options) {
        var listenAddress =
                new HostPort(
                        Objects.requireNonNullElse(options.listenHost(), LOOPBACK), ports.client());
        var settings = new LinkedHashMap<String, Object>();
        settings.put("node.id", id);
        settings.put("data.dir", "data");
        settings.put("listen.address", listenAddress);
        settings.put("quorum.listen.address", new HostPort(LOOPBACK, ports.quorum()));
        settings.put("internal.listen.address", new HostPort(LOOPBACK, ports.internal()));
        settings.put("metrics.address", new HostPort(LOOPBACK, ports.metrics()));
        settings.put("console.address", new HostPort(LOOPBACK, ports.console()));
        settings.put("auto.create.topics.enable", true);
        settings.put("remote.storage.file.enable", true);
        if (!options.settings().containsKey("worker.threads")) {
            settings.putAll(threadSettings(Runtime.getRuntime().availableProcessors(), nodes));
        }
        if (listenAddress.isWildcard()) {
            settings.put("advertised.address", new HostPort(LOOPBACK, ports.client()));
        }
        if (!listenAddress.isLoopback()) {
            settings.put("insecure.listeners", "client");
        }
        settings.putAll(new TreeMap<>(options.settings()));
        // Validate first, so that an error does not name a file that the user never wrote.
        var texts = new LinkedHashMap<String, String>();
        settings.forEach((key, value) -> texts.put(key, value.toString()));
        var config = BrokerConfig.of(texts);
        if (id > 1 && options.settings().containsKey("advertised.address")) {
            settings.put("advertised.address", advertisedAddress(config.advertisedAddress(), id));
        }
        var text =
                new StringBuilder(
                        "# Written by 'weir dev'. docs/reference/configuration.md lists every"
                                + " key.\n");
        settings.forEach((key, value) -> text.append(key).append('=').append(value).append('\n'));
        return text.toString();
    }

    private static HostPort advertisedAddress(HostPort first, int id) {
        try {
            return new HostPort(first.host(), first.port() + id - 1);
        } catch (IllegalArgumentException e) {
            throw new CommandFailedException(
                    "advertised.address=%s leaves no port for node %d: use a lower port"
                            .formatted(first, id),
                    e);
        }
    }

    /// The ports of one node.
    private record NodePorts(int client, int quorum, int internal, int metrics, int console) {}

    private static List<NodePorts> portsFrom(int basePort, int nodes) {
        return IntStream.rangeClosed(1, nodes)
                .mapToObj(
                        id ->
                                new NodePorts(
                                        basePort + id - 1,
                                        basePort + PORTS_PER_KIND + id,
                                        basePort + 2 * PORTS_PER_KIND + id,
                                        basePort + 3 * PORTS_PER_KIND + id,
                                        basePort + 4 * PORTS_PER_KIND + id))
                .toList();
    }

    private static List<NodePorts> freePorts(int nodes) {
        var sockets = new ArrayList<ServerSocket>();
        try {
            for (var i = 0; i < nodes * PORT_KINDS; i++) {
                sockets.add(ServerSockets.bind(LOOPBACK, 0));
            }
            var ports = sockets.stream().map(ServerSocket::getLocalPort).toList();
            return IntStream.range(0, nodes)
                    .mapToObj(i -> ports.subList(i * PORT_KINDS, (i + 1) * PORT_KINDS))
                    .map(
                            nodePorts ->
                                    new NodePorts(
                                            nodePorts.get(0),
                                            nodePorts.get(1),
                                            nodePorts.get(2),
                                            nodePorts.get(3),
                                            nodePorts.get(4)))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            sockets.forEach(DevClusterDirectory::close);
        }
    }

    /// Checks that the node's ports can be bound.
    ///
    /// @throws CommandFailedException if one is in use
    static void checkPortsAreFree(BrokerConfig config) {
        var addresses = new ArrayList<HostPort>();
        addresses.add(config.listenAddress());
        addresses.add(config.quorumListenAddress());
        addresses.add(config.internalListenAddress());
        for (var optional : Arrays.asList(config.metricsAddress(), config.consoleAddress())) {
            if (optional != null) {
                addresses.add(optional);
            }
        }
        for (var address : addresses) {
            try {
                ServerSockets.bind(address.host(), address.port()).close();
            } catch (IOException e) {
                throw new CommandFailedException(
                        address
                                + " is in use: stop the process that listens there, or choose other"
                                + " ports with --base-port and a new --dir",
                        e);
            }
        }
    }

    /// Deletes a directory tree, ignoring failures.
    public static void delete(Path directory) {
        try (var paths = Files.walk(directory)) {
            for (var path : paths.sorted(Comparator.reverseOrder()).collect(Collectors.toList())) {
                Files.deleteIfExists(path);
            }
        } catch (IOException | UncheckedIOException e) {
            // A leftover temporary directory must not fail the command.
        }
    }

    private static void close(ServerSocket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
