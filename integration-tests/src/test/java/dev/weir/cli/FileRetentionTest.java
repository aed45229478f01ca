// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.cluster.lifecycle.RegistrationException;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests the start of nodes whose files were edited to ask for more retention than is in force.
class FileRetentionTest {

    private static final String RAISE = "raise.cluster.retention";

    @TempDir private Path directory;
    private ClusterOperator operator;
    private TestCluster cluster;

    @BeforeEach
    void create() {
        operator = ClusterOperator.ofEmptyCluster(directory);
        cluster = operator.cluster();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void singleNodeRefusesToStartAndKeepsExpiredRecordsUntilRetentionIsRaised() throws Exception {
        operator.configureStatically(1, 1);
        operator.set(1, "retention.ms", "1h");
        operator.set(1, "log.retention.check.interval.ms", "1h");
        cluster.start(1);
        writeExpiredRecord("orders");
        writeExpiredRecord("canary");
        operator.run("topic alter canary --config retention.ms=1h --yes").succeeded();
        cluster.stop(1);
        operator.set(1, "retention.ms", "-1");
        operator.set(1, "log.retention.check.interval.ms", "100ms");

        assertRefused("'weir cluster config --config retention.ms=-1'", 1);
        operator.set(1, RAISE, "true");
        cluster.start(1);

        await().until(() -> recordCount("canary") == 0);
        assertThat(recordCount("orders")).isOne();
        assertThat(operator.run("cluster config").succeeded())
                .containsPattern("\\nretention.ms +-1 = unlimited +cluster");
    }

    @Test
    @Tag("long")
    void namedCommandLetsTheNodeStartAndAClusterSettingOverridesTheFile() {
        operator.startVoters(3);
        cluster.stop(3);
        operator.set(3, "retention.ms", "30d");
        operator.set(3, "offsets.retention.ms", "30d");
        var command =
                "cluster config --config retention.ms=2592000000"
                        + " --config offsets.retention.ms=2592000000";

        assertRefused(command, 3);
        operator.run(command).succeeded();
        operator.set(3, "retention.ms", "-1");
        operator.set(3, RAISE, "true");
        cluster.start(3);

        assertThat(operator.run("cluster config").succeeded())
                .containsPattern("\\nretention.ms +2592000000");
    }

    @Test
    @Tag("long")
    void nodesThatWereAllEditedStartWithTheOption() throws Exception {
        operator.startVoters(3);
        writeExpiredRecord("orders");
        cluster.stop(1, 2, 3);
        IntStream.of(1, 2, 3).forEach(id -> operator.set(id, "cleanup.policy", "compact"));

        cluster.startWithoutWaiting(1, 2, 3);
        for (int id = 1; id <= 3; id++) {
            assertThatThrownBy(cluster.node(id)::awaitReady).hasMessageContaining(RAISE);
        }
        cluster.stop(1, 2, 3);
        IntStream.of(1, 2, 3).forEach(id -> operator.set(id, RAISE, "true"));
        cluster.start(1, 2, 3);

        operator.awaitReady();
        assertThat(recordCount("orders")).isOne();
        // Compaction would remove records, so it still needs the operator's confirmation.
        assertThat(operator.run("cluster config").succeeded())
                .containsPattern("cleanup.policy +- +cluster");
    }

    private void assertRefused(String text, int id) {
        assertThatThrownBy(() -> cluster.start(id))
                .hasRootCauseInstanceOf(RegistrationException.class)
                .hasMessageContaining(text)
                .hasMessageContaining("--override " + RAISE + "=true");
    }

    /// Writes a record that is two hours old.
    private void writeExpiredRecord(String topic) throws Exception {
        operator.run("topic create " + topic + " --partitions 1").succeeded();
        long timestampMs = System.currentTimeMillis() - Duration.ofHours(2).toMillis();
        try (var producer =
                new KafkaProducer<>(
                        Map.<String, Object>of("bootstrap.servers", cluster.bootstrap()),
                        new StringSerializer(),
                        new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, 0, timestampMs, "key", "value")).get();
        }
    }

    private int recordCount(String topic) {
        return new TestApiClient(cluster.channel(1))
                .readAll(TestApiClient.topic(topic))
                .getRecordsCount();
    }
}
