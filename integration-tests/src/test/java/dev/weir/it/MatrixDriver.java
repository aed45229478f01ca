// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.PrintWriter;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/// A process that runs instances of one client library for [ClientMatrixIT]. Thread-safe.
///
/// The process gets the bootstrap servers as its last argument. It reads lines of the form
/// `INSTANCE COMMAND ARGUMENT...`, and responds to each with `INSTANCE ok VALUE...` or `INSTANCE
/// error MESSAGE`. Instances run concurrently, but each runs one command at a time. The commands
/// are:
///
/// - `version` returns the library's version.
/// - `open ROLE TOPIC GROUP TRANSACTIONAL_ID METADATA_AGE_MS SESSION_TIMEOUT_MS` creates the
///   client, whose client id is the topic.
/// - `send PARTITION VALUE` writes a record, and waits for its acknowledgement.
/// - `begin`, `commit` and `abort` control a transaction.
/// - `offset OFFSET` adds the group's offset for partition 0 to the transaction.
/// - `poll` returns the values of the consumer's next records, or none after a short wait.
/// - `checkpoint` commits the consumer's positions.
final class MatrixDriver implements AutoCloseable {
    private static final String SOURCES = "src/test/clients/matrix/";
    private static final String PROPERTY_PREFIX = "matrix.driver.";

    private final Process process;
    private final PrintWriter input;
    private final Map<String, CompletableFuture<List<String>>> pending = new ConcurrentHashMap<>();

    /// An error that the library reported to the application.
    static final class ClientError extends Exception {
        ClientError(String message) {
            super(message);
        }
    }

    /// Returns the command line of each client's driver, by the client's name.
    static Map<String, List<String>> commands() {
        var python = TestTools.find("python-matrix");
        var node = TestTools.find("node");
        var commands = new LinkedHashMap<String, List<String>>();
        commands.put(
                "java-3", java(Path.of("target/kafka-clients/kafka-clients-3.9.1.jar"), "classic"));
        commands.put("java-4", java(JavaProcess.kafkaClientsJar(), "consumer"));
        commands.put(
                "librdkafka",
                List.of(TestTools.find("python-kafka"), SOURCES + "driver.py", "confluent_kafka"));
        commands.put("kafkajs", List.of(node, SOURCES + "driver.mjs", "kafkajs"));
        commands.put("platformatic", List.of(node, SOURCES + "driver.mjs", "@platformatic/kafka"));
        commands.put("aiokafka", List.of(python, SOURCES + "driver.py", "aiokafka"));
        commands.put("kafka-python", List.of(python, SOURCES + "driver.py", "kafka"));
        for (var key : System.getProperties().stringPropertyNames()) {
            if (key.startsWith(PROPERTY_PREFIX)) {
                commands.put(
                        key.substring(PROPERTY_PREFIX.length()),
                        List.of(System.getProperty(key).split(" ")));
            }
        }
        return commands;
    }

    private static List<String> java(Path library, String groupProtocol) {
        assertThat(library).exists();
        return JavaProcess.command(
                List.of(library), MatrixJavaDriver.class.getName(), groupProtocol);
    }

    MatrixDriver(List<String> command, String bootstrap, Path log) throws IOException {
        process =
                new ProcessBuilder(Stream.concat(command.stream(), Stream.of(bootstrap)).toList())
                        .redirectError(Redirect.appendTo(log.toFile()))
                        .start();
        input = new PrintWriter(process.outputWriter(UTF_8), true);
        Thread.ofPlatform()
                .daemon()
                .start(() -> process.inputReader(UTF_8).lines().forEach(this::onResponse));
    }

    private void onResponse(String line) {
        var words = List.of(line.split(" "));
        var response = pending.remove(words.getFirst());
        if (response != null) {
            response.complete(words);
        }
    }

    /// Runs a command, and returns the values of its response.
    ///
    /// @throws TimeoutException if there is no response in time. The instance is then unusable.
    List<String> call(String instance, String command, Duration timeout)
            throws ClientError, ExecutionException, InterruptedException, TimeoutException {
        var response = new CompletableFuture<List<String>>();
        pending.put(instance, response);
        input.println(instance + " " + command);
        var words = response.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        var values = words.subList(2, words.size());
        if (!words.get(1).equals("ok")) {
            throw new ClientError(String.join(" ", values));
        }
        return values;
    }

    boolean isAlive() {
        return process.isAlive();
    }

    @Override
    public void close() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }
}
