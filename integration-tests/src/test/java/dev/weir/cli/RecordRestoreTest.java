// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.inspection.InspectedBatch;
import dev.weir.log.inspection.InspectionVisitor;
import dev.weir.log.inspection.LogInspector;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.testkit.FileTrees;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;

/// Tests how `weir quarantine restore` and `weir log restore`, which write recovered records to a
/// topic, handle records near the maximum record size. The tests tell records apart by the sizes of
/// their values. Each test uses its own topics.
@Tag("long")
class RecordRestoreTest {

    @TempDir private static Path directory;
    private static TestNode node;
    private static WeirClient client;

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory);
        client = WeirClient.connect(bootstrap());
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    /// Covers https://github.com/itadventurer/kafka-backup/issues/106.
    @Test
    void resumesAfterARecordThatTheProducerRejects() throws IOException {
        create("large", 3_000_000);
        produce("large", Compression.NONE, 1, 2, 2_000_000, 3);
        create("large-copy", 1_000_000);
        var restore = "quarantine restore " + quarantine("large") + " --topic large-copy";

        var failed = run(restore);

        assertThat(failed.exitCode()).isOne();
        assertThat(failed.err())
                .contains("RECORD_TOO_LARGE", "restored 2 record(s)", "--from-offset 2")
                .doesNotContain("possibly");
        run("topic alter large-copy --config max.message.bytes=3000000").succeeded();
        assertThat(run(restore + " --from-offset 2").succeeded()).contains("restored 2 record(s)");
        assertThat(sizes("large-copy")).containsExactly(1, 2, 2_000_000, 3);
    }

    @Test
    void writesNothingAfterARecordThatTheNodeRejects() throws IOException {
        create("small", 1_000_000);
        produce("small", Compression.NONE, 6_001, 6_002, 20_000, 6_003, 6_004);
        create("small-copy", 10_000);
        var restore = "log restore " + partitionDirectory("small") + " --topic small-copy";

        assertThat(run(restore).err())
                .contains("MESSAGE_TOO_LARGE", "restored 2 record(s)", "--from-offset 2")
                .doesNotContain("possibly");

        assertThat(sizes("small-copy")).containsExactly(6_001, 6_002);
        assertThat(run(restore + " --from-offset 3 --output json").succeeded())
                .contains("\"records\":2");
        assertThat(sizes("small-copy")).containsExactly(6_001, 6_002, 6_003, 6_004);
    }

    @Test
    void restoresARecordThatFitsItsTopicOnlyWhenCompressed() throws IOException {
        create("zip", 1_000_000);
        produce("zip", Compression.NONE, 1);
        produce("zip", Compression.ZSTD, 2_000_000, 2);

        run("quarantine restore " + quarantine("zip") + " --topic zip").succeeded();

        assertThat(sizes("zip")).containsExactly(1, 2_000_000, 2, 1, 2_000_000, 2);
    }

    @Test
    void producerRejectsARecordThatIsTooLargeWhenCompressed() {
        create("random", 1_000_000);
        var value = new byte[2_000_000];
        new Random(1).nextBytes(value);

        try (var producer =
                client.producer(ProducerConfig.DEFAULT.withCompression(Compression.ZSTD))) {
            assertThatThrownBy(() -> producer.send(ProducerRecord.of("random", null, value)))
                    .isInstanceOf(ClientException.RecordTooLarge.class)
                    .hasMessageContaining("max.message.bytes of topic random");
        }
    }

    private static void create(String topic, int maxMessageBytes) {
        var configs = Map.of("max.message.bytes", String.valueOf(maxMessageBytes));
        client.admin().createTopic(new NewTopic(topic, 1, 1, configs), false);
    }

    private static void produce(String topic, Compression compression, int... sizes) {
        try (var producer = client.producer(ProducerConfig.DEFAULT.withCompression(compression))) {
            for (int size : sizes) {
                producer.send(ProducerRecord.of(topic, null, new byte[size])).join();
            }
        }
    }

    private static List<Integer> sizes(String topic) {
        long end =
                AdminResults.highWatermark(
                                client.admin().describeTopic(topic).getTopic().getPartitions(0))
                        .orElseThrow();
        var sizes = new ArrayList<Integer>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition(topic, 0), StartPosition.EARLIEST);
            while (sizes.size() < end) {
                var fetched = reader.poll(Duration.ofSeconds(30));
                assertThat(fetched).as("records after %s", sizes).isNotEmpty();
                fetched.forEach(it -> sizes.add(it.record().value().remaining()));
            }
        }
        return sizes;
    }

    /// Copies a topic's log into the quarantine, and returns the id of the entry.
    private static String quarantine(String topic) throws IOException {
        var log = partitionDirectory(topic);
        var entry = Files.createDirectory(Path.of(log + ".1.truncated"));
        var segment = "00000000000000000000.log";
        // The latest batches may be only in the journal.
        try (var copy = FileChannel.open(entry.resolve(segment), CREATE_NEW, WRITE)) {
            LogInspector.inspect(
                    new RealDisk(),
                    log,
                    new InspectionVisitor() {
                        @Override
                        public void batch(InspectedBatch header, RecordBatch batch) {
                            try {
                                copy.write(batch.bytes());
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        }
                    });
        }
        return client.admin().listQuarantine(0).getEntriesList().stream()
                .filter(each -> each.getTopic().equals(topic))
                .findFirst()
                .orElseThrow()
                .getId();
    }

    private static Path partitionDirectory(String topic) {
        var name = AdminResults.hex(client.admin().describeTopic(topic).getTopic().getId()) + "0";
        return FileTrees.paths(directory, 2).stream()
                .filter(path -> path.getFileName().toString().replace("-", "").equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap " + bootstrap());
    }

    private static String bootstrap() {
        return "127.0.0.1:" + node.node().port();
    }
}
