// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import dev.weir.client.ConfigResource;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.Record;
import dev.weir.testkit.FreePorts;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// A test cluster whose first node serves the console and metrics, together with a client and a
/// browser.
record ConsoleFixture(
        ProcessCluster cluster, WeirClient client, ConsolePage page, int port, int metricsPort)
        implements AutoCloseable {

    static ConsoleFixture start(Path directory, int nodes, String... firstNodeSettings) {
        return start(directory, nodes, HeadlessBrowser::start, firstNodeSettings);
    }

    static ConsoleFixture start(
            Path directory,
            int nodes,
            Supplier<HeadlessBrowser> browser,
            String... firstNodeSettings) {
        int port = FreePorts.next();
        int metricsPort = FreePorts.next();
        var lines =
                "console.address=127.0.0.1:%d\nconsole.allowed.hosts=ops.example\nmetrics.address=127.0.0.1:%d"
                        .formatted(port, metricsPort);
        var cluster =
                ProcessCluster.start(
                        directory,
                        nodes,
                        ConsolePage.firstNodeWith(
                                lines + "\n" + String.join("\n", firstNodeSettings)));
        return new ConsoleFixture(
                cluster, cluster.connect(), new ConsolePage(browser.get()), port, metricsPort);
    }

    /// Loads the console at `address` in a desktop-sized window.
    void load(String address) {
        page.browser().resize(1280, 800);
        page.load(port, address);
    }

    /// Creates a topic with one replica per partition.
    void createTopic(String name, int partitions) {
        client.admin().createTopic(new NewTopic(name, partitions, 1, Map.of()), false);
    }

    /// Creates a topic with one partition, and makes it the dead-letter topic of a share group.
    void addDeadLetterTopic(String group, String topic) {
        var admin = client.admin();
        var configs = Map.of("errors.deadletterqueue.group.enable", "true");
        admin.createTopic(new NewTopic(topic, 1, 1, configs), false);
        admin.alterConfigs(
                new ConfigResource.Group(group),
                Map.of("errors.deadletterqueue.topic.name", topic),
                List.of());
    }

    /// Sends the records in order, and waits for all acknowledgements.
    void produce(List<ProducerRecord> records) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            records.stream().map(producer::send).toList().forEach(CompletableFuture::join);
        }
    }

    /// Appends the values "record 0", "record 1" and so on to a partition.
    void fill(String topic, int partition, int count) {
        produce(
                IntStream.range(0, count)
                        .mapToObj(i -> ProducerRecord.ofUtf8(topic, "record " + i))
                        .map(record -> record.withPartition(partition))
                        .toList());
    }

    /// Returns all records that the partition currently has.
    List<Record> read(String topic, int partition) {
        var id = new TopicPartition(topic, partition);
        var records = new ArrayList<Record>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            long count =
                    reader.offsetFor(id, StartPosition.LATEST)
                            - reader.offsetFor(id, StartPosition.EARLIEST);
            reader.assign(id, StartPosition.EARLIEST);
            awaitCluster("all of " + id + " is read")
                    .until(
                            () -> {
                                reader.poll(Duration.ofMillis(100)).stream()
                                        .map(ConsumerRecord::record)
                                        .forEach(records::add);
                                return records.size() >= count;
                            });
        }
        return records;
    }

    /// Runs commands that the console has displayed against this cluster, and asserts that they
    /// succeed.
    void runInShell(String commands) {
        var script = "weir() { \"$0\" \"$@\"; }\n" + commands;
        // Standard input, unlike an argument, does not depend on the locale of this process.
        var shell = CliRunner.builder();
        shell.command().addAll(0, List.of("sh", "-ec", "eval \"$(cat)\""));
        shell.environment().put("WEIR_BOOTSTRAP", cluster.bootstrap());
        var process = CliRunner.start(shell);
        new PrintWriter(process.getOutputStream(), true, StandardCharsets.UTF_8).println(script);
        WeirBinary.await(process).assertSucceeded();
    }

    @Override
    public void close() {
        try (cluster;
                client) {
            page.browser().close();
        }
    }
}
