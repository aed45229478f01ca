// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.BrokerNode;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.LoggingLevel;
import dev.weir.broker.foundation.logging.Logging;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.dev.DevClusterDirectory;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/// Runs a disposable node for an application's tests, in a child process that the `test-server`
/// library starts. Unlike `weir dev`, it formats the data directory and runs the node in the same
/// JVM. It communicates with the parent process as follows:
///
/// - The only argument is a temporary directory. Its file `request.properties` has the keys
///   `setting/KEY` (a node setting), `topic/NAME` (the partition count of a topic to create) and
///   `config/NAME/KEY` (a setting of that topic). This process locks that file while it runs.
/// - Standard output receives `ready ADDRESS` once the topics exist. After a failure, standard
///   error receives `error: REASON`.
/// - When standard input ends, this process deletes the directory and exits. The operating system
///   closes that pipe no matter how the parent process ends. To have other processes killed at that
///   point too, the parent writes their ids to the pipe, one per line.
public final class TestServerMain {

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);
    private static final int DELETE_ATTEMPTS = 5;

    private final Path directory;
    private final Set<ProcessHandle> dependents = ConcurrentHashMap.newKeySet();

    // Logging replaces System.out and System.err.
    private final PrintStream out =
            new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8);
    private final PrintStream err =
            new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);
    private volatile @Nullable BrokerNode node;

    private TestServerMain(Path directory) {
        this.directory = directory;
    }

    /// Runs the node until standard input ends or a signal arrives.
    public static void main(String[] args) {
        Locale.setDefault(Locale.ROOT);
        new TestServerMain(Path.of(args[0])).run();
    }

    private void run() {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> exit(0), "stop"));
        var watcher = Thread.ofPlatform().name("weir-parent").start(this::exitWithParent);
        Thread.ofPlatform()
                .daemon()
                .name("weir-jmx")
                .start(ManagementFactory::getPlatformMBeanServer);
        var file = directory.resolve("request.properties");
        try (var channel =
                        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
                var _ = channel.lock()) {
            var request = new Properties();
            request.load(Channels.newInputStream(channel));
            out.println("ready " + start(request));
            watcher.join();
        } catch (Exception | Error e) {
            fail(CliErrorHandler.describe(e), null);
        }
    }

    /// Starts the node, creates the topics and returns the client address.
    private String start(Properties request) {
        // Formatting logs before the configuration is available.
        Logging.start(LoggingLevel.WARN);
        var options = new DevClusterDirectory.Options(0, null, section(request, "setting/"));
        var config = BrokerConfig.load(format(options));
        Logging.start(config);
        node = BrokerNode.start(config, this::fail);
        var address = config.advertisedAddress().toString();
        try (var client = WeirClient.connect(address)) {
            var _ = client.admin().describeCluster();
            for (var topic : section(request, "topic/").entrySet()) {
                var configs = section(request, "config/" + topic.getKey() + "/");
                var partitions = Integer.parseInt(topic.getValue());
                client.admin()
                        .createTopic(new NewTopic(topic.getKey(), partitions, 1, configs), false);
            }
        }
        return address;
    }

    /// Synchronized with [#exit], because formatting would recreate a deleted directory.
    private synchronized Path format(DevClusterDirectory.Options options) {
        return DevClusterDirectory.prepare(directory, 1, 1, options).getFirst();
    }

    private static Map<String, String> section(Properties request, String prefix) {
        return request.stringPropertyNames().stream()
                .filter(key -> key.startsWith(prefix))
                .collect(
                        Collectors.toMap(
                                key -> key.substring(prefix.length()), request::getProperty));
    }

    private void exitWithParent() {
        try {
            new BufferedReader(new InputStreamReader(System.in, UTF_8))
                    .lines()
                    .forEach(
                            pid ->
                                    ProcessHandle.of(Long.parseLong(pid))
                                            .ifPresent(dependents::add));
        } finally {
            exit(0);
        }
    }

    private void fail(String reason, @Nullable Throwable cause) {
        err.println("error: " + reason + (cause == null ? "" : ": " + cause));
        exit(1);
    }

    /// Synchronized, so that a failure caused by the deletion cannot end the process before it.
    private synchronized void exit(int exitCode) {
        try {
            dependents.forEach(ProcessHandle::destroyForcibly);
            var running = node;
            if (running != null) {
                var _ = Thread.ofPlatform().start(running::close).join(CLOSE_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            // A node that is still starting or stopping may create files meanwhile.
            for (var i = 0; i < DELETE_ATTEMPTS && Files.exists(directory); i++) {
                DevClusterDirectory.delete(directory);
            }
            Runtime.getRuntime().halt(exitCode);
        }
    }
}
