// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Produced;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/// Tests third-party clients that need native code against a three-node cluster: Kafka Streams with
/// RocksDB, kcat, and Python with librdkafka.
@Tag("clients")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EcosystemIT {

    private static final List<String> CUSTOMERS = List.of("ada", "bob", "cyd");
    private static final int LINES = 3_000;

    private Path directory;
    private ProcessCluster cluster;
    private WeirClient client;

    @BeforeAll
    void startCluster(@TempDir Path home) {
        directory = home;
        cluster = ProcessCluster.start(directory.resolve("cluster"), 3);
        client = cluster.connect();
    }

    @AfterAll
    void stopCluster() {
        client.close();
        cluster.close();
    }

    private void produce(String topic) throws IOException {
        var lines = new StringBuilder();
        for (int i = 0; i < LINES; i++) {
            lines.append(CUSTOMERS.get(i % CUSTOMERS.size())).append(' ').append(i).append('\n');
        }
        var file = Files.writeString(directory.resolve(topic), lines);
        cluster.run("produce", topic, file.toString()).assertSucceeded();
    }

    @Test
    void kafkaStreamsCountsAllRecordsAcrossLeaderFailure() throws Exception {
        cluster.createTopic(client, "words", 3);
        cluster.createTopic(client, "counts", 1);
        produce("words");
        var builder = new StreamsBuilder();
        var strings = Serdes.String();
        builder.<String, String>stream("words")
                .groupBy((_, line) -> line.split(" ")[0], Grouped.with(strings, strings))
                .count()
                .toStream()
                .to("counts", Produced.with(strings, Serdes.Long()));
        var config = new Properties();
        config.putAll(
                Map.of(
                        "application.id",
                        "counter",
                        "bootstrap.servers",
                        cluster.bootstrap(),
                        "state.dir",
                        directory.resolve("state").toString(),
                        "commit.interval.ms",
                        500,
                        "replication.factor",
                        -1,
                        "default.key.serde",
                        Serdes.StringSerde.class,
                        "default.value.serde",
                        Serdes.StringSerde.class));

        try (var streams = new KafkaStreams(builder.build(), config)) {
            streams.start();
            awaitCluster("the first counts are written").until(() -> !counts().isEmpty());
            cluster.node(cluster.leader(client, "words", 0)).kill();
            produce("words");

            awaitCluster("all records are counted")
                    .until(
                            () ->
                                    counts().size() == CUSTOMERS.size()
                                            && counts().values().stream()
                                                    .allMatch(
                                                            n ->
                                                                    n
                                                                            >= 2L
                                                                                    * LINES
                                                                                    / CUSTOMERS
                                                                                            .size()));
        }
        cluster.nodes().stream().filter(node -> !node.isAlive()).forEach(ClusterNodeProcess::start);
    }

    /// Returns the latest count of each key.
    private Map<String, Long> counts() {
        var partition = new TopicPartition("counts", 0);
        var counts = new HashMap<String, Long>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            long end = reader.offsetFor(partition, StartPosition.LATEST);
            reader.assign(partition, StartPosition.EARLIEST);
            for (long next = 0; next < end; ) {
                for (var record : reader.poll(java.time.Duration.ofSeconds(5))) {
                    var value = record.record().value();
                    counts.put(
                            new String(record.record().keyBytes(), UTF_8),
                            value == null ? 0 : value.getLong(value.position()));
                    next = record.offset() + 1;
                }
            }
        }
        return counts;
    }

    @Test
    void kcatProducesWithEveryCodecAndConsumesAllRecords() throws Exception {
        cluster.createTopic(client, "cat", 3);
        produce("cat");
        for (var codec : List.of("gzip", "snappy", "lz4", "zstd")) {
            var file = Files.writeString(directory.resolve(codec), codec + " 1\n" + codec + " 2\n");
            ShellCommand.run(
                    "kcat",
                    "-b",
                    cluster.bootstrap(),
                    "-P",
                    "-t",
                    "cat",
                    "-z",
                    codec,
                    "-l",
                    file.toString());
        }

        var read =
                ShellCommand.run(
                        "kcat",
                        "-b",
                        cluster.bootstrap(),
                        "-C",
                        "-t",
                        "cat",
                        "-e",
                        "-q",
                        "-o",
                        "beginning");

        assertThat(read.lines()).hasSize(LINES + 8).contains("zstd 2", "ada 0");
    }

    @Test
    void pythonConfluentClientConsumesAndCommitsInGroup() throws Exception {
        cluster.createTopic(client, "python", 3);
        produce("python");
        var program =
                """
                import sys
                from confluent_kafka import Consumer
                c = Consumer({'bootstrap.servers': sys.argv[1], 'group.id': 'py', 'auto.offset.reset': 'earliest'})
                c.subscribe(['python'])
                seen = 0
                while seen < int(sys.argv[2]):
                    m = c.poll(1.0)
                    if m is not None and not m.error():
                        seen += 1
                c.close()
                print(seen)
                """;

        assertThat(
                        ShellCommand.run(
                                "python-kafka",
                                "-c",
                                program,
                                cluster.bootstrap(),
                                String.valueOf(LINES)))
                .contains(String.valueOf(LINES));
        assertThat(client.admin().describeGroup("py").getPartitionsList())
                .isNotEmpty()
                .allMatch(each -> each.hasCommittedOffset());
    }
}
