// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.BrokerNode;
import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.logging.Logging;
import dev.weir.broker.problem.core.HealthCode;
import dev.weir.broker.problem.core.NodeProblem;
import dev.weir.broker.problem.core.Severity;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// The `weir server` command, which runs one node in the foreground until it receives a signal.
@Command(
        name = "server",
        mixinStandardHelpOptions = true,
        description = {
            "Runs one node until SIGTERM or Ctrl-C, then shuts it down cleanly.",
            "The node's directories must have been formatted with 'weir format'. It logs to"
                    + " standard error, and prints one line of JSON on standard output when it is"
                    + " ready:",
            "  {\"ready\":true,\"id\":..,\"pid\":..,\"address\":..}"
        },
        footer = {"", "Examples:", "  weir server --config weir.properties"})
final class ServerCommand implements Callable<Integer> {

    @Option(
            names = "--config",
            required = true,
            paramLabel = "FILE",
            description = "The node's configuration file; see docs/reference/configuration.md.")
    private Path file = Path.of("");

    /// The exit code that the shutdown hook uses. It remains 0 unless something other than a signal
    /// starts the shutdown.
    private static volatile int exitCode;

    private static volatile boolean isStopping;

    /// The interval between checks of whether the parent process is alive.
    private static final long PARENT_POLL_MS = 200;

    @Option(names = "--stop-with", hidden = true, paramLabel = "PID")
    private @Nullable Long stopWith;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// Parses the exact argument form that service managers and `weir dev` use without picocli,
    /// whose annotation processing would take a tenth of a node's startup time.
    ///
    /// @return empty for any other form, which must be parsed by picocli
    static Optional<ServerCommand> tryParseFast(String... args) {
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
        command.file = Path.of(args[2]);
        command.stopWith = hasParent ? Long.valueOf(args[4]) : null;
        return Optional.of(command);
    }

    @Override
    public Integer call() throws InterruptedException {
        return serve(spec.commandLine().getOut());
    }

    /// Starts the node and blocks until the process exits. It ends only by throwing.
    int serve(PrintWriter out) throws InterruptedException {
        var config = BrokerConfig.load(file);
        Logging.start(config);
        prepareManagement();
        var preloading = RuntimePreloader.start(config);
        var logger = LoggerFactory.getLogger(ServerCommand.class);
        config.warnings().forEach(logger::warn);
        for (var listener : config.exposedListeners()) {
            logger.warn(
                    "{} is not a loopback address and accepts connections without TLS, because of"
                            + " insecure.listeners",
                    config.describe(listener));
        }
        var node = BrokerNode.launch(config);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(node, logger), "stop"));
        node.problems().addSource(ServerCommand::logOutputProblem);
        try {
            exitWithParent();
            node.awaitReady();
            preloading.join();
            out.println(
                    JsonBuilder.object()
                            .put("ready", true)
                            .put("id", config.nodeId())
                            .put("pid", ProcessHandle.current().pid())
                            .put("address", config.advertisedAddress().toString()));
            out.flush();
        } catch (RuntimeException | Error e) {
            // A signal during startup also causes an exception, which is not a failure.
            if (!isStopping || node.hasStartFailed()) {
                exitCode = 1;
                throw e;
            }
        }
        // Block until a signal starts the shutdown.
        new CountDownLatch(1).await();
        return 0;
    }

    private static Optional<NodeProblem> logOutputProblem() {
        if (!Logging.isOutputFailing()) {
            return Optional.empty();
        }
        return Optional.of(
                new NodeProblem(
                        HealthCode.LOG_OUTPUT_FAILING,
                        Severity.DEGRADED,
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
            exitWhenProcessEnds(stopWith);
        }
    }

    /// Exits once process `pid` has ended. A JVM that is out of file descriptors reports every
    /// process as ended, so this also checks for the `/proc` directory, which needs no descriptor.
    private static void exitWhenProcessEnds(long pid) {
        var parent = ProcessHandle.of(pid);
        if (parent.isEmpty() && !processExists(pid)) {
            LoggerFactory.getLogger(ServerCommand.class)
                    .warn("Shutting down because parent process {} has exited", pid);
            exitCode = 1;
            System.exit(1);
        }
        var _ =
                parent.map(ProcessHandle::onExit)
                        .orElseGet(() -> CompletableFuture.completedFuture(null))
                        .thenRunAsync(
                                () -> exitWhenProcessEnds(pid),
                                CompletableFuture.delayedExecutor(
                                        PARENT_POLL_MS, TimeUnit.MILLISECONDS));
    }

    private static boolean processExists(long pid) {
        return Files.exists(Path.of("/proc", String.valueOf(pid)));
    }

    /// Stops the node from the shutdown hook. The exit code is 0 after a clean shutdown on a
    /// signal.
    private static void stop(BrokerNode node, Logger logger) {
        isStopping = true;
        try {
            Logging.beginShutdown();
            node.close();
            Logging.flushAndHalt(node.hasStartFailed() ? 1 : exitCode);
        } catch (RuntimeException | Error e) {
            logger.error("The node did not shut down cleanly", e);
            Logging.flushAndHalt(1);
        }
    }
}
