// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Tests that a replica ends up with the correct records when its node restarts after missing an
/// unclean election, or the deletion and re-creation of the topic.
@Tag("long")
class ReturningReplicaTest {

    private static final String CREATE =
            "topic create t --replica-assignment 2:3 --config min.insync.replicas=1";

    private ClusterOperator operator;
    private TestCluster cluster;

    /// Starts the voter 1 and the brokers 2 and 3, writes one record to their partition, and stops
    /// node 3.
    @BeforeEach
    void startClusterAndStopFollower(@TempDir Path directory) {
        operator = ClusterOperator.ofEmptyCluster(directory);
        cluster = operator.cluster();
        operator.startVoters(1);
        operator.addBrokers(1, 2, 3);
        operator.run(CREATE).succeeded();
        produce("shared");
        operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
        cluster.stop(3);
        awaitExplanation("in sync 2 of");
    }

    @AfterEach
    void closeAndAssertNoHalt() {
        cluster.close();
    }

    /// Covers https://github.com/apache/kafka/pull/4882.
    @Test
    void logsConvergeAfterAlternatingUncleanElections() throws Exception {
        produce("first-of-2");
        replaceLeader(2, 3);
        produce("first-of-3");
        replaceLeader(3, 2);
        produce("second-of-2");
        replaceLeader(2, 3);
        produce("second-of-3");

        cluster.start(2);
        awaitExplanation("in sync 2,3 of");

        var exported =
                operator.run("quarantine list --node 2")
                        .succeeded()
                        .lines()
                        .skip(1)
                        .map(line -> line.replaceFirst(" .*", ""))
                        .map(id -> operator.run("quarantine export " + id).succeeded())
                        .toList();
        assertThat(String.join("", exported)).contains("first-of-2", "second-of-2");
        cluster.stop(3);
        assertThat(read(3)).containsExactly("shared", "first-of-3", "second-of-3");
    }

    /// Covers https://github.com/apache/kafka/pull/15230.
    @Test
    void replicaOfARecreatedTopicHasOnlyTheNewRecords() {
        operator.run("topic delete t").succeeded();
        operator.run(CREATE).succeeded();
        produce("new");

        cluster.start(3);
        awaitExplanation("in sync 2,3 of");

        operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
        cluster.stop(2);
        assertThat(read(1)).containsExactly("new");
    }

    @Test
    void uncleanElectionOfAKafkaClientSkipsAPartitionThatHasALeader() throws Exception {
        // No election changes a partition in its first leader epoch.
        cluster.stop(2);
        cluster.start(2);
        awaitExplanation("node 2 leads");

        assertThat(electWithKafkaClient()).containsInstanceOf(ElectionNotNeededException.class);

        assertThat(operator.run("cluster acknowledge-loss --dry-run").succeeded())
                .contains("no unacknowledged loss");
    }

    private void replaceLeader(int leader, int successor) throws Exception {
        cluster.stop(leader);
        cluster.start(successor);
        awaitExplanation("would elect node " + successor);
        assertThat(electWithKafkaClient()).isEmpty();
    }

    /// Requests an unclean election, and returns the partition's error.
    private Optional<Throwable> electWithKafkaClient() throws Exception {
        var partition = new org.apache.kafka.common.TopicPartition("t", 0);
        Map<String, Object> config =
                Map.of("bootstrap.servers", operator.address(1, Listener.CLIENT).toString());
        try (var admin = Admin.create(config)) {
            var result = admin.electLeaders(ElectionType.UNCLEAN, Set.of(partition));
            return result.partitions().get().get(partition);
        }
    }

    private void awaitExplanation(String text) {
        CliRunResult.await(
                () -> operator.runOn(1, "explain partition t 0"), out -> out.contains(text));
    }

    private void produce(String value) {
        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(ProducerRecord.ofUtf8("t", value)).join();
        }
    }

    /// Returns at least `count` values from the start of the partition.
    private List<String> read(int count) {
        var values = new ArrayList<String>();
        try (var client = WeirClient.connect(cluster.bootstrap());
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition("t", 0), StartPosition.EARLIEST);
            while (values.size() < count) {
                var fetched = reader.poll(Duration.ofSeconds(30));
                assertThat(fetched).as("records after %s", values).isNotEmpty();
                fetched.forEach(it -> values.add(UTF_8.decode(it.record().value()).toString()));
            }
        }
        return values;
    }
}
