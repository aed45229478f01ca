// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.broker.TestCluster;
import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.log.salvage.SalvagePlan;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Tests recovery from deleted segment files on a three-node cluster. The files are deleted while
/// the nodes are stopped and while they run. The scrubber is disabled.
@Tag("long")
class MissingSegmentsTest {

    private static final int RECORDS = 35;

    @TempDir private Path directory;
    private TestCluster cluster;
    private WeirClient client;

    @BeforeEach
    void start() {
        cluster = TestCluster.ofThree(directory, Map.of("log.scrub.bytes.per.second", "0"));
        client = WeirClient.connect(bootstrap());
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    /// The newest file of a stream is deleted, so its sequence numbers fall behind the consumers'
    /// positions (nats-server 6600).
    @Test
    void segmentsDeletedOnStoppedNodesAreRefilledOrSalvaged() throws IOException {
        var topics = List.of("refilled", "combined", "oldest", "middle", "newest");
        var files = new HashMap<String, Path>();
        topics.forEach(topic -> files.put(topic, fill(topic, 3)));
        IntStream.rangeClosed(1, 3).forEach(cluster::stop);
        for (int node = 1; node <= 3; node++) {
            if (node < 3) {
                Files.delete(segments(node, files.get("refilled")).get(node));
            }
            Files.delete(segments(node, files.get("combined")).get(node == 1 ? 0 : node));
            Files.delete(segments(node, files.get("oldest")).getFirst());
            Files.delete(segments(node, files.get("middle")).get(1));
            Files.delete(segments(node, files.get("newest")).getLast());
        }
        cluster.startAll();
        client.close();
        client = WeirClient.connect(bootstrap());

        await().until(
                        () ->
                                state("refilled").getIsrCount() == 3
                                        && read("refilled").equals(offsets(0, 0)));
        for (var topic : topics.subList(1, topics.size())) {
            await().until(
                            () ->
                                    !state(topic).hasLeader()
                                            && weir("topic", "salvage", topic)
                                                    .contains("can be salvaged"));
        }
        assertThat(weir("explain", "partition", "oldest", "0"))
                .contains("weir topic salvage oldest");
        assertThat(weir("cluster", "elect-leaders", "--unclean", "--topic", "oldest", "--yes"))
                .contains("SALVAGE_REQUIRED");
        assertThat(weir("topic", "salvage", "middle", "--output", "json").replace(" ", ""))
                .contains("\"lost\":[{\"startOffset\":10,\"endOffset\":20}]");
        assertThat(AdminResults.leader(state("middle"))).as("after a preview").isEmpty();

        assertSalvaged("combined", "no record is lost", offsets(0, 0), RECORDS);
        assertSalvaged("oldest", "lost: offsets 0 to 9", offsets(0, 10), RECORDS);
        assertSalvaged("middle", "lost: offsets 10 to 19", offsets(10, 20), RECORDS);
        assertSalvaged(
                "newest",
                "lost: offsets 30 to 34",
                offsets(30, 35),
                RECORDS + SalvagePlan.END_MARGIN);
        assertThat(weir("topic", "salvage", "middle", "--partition", "0"))
                .contains("it has a leader");
    }

    private void assertSalvaged(String topic, String report, List<Long> intact, long nextOffset) {
        assertThat(weir("topic", "salvage", topic, "--execute")).contains("was salvaged", report);
        await().until(() -> state(topic).getIsrCount() == 3);
        await().until(() -> state(topic).getHighWatermark() == nextOffset);
        assertThat(read(topic)).isEqualTo(intact);
        send(topic, 1);
        var expected = Stream.concat(intact.stream(), Stream.of(nextOffset)).toList();
        assertThat(read(topic)).isEqualTo(expected);
        assertThat(readWithKafka(topic, expected.size())).isEqualTo(expected);
    }

    @Test
    void segmentsDeletedOrTruncatedUnderRunningNodesAreRestored() throws IOException {
        var single = fill("single", 1);
        var everywhere = fill("everywhere", 3);
        var truncated = fill("truncated", 3);
        int singleNode = state("single").getReplicas(0);
        int victim = AdminResults.leader(state("truncated")).orElseThrow();
        var deleted = new ArrayList<>(segments(singleNode, single));
        for (int node = 1; node <= 3; node++) {
            deleted.addAll(segments(node, everywhere));
        }
        var emptied = segments(victim, truncated).get(1);

        for (var file : deleted) {
            Files.delete(file);
        }
        Files.write(emptied, new byte[0]);

        await().until(() -> deleted.stream().allMatch(Files::exists));
        await().until(() -> emptied.toFile().length() > 1_000_000);
        for (var topic : List.of("single", "everywhere", "truncated")) {
            send(topic, 1);
            await().until(() -> state(topic).getIsrCount() == state(topic).getReplicasCount());
            assertThat(read(topic))
                    .containsExactlyElementsOf(LongStream.rangeClosed(0, RECORDS).boxed().toList());
        }
    }

    /// Writes four segments of ten, ten, ten and five records.
    ///
    /// @return the name of the partition's directory
    private Path fill(String topic, int replicas) {
        var id =
                AdminResults.hex(
                        client.admin()
                                .createTopic(
                                        new NewTopic(
                                                topic,
                                                1,
                                                replicas,
                                                Map.of("segment.bytes", "1048576")),
                                        false)
                                .getTopic()
                                .getId());
        cluster.awaitMetadataSync();
        send(topic, RECORDS);
        var name =
                Path.of(
                        id.replaceFirst("(.{8})(.{4})(.{4})(.{4})(.{12})", "$1-$2-$3-$4-$5")
                                + "-0");
        await().until(() -> state(topic).getIsrCount() == replicas);
        return name;
    }

    private void send(String topic, int records) {
        var value = new byte[100_000];
        new Random(1).nextBytes(value);
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; i < records; i++) {
                producer.send(ProducerRecord.of(topic, null, value)).join();
            }
        }
    }

    private static List<Long> offsets(long lostFrom, long lostTo) {
        return LongStream.range(0, RECORDS)
                .filter(it -> it < lostFrom || it >= lostTo)
                .boxed()
                .toList();
    }

    private List<Long> read(String topic) {
        var partition = new TopicPartition(topic, 0);
        var offsets = new ArrayList<Long>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            long end = reader.offsetFor(partition, StartPosition.LATEST);
            reader.assign(partition, StartPosition.at(0));
            await().until(
                            () -> {
                                reader.poll(Duration.ofMillis(100))
                                        .forEach(it -> offsets.add(it.offset()));
                                return reader.position(partition).orElse(0) >= end;
                            });
        }
        return offsets;
    }

    private List<Long> readWithKafka(String topic, int count) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers", bootstrap(), "auto.offset.reset", "none");
        var partition = new org.apache.kafka.common.TopicPartition(topic, 0);
        var offsets = new ArrayList<Long>();
        try (var consumer =
                new KafkaConsumer<>(
                        config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            await().until(
                            () -> {
                                consumer.poll(Duration.ofMillis(100))
                                        .forEach(it -> offsets.add(it.offset()));
                                return offsets.size() >= count;
                            });
        }
        return offsets;
    }

    private String weir(String... arguments) {
        var output = new StringWriter();
        var all = Stream.concat(Stream.of(arguments), Stream.of("--bootstrap", bootstrap()));
        var writer = new PrintWriter(output, true);
        Weir.run(writer, writer, all.toArray(String[]::new));
        return output.toString();
    }

    private List<Path> segments(int node, Path name) throws IOException {
        try (var files = Files.list(directory.resolve("node-" + node).resolve(name))) {
            return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
        }
    }

    private PartitionDescription state(String topic) {
        return client.admin().describeTopic(topic).getTopic().getPartitions(0);
    }

    private String bootstrap() {
        return IntStream.rangeClosed(1, 3)
                .mapToObj(id -> "127.0.0.1:" + cluster.node(id).port())
                .collect(Collectors.joining(","));
    }
}
