// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.GetMetadataRequest;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.broker.TestCluster;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;

/// Tests topic and cluster administration with Kafka's admin client against a three-node cluster.
class KafkaTopicsTest {

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory);
        admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + cluster.node(1).port()));
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    @Test
    void createTopicUsesClusterDefaults() throws Exception {
        var created =
                admin.createTopics(
                        List.of(new NewTopic("plain", Optional.empty(), Optional.empty())));

        cluster.awaitMetadataSync();
        assertThat(created.numPartitions("plain").get()).isEqualTo(1);
        assertThat(created.replicationFactor("plain").get()).isEqualTo(3);
        assertThat(created.config("plain").get().get("cleanup.policy").value()).isEqualTo("delete");
        assertThat(described("plain").topicId()).isEqualTo(created.topicId("plain").get());
    }

    @Test
    void topicsOfOneRequestAppearInOneMetadataBatch() throws Exception {
        var topics =
                IntStream.range(0, 5)
                        .mapToObj(i -> new NewTopic("together-" + i, 1, (short) (i == 2 ? 9 : 1)))
                        .toList();
        var metadata = MetadataServiceGrpc.newBlockingStub(cluster.channel(1));
        long first =
                metadata.listTopics(ListTopicsRequest.getDefaultInstance()).getMetadataOffset();

        var results = admin.createTopics(topics).values();

        assertThatThrownBy(results.get("together-2")::get)
                .hasCauseInstanceOf(InvalidReplicationFactorException.class);
        results.get("together-4").get();
        cluster.awaitMetadataSync();
        long last = metadata.listTopics(ListTopicsRequest.getDefaultInstance()).getMetadataOffset();
        var counts = new TreeSet<Long>();
        for (long offset = first; offset <= last; offset++) {
            var image =
                    metadata.getMetadata(
                                    GetMetadataRequest.newBuilder().setAtOffset(offset).build())
                            .getImage();
            counts.add(
                    image.getTopicsList().stream()
                            .filter(topic -> topic.getName().startsWith("together-"))
                            .count());
        }
        assertThat(counts).containsExactly(0L, 4L);
    }

    @Test
    void createTopicAppliesConfigs() throws Exception {
        var created =
                create(new NewTopic("kept", 2, (short) 1).configs(Map.of("retention.ms", "7")));

        assertThat(created.config("kept").get().get("retention.ms").value()).isEqualTo("7");
        assertThat(described("kept").partitions())
                .hasSize(2)
                .allSatisfy(partition -> assertThat(partition.leader().id()).isBetween(1, 3));
    }

    @Test
    void topicNameMayStartWithTwoUnderscores() throws Exception {
        create(new NewTopic("__debezium-heartbeat.x", 1, (short) 1));

        assertThat(described("__debezium-heartbeat.x").isInternal()).isFalse();
    }

    @Test
    void rejectsInvalidTopicsWithSpecificErrors() throws Exception {
        create(new NewTopic("there", 1, (short) 1));

        assertRejected(
                new NewTopic("there", 1, (short) 1), TopicExistsException.class, "already exists");
        assertRejected(new NewTopic("a b", 1, (short) 1), InvalidTopicException.class, "a-z");
        assertRejected(new NewTopic("none", 0, (short) 1), InvalidPartitionsException.class, "0");
        assertRejected(
                new NewTopic("many", 1, (short) 9), InvalidReplicationFactorException.class, "9");
        assertRejected(
                new NewTopic("__consumer_offsets", 1, (short) 1),
                InvalidTopicException.class,
                "reserved for an internal topic");
        assertRejected(
                new NewTopic("gap", Map.of(0, List.of(1), 2, List.of(1))),
                InvalidReplicaAssignmentException.class,
                "partitions 0 to 1");
        assertRejected(
                new NewTopic("there", Map.of(1, List.of(1))),
                TopicExistsException.class,
                "already exists");
        assertRejected(
                new NewTopic("far", Map.of(0, List.of(9))),
                InvalidReplicaAssignmentException.class,
                "no node 9");
    }

    @Test
    void createsTopicsAndPartitionsWithExplicitReplicas() throws Exception {
        create(new NewTopic("placed", Map.of(1, List.of(3, 2, 1), 0, List.of(1, 2, 3))));
        var third = List.of(List.of(2, 3, 1));

        assertThatThrownBy(
                        () ->
                                admin.createPartitions(
                                                Map.of(
                                                        "placed",
                                                        NewPartitions.increaseTo(4, third)))
                                        .all()
                                        .get())
                .hasCauseInstanceOf(InvalidReplicaAssignmentException.class);
        admin.createPartitions(Map.of("placed", NewPartitions.increaseTo(3, third))).all().get();
        cluster.awaitMetadataSync();

        assertThat(described("placed").partitions())
                .extracting(
                        partition -> partition.replicas().stream().map(node -> node.id()).toList())
                .containsExactly(List.of(1, 2, 3), List.of(3, 2, 1), List.of(2, 3, 1));
    }

    @Test
    void validateOnlyCreatesNothing() throws Exception {
        var checked =
                admin.createTopics(
                        List.of(new NewTopic("maybe", 4, (short) 2)),
                        new CreateTopicsOptions().validateOnly(true));

        assertThat(checked.numPartitions("maybe").get()).isEqualTo(4);
        assertThat(admin.listTopics().names().get()).doesNotContain("maybe");
    }

    @Test
    @Timeout(60)
    void createPartitionsOnlyIncreasesCount() throws Exception {
        create(new NewTopic("grows", 2, (short) 1));

        admin.createPartitions(Map.of("grows", NewPartitions.increaseTo(5))).all().get();

        cluster.awaitMetadataSync();
        assertThat(described("grows").partitions()).hasSize(5);
        assertThatThrownBy(
                        () ->
                                admin.createPartitions(Map.of("grows", NewPartitions.increaseTo(5)))
                                        .all()
                                        .get())
                .hasCauseInstanceOf(InvalidPartitionsException.class)
                .hasMessageContaining("already has 5");
        assertThatThrownBy(
                        () ->
                                admin.createPartitions(Map.of("grows", NewPartitions.increaseTo(1)))
                                        .all()
                                        .get())
                .hasCauseInstanceOf(InvalidPartitionsException.class);
    }

    @Test
    @Timeout(60)
    void deletesTopicsByNameAndId() throws Exception {
        create(new NewTopic("by-name", 1, (short) 1));
        var id = create(new NewTopic("by-id", 1, (short) 1)).topicId("by-id").get();

        admin.deleteTopics(List.of("by-name")).all().get();
        admin.deleteTopics(TopicCollection.ofTopicIds(List.of(id))).all().get();

        cluster.awaitMetadataSync();
        assertThat(admin.listTopics().names().get()).doesNotContain("by-name", "by-id");
        assertThatThrownBy(() -> admin.deleteTopics(List.of("by-name")).all().get())
                .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
    }

    @Test
    void describesPartitionsInPages() throws Exception {
        create(new NewTopic("pages", 7, (short) 1));
        create(new NewTopic("pages-too", 3, (short) 1));
        var options = new DescribeTopicsOptions();
        options.partitionSizeLimitPerResponse(2);

        var described =
                admin.describeTopics(
                                TopicCollection.ofTopicNames(List.of("pages", "pages-too")),
                                options)
                        .allTopicNames()
                        .get();

        assertThat(described.get("pages").partitions()).hasSize(7);
        assertThat(described.get("pages-too").partitions()).hasSize(3);
    }

    @Test
    void describeClusterReturnsBrokersAndAuthorizedOperations() throws Exception {
        var described =
                admin.describeCluster(
                        new DescribeClusterOptions().includeAuthorizedOperations(true));

        assertThat(described.nodes().get()).extracting(Node::id).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(described.clusterId().get()).hasSize(22);
        assertThat(described.controller().get()).isNotNull();
        assertThat(described.authorizedOperations().get())
                .contains(AclOperation.CREATE, AclOperation.ALTER_CONFIGS);
        assertThat(admin.listPartitionReassignments().reassignments().get()).isEmpty();
    }

    @Test
    void deleteRecordsReturnsResultPerPartition() throws Exception {
        create(new NewTopic("shortened", 1, (short) 3));
        try (var producer =
                new KafkaProducer<>(
                        Map.of("bootstrap.servers", bootstrap()),
                        new StringSerializer(),
                        new StringSerializer())) {
            for (int i = 0; i < 10; i++) {
                producer.send(new ProducerRecord<>("shortened", "record " + i)).get();
            }
        }
        var existing = new TopicPartition("shortened", 0);
        create(new NewTopic("latest", 1, (short) 3).configs(Map.of("cleanup.policy", "compact")));
        var compacted = new TopicPartition("latest", 0);

        var deleted =
                admin.deleteRecords(
                                Map.of(
                                        existing,
                                        RecordsToDelete.beforeOffset(4),
                                        compacted,
                                        RecordsToDelete.beforeOffset(1)))
                        .lowWatermarks();

        assertThat(deleted.get(existing).get().lowWatermark()).isEqualTo(4);
        assertThatThrownBy(() -> deleted.get(compacted).get())
                .hasCauseInstanceOf(PolicyViolationException.class);
        assertThat(
                        admin.deleteRecords(Map.of(existing, RecordsToDelete.beforeOffset(-1)))
                                .lowWatermarks()
                                .get(existing)
                                .get()
                                .lowWatermark())
                .isEqualTo(10);
    }

    @Test
    void electionIsNotNeededForPreferredLeader() throws Exception {
        create(new NewTopic("led", 1, (short) 3));
        var partition = new TopicPartition("led", 0);

        var elected =
                admin.electLeaders(ElectionType.PREFERRED, Set.of(partition)).partitions().get();

        assertThat(elected.get(partition).orElseThrow())
                .isInstanceOf(ElectionNotNeededException.class);
    }

    @Test
    @Timeout(60)
    void describeLogDirsListsReplicas() throws Exception {
        create(new NewTopic("stored", 2, (short) 3));
        var replica = new TopicPartition("stored", 1);

        // A node creates a replica's files asynchronously, after it receives the topic's metadata.
        var only =
                await("the replica's files")
                        .until(
                                () -> onlyDirectory(2),
                                it -> it.replicaInfos().containsKey(replica));

        assertThat(only.error()).isNull();
        assertThat(only.totalBytes()).isPresent();
        assertThat(only.replicaInfos().get(replica).size()).isNotNegative();
    }

    @Test
    void describeProducersListsActiveProducers() throws Exception {
        create(new NewTopic("written", 1, (short) 3));
        KafkaClientTestUtils.produce(bootstrap(), "written", 10, Map.of("batch.size", 0));
        var partition = new TopicPartition("written", 0);

        var producers = admin.describeProducers(List.of(partition)).all().get().get(partition);

        assertThat(producers.activeProducers())
                .singleElement()
                .satisfies(
                        one -> {
                            assertThat(one.lastSequence()).isEqualTo(9);
                            assertThat(one.producerEpoch()).isZero();
                            assertThat(one.currentTransactionStartOffset()).isEmpty();
                        });
    }

    @Test
    void listConfigResourcesReturnsTopicsAndBrokers() throws Exception {
        create(new NewTopic("set", 1, (short) 1));

        assertThat(admin.listConfigResources().all().get())
                .contains(
                        new ConfigResource(ConfigResource.Type.TOPIC, "set"),
                        new ConfigResource(ConfigResource.Type.BROKER, "3"));
        var groups = Set.of(ConfigResource.Type.GROUP);
        assertThat(admin.listConfigResources(groups, new ListConfigResourcesOptions()).all().get())
                .isEmpty();
    }

    @Test
    void describeQuorumReturnsVotersAndLeader() throws Exception {
        var quorum = admin.describeMetadataQuorum().quorumInfo().get();

        assertThat(quorum.voters()).hasSize(3);
        assertThat(quorum.leaderId()).isBetween(1, 3);
    }

    @Test
    void unsupportedFeaturesReturnStandardKafkaResults() throws Exception {
        assertThat(admin.listTransactions().all().get()).isEmpty();
        assertThat(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get()).isEmpty();
    }

    private static LogDirDescription onlyDirectory(int node) throws Exception {
        var directories = admin.describeLogDirs(List.of(node)).allDescriptions().get().get(node);
        assertThat(directories).hasSize(1);
        return directories.values().iterator().next();
    }

    private static String bootstrap() {
        return "127.0.0.1:" + cluster.node(1).port();
    }

    private static CreateTopicsResult create(NewTopic topic) throws Exception {
        var created = admin.createTopics(List.of(topic));
        created.all().get();
        cluster.awaitMetadataSync();
        return created;
    }

    private static TopicDescription described(String topic) throws Exception {
        return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
    }

    private static void assertRejected(
            NewTopic topic, Class<? extends Exception> cause, String messagePart) {
        assertThatThrownBy(() -> create(topic))
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(cause)
                .hasMessageContaining(messagePart);
    }
}
