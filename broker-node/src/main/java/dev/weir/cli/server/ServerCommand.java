// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import dev.weir.broker.BrokerNode;
import dev.weir.broker.NodeSupervisor;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.ConfigException;
import dev.weir.broker.foundation.config.IgnoredSettings;
import dev.weir.broker.foundation.logging.Logging;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.node.NodeDirectories;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.outbound.OutboundConfigException;
import dev.weir.outbound.OutboundHttp;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.InputStream;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;

/// The `weir server` command, which runs one node in the foreground until it receives a signal.
@Command(
        name = "server",
        mixinStandardHelpOptions = true,
        description = {
            "Runs one node until SIGTERM or Ctrl-C, then shuts it down cleanly.",
            "The node's directories must have been formatted with 'weir format', unless"
                + " cluster.initial.nodes is set. It logs to standard error, and prints one line of"
                + " JSON on standard output when it is ready:",
            "  {\"ready\":true,\"id\":..,\"pid\":..,\"address\":..}"
        },
        footer = {
            "",
            "Examples:",
            "  weir server --config weir.properties",
            "  weir server --config weir.properties --override node.id=2",
            "  WEIR_NODE_ID=2 weir server --config shared.properties",
            "",
            "Exit codes: 0 after a clean shutdown, 78 if the configuration, certificates or volumes"
                    + " must be corrected, and others after a failure."
        })
public final class ServerCommand implements Callable<Integer> {

    @Mixin private NodeConfigOption configOptions = new NodeConfigOption();

    /// The exit code that the shutdown hook uses. It remains 0 unless something other than a signal
    /// starts the shutdown.
    private static volatile int exitCode;

    private static volatile boolean isStopping;

    @Option(names = "--stop-with", hidden = true, paramLabel = "PID")
    private @Nullable Long stopWith;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// Parses the exact argument form that service managers and `weir dev` use without picocli,
    /// whose annotation processing would take a tenth of a node's startup time.
    ///
    /// @return empty for any other form, which must be parsed by picocli
    public static Optional<ServerCommand> tryParseFast(String... args) {
        var hasParent = args.length == 5 && args[3].equals("--stop-with");
        var isPlain =
                (args.length == 3 || (hasParent && args[4].matches("\\d{1,9}")))
                        && args[0].equals("server")
                        && args[1].equals("--config")
                        && args[2].matches("[^-@].*");
        if (!isPlain) {
            return Optional.empty();
        }
        var command = new ServerCommand();
        command.configOptions = NodeConfigOption.of(Path.of(args[2]));
        command.stopWith = hasParent ? Long.valueOf(args[4]) : null;
        return Optional.of(command);
    }

    @Override
    public Integer call() {
        return run(spec.commandLine().getOut(), spec.commandLine().getErr());
    }

    /// Runs the node. Returns only if it fails to start, with the exit code.
    public int run(PrintWriter out, PrintWriter err) {
        try {
            return serve(out);
        } catch (RuntimeException | InterruptedException e) {
            var _ = CliErrorHandler.onFailure(configOptions.explain(e), err);
            return ServerExitCode.of(e);
        }
    }

    /// Starts the node and blocks until the process exits. It ends only by throwing.
    private int serve(PrintWriter out) throws InterruptedException {
        var config = configOptions.load();
        Logging.start(config);
        checkCaBundle();
        prepareManagement();
        var preloading = RuntimePreloader.start(config);
        var logger = LoggerFactory.getLogger(ServerCommand.class);
        for (var ignored : IgnoredSettings.ofServer(config, System.getenv())) {
            logger.warn("{}", ignored.message());
        }
        for (var listener : config.exposedListeners()) {
            logger.warn(
                    "{} is not a loopback address and accepts connections without TLS, because of"
                            + " insecure.listeners",
                    config.describe(listener));
        }
        new NodeDirectories(config)
                .awaitSpace(
                        () ->
                                logger.warn(
                                        "{} has no free bytes or inodes; the node starts when"
                                                + " space is freed",
                                        config.dataDir()));
        var supervisor = new NodeSupervisor(() -> launch(config));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(supervisor, logger), "stop"));
        try {
            exitWithParent();
            supervisor.awaitReady();
            if (isStopping) {
                // The shutdown hook ends the process.
                new CountDownLatch(1).await();
            }
            preloading.join();
            out.println(
                    JsonBuilder.object()
                            .put("ready", true)
                            .put("id", config.nodeId())
                            .put("pid", ProcessHandle.current().pid())
                            .put("address", config.advertisedAddress().toString()));
            out.flush();
            supervisor.run();
        } catch (RuntimeException | Error e) {
            // A signal during startup also causes an exception, which is not a failure.
            if (!isStopping || supervisor.node().hasStartFailed()) {
                exitCode = ServerExitCode.of(e);
                throw e;
            }
        }
        // Block until the shutdown hook ends the process.
        new CountDownLatch(1).await();
        return 0;
    }

    /// Otherwise, an unusable file would be noticed only at the first upload or login.
    private static void checkCaBundle() {
        try {
            OutboundHttp.configure(System.getenv());
        } catch (OutboundConfigException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
    }

    private static BrokerNode launch(BrokerConfig config) {
        var node = BrokerNode.launch(config);
        node.problems().addSource(ServerCommand::logOutputProblem);
        return node;
    }

    private static Optional<NodeProblem> logOutputProblem() {
        if (!Logging.isOutputFailing()) {
            return Optional.empty();
        }
        return Optional.of(
                new NodeProblem(
                        HealthCode.LOG_OUTPUT_FAILING,
                        "standard error is blocked or rejects writes, so log lines are delayed or"
                                + " dropped",
                        "Check the process or disk that receives the node's log."));
    }

    /// Creates the platform MBean server in the background. Its first use takes about 100 ms,
    /// partly to load the help for all diagnostic commands, and would otherwise delay the metadata
    /// quorum and thus startup.
    private static void prepareManagement() {
        Thread.ofPlatform()
                .daemon()
                .name("weir-jmx")
                .start(ManagementFactory::getPlatformMBeanServer);
    }

    /// Makes a development node exit when its parent process does, however the parent ended.
    private void exitWithParent() {
        if (stopWith != null) {
            long pid = stopWith;
            ProcessWatcher.onExit(
                    pid,
                    Boolean.getBoolean(ProcessWatcher.PARENT_PIPE_PROPERTY)
                            ? System.in
                            : InputStream.nullInputStream(),
                    () -> {
                        LoggerFactory.getLogger(ServerCommand.class)
                                .warn("Shutting down because parent process {} has exited", pid);
                        exitCode = 1;
                        System.exit(1);
                    });
        }
    }

    /// Stops the node from the shutdown hook. The exit code is 0 after a clean shutdown on a
    /// signal.
    private static void stop(NodeSupervisor supervisor, Logger logger) {
        isStopping = true;
        try {
            Logging.beginShutdown();
            supervisor.close();
            Logging.flushAndHalt(
                    supervisor.node().hasStartFailed() && exitCode == 0 ? 1 : exitCode);
        } catch (RuntimeException | Error e) {
            logger.error("The node did not shut down cleanly", e);
            Logging.flushAndHalt(1);
        }
    }
}
