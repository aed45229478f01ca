// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.dev;

import dev.weir.broker.foundation.config.IgnoredSettings;
import dev.weir.broker.foundation.logging.Logging;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.server.ProcessWatcher;
import dev.weir.client.ClientProfile;
import dev.weir.client.ConnectionConfig;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;

/// The `weir dev` command, which runs a local development cluster with one process per node.
///
/// If this process gets SIGKILL, the nodes stop by themselves, but the temporary directory remains.
@Command(
        name = "dev",
        mixinStandardHelpOptions = true,
        description = {
            "Runs a local cluster, one process per node, until SIGTERM or Ctrl-C.",
            "When the cluster is ready, the last line on standard output is JSON:",
            "  {\"ready\":true,\"bootstrap\":..,\"nodes\":[NODE..]}",
            "  NODE is {\"id\":..,\"pid\":..,\"address\":..,\"console\":..,\"dataDir\":..,"
                    + "\"config\":..}",
            "A node that exits is reported but not restarted. Restart it with 'weir server --config"
                    + " FILE', using the file named in the report.",
            "WEIR_ADVERTISED_ADDRESS=HOST:PORT sets the address that the first node advertises to"
                    + " clients. The port is incremented for each further node."
        },
        footer = {
            "",
            "Examples:",
            "  weir dev                                    data is deleted on exit",
            "  weir dev --dir ./weir-data                  data is kept across restarts",
            "  weir dev --dir ./other --base-port 9900     a second cluster beside the first"
        })
public final class DevCommand implements Callable<Integer> {

    private static final int DEFAULT_NODES = 3;

    /// The system property in which `launch.sh` passes the cgroup's memory limit, if there is one.
    private static final String MEMORY_LIMIT_PROPERTY = "weir.memory.limit.mib";

    /// The smallest memory limit for one node, as in `launch.sh`.
    private static final int NODE_MEMORY_MIB = 512;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description =
                    "The number of nodes. Default: 3, or the number in an existing directory.")
    private @Nullable Integer nodes;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description =
                    "The directory for configuration and data. Default: a temporary directory.")
    private @Nullable Path directory;

    @Option(
            names = "--base-port",
            paramLabel = "PORT",
            defaultValue = "9400",
            description =
                    "The first node's client port, incremented for each further node. The quorum,"
                        + " internal, metrics and console ports start 101, 201, 301 and 401 above"
                        + " it. 0 selects free ports. An existing directory keeps its ports."
                        + " Default: ${DEFAULT-VALUE}.")
    private int basePort;

    @Option(
            names = "--config",
            paramLabel = "KEY=VALUE",
            description =
                    "Set a configuration key on all nodes of a new cluster; see"
                            + " docs/reference/configuration.md. May be repeated.")
    private Map<String, String> settings = Map.of();

    @Option(
            names = "--listen",
            paramLabel = "HOST",
            description =
                    "The address of the client ports of a new cluster, such as 0.0.0.0 in a"
                            + " container. Anyone who can reach them has full access. Default:"
                            + " 127.0.0.1.")
    private @Nullable String listenHost;

    @Option(
            names = "--stop-with",
            paramLabel = "PID",
            description = "Stop as on SIGTERM when this process ends, even if it is killed.")
    private @Nullable Long stopWith;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    private volatile boolean isReady;
    private volatile boolean isStopping;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (nodes != null && (nodes < 1 || nodes > DevClusterDirectory.MAX_NODES)) {
            throw new CommandFailedException(
                    "--nodes " + nodes + ": use 1 to " + DevClusterDirectory.MAX_NODES);
        }
        if (basePort < 0 || basePort > DevClusterDirectory.MAX_BASE_PORT) {
            throw new CommandFailedException(
                    "--base-port "
                            + basePort
                            + ": use 0, or 1 to "
                            + DevClusterDirectory.MAX_BASE_PORT);
        }
        requireMemory();
        var environment = new HashMap<>(System.getenv());
        var options = options(environment.remove("WEIR_ADVERTISED_ADDRESS"));
        var isTemporary = directory == null;
        var home = directory == null ? Files.createTempDirectory("weir-dev-") : directory;
        List<Path> configs;
        try {
            configs = DevClusterDirectory.prepare(home, nodes, DEFAULT_NODES, options);
        } catch (RuntimeException e) {
            if (isTemporary) {
                DevClusterDirectory.delete(home);
            }
            throw e;
        }
        var cluster =
                new LocalCluster(configs, SelfLauncher.smallFootprintOptions(System.getenv()));
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> stop(cluster, isTemporary ? home : null), "stop"));
        if (stopWith != null) {
            ProcessWatcher.onExit(stopWith, () -> System.exit(0));
        }
        var err = spec.commandLine().getErr();
        IgnoredSettings.ofKeys(cluster.settings(cluster.ids().getFirst())).stream()
                .filter(ignored -> settings.containsKey(ignored.name()))
                .forEach(ignored -> err.println("warning: " + ignored.message()));
        cluster.start(err, environment);
        for (var id : cluster.ids()) {
            reportExit(id, cluster.node(id), err);
            err.printf("node %d is listening at %s%n", id, describeAddress(cluster, id));
        }
        var console = LocalCluster.console(cluster.settings(cluster.ids().getFirst()));
        if (console != null) {
            err.printf("console: %s%n", console);
        }
        var first = cluster.address(cluster.ids().getFirst());
        err.printf("schema registry: http://%s%n", first);
        if (!first.equals(ConnectionConfig.DEFAULT_BOOTSTRAP_SERVERS)) {
            err.printf("for commands in other terminals: export WEIR_BOOTSTRAP=%s%n", first);
        }
        if (!System.getenv().getOrDefault(ClientProfile.VARIABLE, "").isBlank()) {
            err.println("this cluster does not use TLS; for commands: unset WEIR_PROFILE");
        }
        err.printf(
                isTemporary
                        ? "files are in %s and are deleted on exit; use --dir DIR to keep"
                                + " them%nstop with Ctrl-C%n"
                        : "files are in %s%nstop with Ctrl-C%n",
                home);
        err.flush();
        printReady(cluster);
        // Run until a signal arrives, because the user may restart a killed node by hand.
        new CountDownLatch(1).await();
        return 0;
    }

    /// @param advertisedAddress from the environment; `--config` takes precedence
    private DevClusterDirectory.Options options(@Nullable String advertisedAddress) {
        var all = new HashMap<>(settings);
        if (advertisedAddress != null && !advertisedAddress.isBlank()) {
            all.putIfAbsent("advertised.address", advertisedAddress.strip());
        }
        return new DevClusterDirectory.Options(basePort, listenHost, all);
    }

    private static String describeAddress(LocalCluster cluster, int id) {
        var advertised = cluster.address(id);
        return advertised.equals(cluster.localAddress(id))
                ? advertised
                : cluster.settings(id).listenAddress() + " and advertises " + advertised;
    }

    /// Refuses a cluster whose nodes the kernel could kill for lack of memory.
    private void requireMemory() {
        var limitMib = Long.getLong(MEMORY_LIMIT_PROPERTY);
        if (limitMib == null) {
            return;
        }
        int existing = directory == null ? 0 : DevClusterDirectory.existing(directory).size();
        int count = existing > 0 ? existing : Objects.requireNonNullElse(nodes, DEFAULT_NODES);
        int requiredMib = count * NODE_MEMORY_MIB;
        if (limitMib < requiredMib) {
            throw new CommandFailedException(
                    "the memory limit of %d MiB is too low for %d nodes: raise it to %d MiB, or create a cluster with --nodes 1"
                            .formatted(limitMib, count, requiredMib));
        }
    }

    private void printReady(LocalCluster cluster) {
        var line =
                JsonBuilder.object()
                        .put("ready", true)
                        .put("bootstrap", cluster.address(cluster.ids().getFirst()))
                        .put(
                                "nodes",
                                cluster.ids().stream().map(id -> describe(cluster, id)).toList());
        var out = spec.commandLine().getOut();
        isReady = true;
        out.println(line);
        out.flush();
    }

    private static JsonBuilder describe(LocalCluster cluster, int id) {
        return JsonBuilder.object()
                .put("id", id)
                .put("pid", cluster.node(id).pid())
                .put("address", cluster.address(id))
                .put("console", LocalCluster.console(cluster.settings(id)))
                .put("dataDir", cluster.settings(id).dataDir().toString())
                .put("config", cluster.config(id).toString());
    }

    private void reportExit(int id, LocalNodeProcess node, PrintWriter err) {
        var _ =
                node.onExit()
                        .thenAccept(
                                code -> {
                                    if (isStopping) {
                                        return;
                                    }
                                    err.printf(
                                            "node %d (pid %d) exited with code %d and is not"
                                                + " restarted; start it with: weir server --config"
                                                + " %s%n",
                                            id, node.pid(), code, node.config());
                                    err.flush();
                                });
    }

    /// Stops the cluster from the shutdown hook. The exit code is 0 after a clean stop.
    private void stop(LocalCluster cluster, @Nullable Path temporary) {
        isStopping = true;
        var running = cluster.ids().stream().filter(cluster::isRunning).toList();
        cluster.stopAll();
        var failed = running.stream().filter(id -> cluster.node(id).hasFailed()).toList();
        var err = spec.commandLine().getErr();
        for (var id : isReady ? failed : List.<Integer>of()) {
            err.printf("error: node %d failed to stop: %s%n", id, cluster.node(id).lastLogLine());
        }
        err.flush();
        if (temporary != null) {
            DevClusterDirectory.delete(temporary);
        }
        if (isReady) {
            Logging.flushAndHalt(failed.isEmpty() ? 0 : 1);
        }
    }
}
