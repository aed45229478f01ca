// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.Logger;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests that no transaction fails during a rolling upgrade, with several Kafka client libraries.
///
/// Each library is driven by a small program, whose arguments are the bootstrap addresses and a
/// topic. In its `n`th transaction, the program writes the number `n` to each of the topic's three
/// partitions, commits, and prints `n`. The program stops when its standard input is closed, and
/// fails as soon as the library reports an error.
///
/// With `-Dupgrade.from=FILE`, the cluster starts with the earlier Weir binary in `FILE`, which
/// must support transactions.
///
/// The franz-go client takes part only if the environment variable `WEIR_TEST_FRANZ_GO` is `true`,
/// because it needs Go 1.25 and Go's module proxy.
@Tag("upgrade")
@Isolated("keeps two cores busy")
class TransactionalUpgradeIT {
    private static final Path SOURCES = Path.of("src/test/clients");
    private static final Path OLD_KAFKA_CLIENT =
            Path.of("target/kafka-clients/kafka-clients-3.9.1.jar");
    private static final int PARTITIONS = 3;
    private static final int TRANSACTIONS_PER_STEP = 50;

    @TempDir private Path directory;

    private final List<Client> clients = new ArrayList<>();

    private record Client(String topic, Process process, Path output, Path errors) {
        int commits() {
            return (int) read(output).lines().count();
        }

        void awaitMoreCommits() {
            int target = commits() + TRANSACTIONS_PER_STEP;
            awaitCluster(topic + " commits transactions")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> commits() >= target || !process.isAlive());
            assertThat(process.isAlive()).as(() -> topic + " runs: " + read(errors)).isTrue();
        }

        void stop() throws IOException, InterruptedException {
            process.getOutputStream().close();
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).as(topic + " stops").isTrue();
            assertThat(process.exitValue()).as(() -> read(errors)).isZero();
        }
    }

    @AfterEach
    void killClients() {
        clients.forEach(client -> client.process().destroyForcibly());
    }

    /// Transactions fail while the brokers are updated one by one (KAFKA-18227).
    @Test
    @Timeout(600)
    void noTransactionFailsDuringARollingUpgrade() throws Exception {
        try (var cluster =
                ProcessCluster.start(
                        directory.resolve("cluster"), 3, ProcessCluster.BEFORE_UPGRADE)) {
            if (Boolean.parseBoolean(System.getenv("WEIR_TEST_FRANZ_GO"))) {
                start(cluster, "franz-go", buildGoProgram().toString());
            }
            var python = TestTools.find("python-kafka");
            start(cluster, "librdkafka", python, SOURCES + "/transaction_loop.py");
            start(cluster, "java-previous", javaCommand(OLD_KAFKA_CLIENT));
            start(cluster, "java-current", javaCommand(locationOf(KafkaProducer.class)));
            clients.forEach(Client::awaitMoreCommits);

            for (var node : cluster.nodes()) {
                assertThat(node.terminate()).isZero();
                clients.forEach(Client::awaitMoreCommits);
                node.upgradeBinary();
                cluster.restart(node.id());
                cluster.run("cluster", "health", "--wait").assertSucceeded();
                clients.forEach(Client::awaitMoreCommits);
            }
            cluster.run("cluster", "upgrade", "--finalize", "--yes").assertSucceeded();
            clients.forEach(Client::awaitMoreCommits);

            for (var client : clients) {
                client.stop();
                assertEachCommitIsStoredOnce(cluster, client);
            }
        }
    }

    private static void assertEachCommitIsStoredOnce(ProcessCluster cluster, Client client) {
        var read = cluster.run("consume", client.topic(), "--from-beginning", "--until-end");
        var numbers = read.assertSucceeded().outText().lines().map(Integer::valueOf).sorted();
        var expected = IntStream.range(0, client.commits() * PARTITIONS).map(i -> i / PARTITIONS);
        assertThat(numbers.toList()).as(client.topic()).isEqualTo(expected.boxed().toList());
        System.out.println(client.topic() + ": " + client.commits() + " transactions");
    }

    /// Builds in a copy of the sources, because Go writes the checksums of the modules there.
    private Path buildGoProgram() throws IOException, InterruptedException {
        var module = Files.createDirectory(directory.resolve("go"));
        for (var name : List.of("go.mod", "transaction_loop.go")) {
            Files.copy(SOURCES.resolve(name), module.resolve(name));
        }
        var build =
                new ProcessBuilder("go", "build", "-mod=mod", "-o", "loop")
                        .directory(module.toFile())
                        .redirectErrorStream(true)
                        .start();
        var output = new String(build.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(build.waitFor()).as(output).isZero();
        return module.resolve("loop");
    }

    private static String[] javaCommand(Path kafkaClient) throws URISyntaxException {
        var classPath =
                String.join(
                        File.pathSeparator,
                        kafkaClient.toString(),
                        locationOf(TransactionLoop.class).toString(),
                        locationOf(Logger.class).toString());
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return new String[] {
            java,
            "-Xmx128m",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            classPath,
            TransactionLoop.class.getName()
        };
    }

    private void start(ProcessCluster cluster, String topic, String... program) throws IOException {
        try (var admin = cluster.connect()) {
            cluster.createTopic(admin, topic, PARTITIONS);
        }
        var output = directory.resolve(topic + ".out");
        var errors = directory.resolve(topic + ".err");
        var command = new ArrayList<>(List.of(program));
        command.addAll(List.of(cluster.bootstrap(), topic));
        var process =
                new ProcessBuilder(command)
                        .redirectOutput(output.toFile())
                        .redirectError(errors.toFile())
                        .start();
        clients.add(new Client(topic, process, output, errors));
    }

    private static Path locationOf(Class<?> type) throws URISyntaxException {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
