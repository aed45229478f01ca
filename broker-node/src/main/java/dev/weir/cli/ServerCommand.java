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

/// `weir server`: runs one node.
@Command(
        name = "server",
        mixinStandardHelpOptions = true,
        description = {
            "Runs one node until it gets SIGTERM or Ctrl-C, then stops cleanly.",
            "Its directories must have been formatted: weir format. It logs to standard error, and"
                    + " prints one line of JSON on standard output when it serves:",
            "  {\"ready\":true,\"id\":..,\"pid\":..,\"address\":..}"
        },
        footer = {"", "Examples:", "  weir server --config weir.properties"})
final class ServerCommand implements Callable<Integer> {

    @Option(
            names = "--config",
            required = true,
            paramLabel = "FILE",
            description = "docs/configuration.md lists the keys.")
    private Path file = Path.of("");

    /// The exit code that the shutdown hook uses. It is 0 only while a signal is the one thing that
    /// can have started the shutdown.
    private static volatile int exitCode;

    private static volatile boolean isStopping;

    /// Between two looks whether the parent lives.
    private static final long PARENT_POLL_MS = 200;

    @Option(names = "--stop-with", hidden = true, paramLabel = "PID")
    private @Nullable Long stopWith;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// The command as service managers and `weir dev` give it, understood without picocli: a tenth
    /// of a node's start would go by while it reads its annotations.
    ///
    /// @return empty for all else: picocli knows what it means, or what is wrong with it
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

    /// Returns only with an exception.
    int serve(PrintWriter out) throws InterruptedException {
        var config = BrokerConfig.load(file);
        Logging.start(config);
        prepareManagement();
        var preloading = RuntimePreloader.start(config);
        var logger = LoggerFactory.getLogger(ServerCommand.class);
        config.warnings().forEach(logger::warn);
        for (var listener : config.insecureListeners()) {
            logger.warn(
                    "{} is not on loopback, without TLS and without authentication: whoever reaches"
                            + " it may do everything",
                    listener);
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
            // A signal during the start also makes it throw, which is not a failure.
            if (!isStopping || node.hasStartFailed()) {
                exitCode = 1;
                throw e;
            }
        }
        // Only a signal ends a node.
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

    /// Makes the server of the JVM's management beans beside everything else. The first to ask for
    /// it waits a tenth of a second, among others for the help of all diagnostic commands; that
    /// would be the metadata quorum, for which the start waits.
    private static void prepareManagement() {
        Thread.ofPlatform()
                .daemon()
                .name("weir-jmx")
                .start(ManagementFactory::getPlatformMBeanServer);
    }

    /// A node of a development cluster does not outlive it, however that ended.
    private void exitWithParent() {
        if (stopWith != null) {
            exitWhenProcessEnds(stopWith);
        }
    }

    /// A JVM that has no file descriptor left takes every process for ended: it reads files to see
    /// whether one lives. That a directory is there can be seen without.
    private static void exitWhenProcessEnds(long pid) {
        var parent = ProcessHandle.of(pid);
        if (parent.isEmpty() && !processExists(pid)) {
            LoggerFactory.getLogger(ServerCommand.class)
                    .warn("stopping: process {}, which started this node, has ended", pid);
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

    /// Runs while the process ends. The exit code of a clean stop that a signal asked for is 0.
    private static void stop(BrokerNode node, Logger logger) {
        isStopping = true;
        try {
            Logging.beginShutdown();
            node.close();
            Logging.flushAndHalt(node.hasStartFailed() ? 1 : exitCode);
        } catch (RuntimeException | Error e) {
            logger.error("the node did not stop cleanly", e);
            Logging.flushAndHalt(1);
        }
    }
}
