// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests `weir consume` on topics that transactions write to.
@Tag("long")
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsumeTransactionsIT {

    private DevNodeProcess node;

    @BeforeAll
    void startNode(@TempDir Path directory) {
        node = DevNodeProcess.start(directory);
    }

    @AfterAll
    void stopNode() {
        node.close();
    }

    /// An application commits and then reads the topic to its end, while an earlier transaction is
    /// open (KAFKA-10167).
    @Test
    void untilEndWaitsForEarlierOpenTransactionAndNamesIt() throws Exception {
        node.run("topic", "create", "behind", "--partitions", "1").assertSucceeded();
        try (var slow = begin("slow", "behind", "open");
                var fast = begin("fast", "behind", "committed")) {
            fast.commitTransaction();
            var consume =
                    CliRunner.start(
                            node.withBootstrap(
                                    "consume", "behind", "--from-beginning", "--until-end"));

            var notices = consume.errorReader(UTF_8).lines();
            assertThat(
                            notices.filter(line -> line.contains("transaction"))
                                    .findFirst()
                                    .orElseThrow())
                    .contains("waiting: behind-0: ", "at offset 0 for the transaction of \"slow\"");
            slow.abortTransaction();

            assertThat(consume.inputReader(UTF_8).lines()).containsExactly("committed");
            assertThat(consume.waitFor()).isZero();
        }
    }

    /// A tool that reads to the end hangs because the last offset is a marker (twmb/kcl 64).
    @Test
    void untilEndExitsAtTrailingMarkerAndCommitsPastIt() throws Exception {
        node.run("topic", "create", "ended", "--partitions", "1").assertSucceeded();
        try (var producer = begin("ending", "ended", "committed")) {
            producer.commitTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("ended", "aborted")).get();
            producer.abortTransaction();
            // The next instance starts only after the marker is replicated.
            try (var _ = producer("ending")) {
                assertThat(consume("--group", "g")).containsExactly("committed");
            }
        }

        assertThat(consume("--isolation-level", "read_uncommitted"))
                .containsExactly("committed", "aborted");
        var group =
                node.run("group", "describe", "g", "--output", "json")
                        .assertSucceeded()
                        .lastLineAsJson();
        assertThat(
                        group.getAsJsonArray("partitions")
                                .get(0)
                                .getAsJsonObject()
                                .get("lag")
                                .getAsLong())
                .isZero();
        assertThat(node.run("consume", "ended", "--isolation-level", "dirty").err())
                .contains("--isolation-level dirty: use read_committed or read_uncommitted");
    }

    private List<String> consume(String option, String value) {
        return node.run("consume", "ended", "--from-beginning", "--until-end", option, value)
                .assertSucceeded()
                .outText()
                .lines()
                .toList();
    }

    private KafkaProducer<String, String> producer(String transactionalId) {
        var producer =
                new KafkaProducer<>(
                        Map.of(
                                "bootstrap.servers",
                                node.bootstrap(),
                                "transactional.id",
                                transactionalId),
                        new StringSerializer(),
                        new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    private KafkaProducer<String, String> begin(String transactionalId, String topic, String value)
            throws Exception {
        var producer = producer(transactionalId);
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(topic, value)).get();
        return producer;
    }
}
