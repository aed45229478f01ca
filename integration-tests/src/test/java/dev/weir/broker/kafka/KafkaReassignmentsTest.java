// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterPartitionReassignmentsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.NoReassignmentInProgressException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Tests Kafka's reassignment APIs with Kafka's admin client. Node 3 is down, so a reassignment to
/// it stays unfinished.
@Tag("long")
class KafkaReassignmentsTest {
    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory);
        cluster.stop(3);
        admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + cluster.node(1).port()));
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    private static TopicPartition create(String topic) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1, 2), 1, List.of(1, 2)))))
                .all()
                .get();
        cluster.awaitMetadataSync();
        return new TopicPartition(topic, 0);
    }

    private static Optional<NewPartitionReassignment> to(Integer... replicas) {
        return Optional.of(new NewPartitionReassignment(List.of(replicas)));
    }

    private static void alter(TopicPartition partition, Optional<NewPartitionReassignment> target)
            throws Exception {
        admin.alterPartitionReassignments(Map.of(partition, target)).all().get();
        cluster.awaitMetadataSync();
    }

    private static Map<TopicPartition, PartitionReassignment> list(TopicPartition partition)
            throws Exception {
        return admin.listPartitionReassignments(Set.of(partition)).reassignments().get();
    }

    private static List<Integer> replicas(TopicPartition partition) throws Exception {
        var topic =
                admin.describeTopics(List.of(partition.topic()))
                        .allTopicNames()
                        .get()
                        .get(partition.topic());
        return topic.partitions().get(partition.partition()).replicas().stream()
                .map(Node::id)
                .toList();
    }

    @Test
    void reportsUnfinishedReassignmentAsKafkaDoesUntilItIsCancelled() throws Exception {
        var partition = create("listed");

        alter(partition, to(3, 1));

        var listed = list(partition).get(partition);
        assertThat(listed.replicas()).containsExactly(3, 1, 2).isEqualTo(replicas(partition));
        assertThat(listed.addingReplicas()).containsExactly(3);
        assertThat(listed.removingReplicas()).containsExactly(2);
        assertThat(list(new TopicPartition("listed", 1))).isEmpty();

        alter(partition, Optional.empty());

        assertThat(list(partition)).isEmpty();
        assertThat(replicas(partition)).containsExactly(1, 2);
        assertThatThrownBy(() -> alter(partition, Optional.empty()))
                .hasCauseInstanceOf(NoReassignmentInProgressException.class);
    }

    /// A plan lists a broker twice: <https://github.com/pinterest/DoctorK/issues/18>
    @Test
    void eachPartitionSucceedsOrFailsIndependently() throws Exception {
        var valid = create("mixed");
        var repeated = new TopicPartition("mixed", 1);
        var unknown = new TopicPartition("mixed", 2);

        var results =
                admin.alterPartitionReassignments(
                                Map.of(valid, to(2, 1), repeated, to(1, 1), unknown, to(1, 2)))
                        .values();

        results.get(valid).get();
        assertThatThrownBy(results.get(repeated)::get)
                .hasCauseInstanceOf(InvalidReplicaAssignmentException.class);
        assertThatThrownBy(results.get(unknown)::get)
                .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
        cluster.awaitMetadataSync();
        assertThat(replicas(valid)).containsExactly(2, 1);
        assertThat(replicas(repeated)).containsExactly(1, 2);
    }

    @Test
    void rejectsAnotherReplicationFactorIfTheClientDisallowsIt() throws Exception {
        var partition = create("fixed");
        var options = new AlterPartitionReassignmentsOptions().allowReplicationFactorChange(false);
        alter(partition, to(3, 1));

        assertThatThrownBy(
                        () ->
                                admin.alterPartitionReassignments(
                                                Map.of(partition, to(1, 2, 3)), options)
                                        .all()
                                        .get())
                .hasCauseInstanceOf(InvalidReplicationFactorException.class);
        admin.alterPartitionReassignments(Map.of(partition, to(3, 2)), options).all().get();
    }
}
