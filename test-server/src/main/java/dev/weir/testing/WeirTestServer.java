// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/// A disposable Weir node on free loopback ports, for Kafka clients and gRPC clients.
///
/// ```java
/// try (var weir = WeirTestServer.builder().topic("orders", 3).start()) {
///     properties.put("bootstrap.servers", weir.bootstrapServers());
/// }
/// ```
///
/// The node runs in a child process, so its libraries are not on the caller's class path. It needs
/// an installation of Java 25 or later, while the caller can run on Java 17. If this JVM ends
/// without [#close], even by SIGKILL, the node deletes its data and exits. Thread-safe.
public final class WeirTestServer implements AutoCloseable {

    private final ServerProcess process;
    private final String address;

    private WeirTestServer(ServerProcess process, String address) {
        this.process = process;
        this.address = address;
    }

    /// Starts a node with the default settings and no topics; see [Builder#start].
    public static WeirTestServer start() {
        return builder().start();
    }

    /// Returns a builder with the default settings and no topics.
    public static Builder builder() {
        return new Builder();
    }

    /// Returns `HOST:PORT`, for Kafka's `bootstrap.servers`, Weir's client and gRPC stubs.
    public String bootstrapServers() {
        return address;
    }

    /// Returns `http://HOST:PORT`, for the `schema.registry.url` of serializers.
    public String schemaRegistryUrl() {
        return "http://" + address;
    }

    /// Returns the last 1,000 lines of the node's log, also after [#close].
    public String log() {
        return process.log();
    }

    /// Kills the node, waits for it to exit and deletes its data. Close all clients first. Further
    /// calls have no effect. Once per version and JDK, this may wait several seconds here for the
    /// class archive that speeds up later starts.
    @Override
    public void close() {
        process.close();
    }

    /// Configures and starts any number of independent servers. Not thread-safe.
    public static final class Builder {

        /// Another process can take a free port before the node binds it.
        private static final int PORT_ATTEMPTS = 3;

        /// In the format that `dev.weir.cli.TestServerMain` documents.
        private final Properties request = new Properties();

        private final List<String> jvmOptions = new ArrayList<>();
        private Duration startTimeout = Duration.ofMinutes(2);
        private @Nullable Path javaHome;

        private Builder() {
            // There is no other node to take over, so a busy machine should not fence this one.
            setting("broker.session.timeout.ms", "60000");
            setting("shutdown.drain.ms", "0");
        }

        /// Sets a key of the node's configuration file, such as `num.partitions`. [#start] rejects
        /// unknown keys and invalid values.
        public Builder setting(String key, String value) {
            request.setProperty("setting/" + key, value);
            return this;
        }

        /// Adds a topic that exists when [#start] returns.
        ///
        /// @throws IllegalArgumentException if `partitions` is less than 1
        public Builder topic(String name, int partitions) {
            return topic(name, partitions, Map.of());
        }

        /// Adds a topic with configuration overrides, such as `cleanup.policy`.
        ///
        /// @throws IllegalArgumentException if `partitions` is less than 1
        public Builder topic(String name, int partitions, Map<String, String> configs) {
            if (partitions < 1) {
                throw new IllegalArgumentException(
                        "topic '" + name + "' has " + partitions + " partitions: use at least 1");
            }
            request.setProperty("topic/" + name, String.valueOf(partitions));
            configs.forEach(
                    (key, value) -> request.setProperty("config/" + name + "/" + key, value));
            return this;
        }

        /// Appends options for the node's JVM, such as `-Xmx1g`. The default heap limit is 512 MiB.
        public Builder jvmOptions(String... options) {
            jvmOptions.addAll(List.of(options));
            return this;
        }

        /// Sets the Java installation that runs the node. The default is `JDK25_HOME` if that is
        /// set, and otherwise the first of version 25 or later among this JVM, `JAVA_HOME`, `PATH`
        /// and the usual installation directories.
        public Builder javaHome(Path javaHome) {
            this.javaHome = javaHome;
            return this;
        }

        /// Sets how long [#start] waits for the node. The default is two minutes.
        public Builder startTimeout(Duration startTimeout) {
            this.startTimeout = startTimeout;
            return this;
        }

        /// Starts a node and blocks until it serves requests and has created the topics. A failed
        /// start leaves no process or data behind.
        ///
        /// @throws IllegalStateException if Java 25 is not found, a setting or topic is invalid,
        ///   the node is not ready in time, or the thread is interrupted; the message has the
        ///   node's log
        /// @throws UncheckedIOException if the cache or the temporary directory is not writable
        public WeirTestServer start() {
            var java = javaHome == null ? JavaInstallation.find() : JavaInstallation.at(javaHome);
            try {
                var files = ServerFiles.unpack(ServerFiles.cacheDirectory());
                for (var attempt = 1; ; attempt++) {
                    var process = ServerProcess.start(java, files, jvmOptions, request);
                    try {
                        return new WeirTestServer(process, process.awaitReady(startTimeout));
                    } catch (RuntimeException e) {
                        process.close();
                        if (attempt == PORT_ATTEMPTS || !process.log().contains("cannot listen")) {
                            throw e;
                        }
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(
                        "cannot start the Weir test server: "
                                + e
                                + ": set the system properties weir.test.cache.dir and"
                                + " java.io.tmpdir to writable directories",
                        e);
            }
        }
    }
}
