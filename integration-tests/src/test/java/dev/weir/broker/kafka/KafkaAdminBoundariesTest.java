// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumRequestData.TopicData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests boundary cases of Kafka admin requests. The expected values are those of Apache Kafka
/// 4.3.1.
class KafkaAdminBoundariesTest {

    @TempDir private static Path directory;

    private static TestNode node;

    private RawKafkaClient client;
    private String topic;

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void connect(TestInfo test) {
        client = new RawKafkaClient(node.node().port());
        topic = test.getTestMethod().orElseThrow().getName();
        try (var weir = WeirClient.connect("127.0.0.1:" + node.node().port())) {
            weir.admin().createTopic(new NewTopic(topic, 1, 1, Map.of()), false);
        }
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    private static void assertError(short code, Errors expected) {
        assertThat(Errors.forCode(code)).isEqualTo(expected);
    }

    @Test
    void emptyReassignmentRequestGetsKafkasDefaultResponse() {
        var request =
                new AlterPartitionReassignmentsRequestData().setAllowReplicationFactorChange(false);

        var response =
                client.call(
                        KafkaApi.ALTER_PARTITION_REASSIGNMENTS,
                        1,
                        request,
                        new AlterPartitionReassignmentsResponseData());

        assertThat(response.errorCode()).isZero();
        assertThat(response.allowReplicationFactorChange()).isTrue();
    }

    @Test
    void electLeadersWithAnEmptyListElectsNothing() {
        var response = elect(1, new ElectLeadersRequestData());

        assertError(response.errorCode(), Errors.NONE);
        assertThat(response.replicaElectionResults()).isEmpty();
    }

    @Test
    void electLeadersReportsUnknownPartitionsIndividually() {
        var request = new ElectLeadersRequestData();
        request.topicPartitions()
                .add(new TopicPartitions().setTopic(topic).setPartitions(List.of(0, 7)));

        var response = elect(0, request);

        assertError(response.errorCode(), Errors.NONE);
        assertThat(response.replicaElectionResults().getFirst().partitionResult())
                .extracting(result -> Errors.forCode(result.errorCode()))
                .containsExactly(Errors.ELECTION_NOT_NEEDED, Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertError(elect(2, request).errorCode(), Errors.INVALID_REQUEST);
    }

    @Test
    void deleteTopicsRejectsAmbiguousEntriesAndKeepsTheTopic() {
        var byName = new DeleteTopicState().setName(topic);

        assertThat(delete(byName.duplicate().setTopicId(new Uuid(7, 7))))
                .containsExactly(Errors.INVALID_REQUEST);
        assertThat(delete(byName, byName.duplicate())).containsExactly(Errors.INVALID_REQUEST);
        assertThat(delete(new DeleteTopicState().setName("a b")))
                .containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(delete(byName)).containsExactly(Errors.NONE);
    }

    @Test
    void createPartitionsRejectsATopicThatIsNamedTwice() {
        var request = new CreatePartitionsRequestData().setTimeoutMs(10_000);
        for (int count : List.of(2, 3)) {
            request.topics()
                    .add(
                            new CreatePartitionsTopic()
                                    .setName(topic)
                                    .setCount(count)
                                    .setAssignments(null));
        }

        var response =
                client.call(
                        KafkaApi.CREATE_PARTITIONS, 3, request, new CreatePartitionsResponseData());

        assertThat(response.results())
                .extracting(result -> Errors.forCode(result.errorCode()))
                .containsExactly(Errors.INVALID_REQUEST);
    }

    /// A tool reads a new topic's configuration from the CreateTopics response (redpanda #16578).
    @Test
    void createTopicsParsesValuesAndReturnsAllKeys() {
        var result =
                create(
                        topic + "2",
                        Map.of(
                                "retention.ms",
                                " +5 ",
                                "preallocate",
                                "FALSE",
                                "cleanup.policy",
                                "delete, compact"));

        assertThat(result.configs())
                .extracting(config -> config.name() + "=" + config.value())
                .contains(
                        "retention.ms=5",
                        "preallocate=false",
                        "cleanup.policy=delete,compact",
                        "compression.type=producer",
                        "remote.log.copy.disable=false");
    }

    /// A boolean topic configuration has a value such as `yes` (redpanda #23682).
    @Test
    void createTopicsRejectsAnInvalidBoolean() {
        assertError(
                create(topic + "2", Map.of("preallocate", "yes")).errorCode(),
                Errors.INVALID_CONFIG);
    }

    @Test
    void createTopicsRejectsTheNameOfTheMetadataLog() {
        assertError(create("__cluster_metadata", Map.of()).errorCode(), Errors.INVALID_REQUEST);
    }

    @Test
    void incrementalAlterConfigsRejectsInvalidResources() {
        assertThat(
                        alter(
                                resource(2, topic, "retention.ms", "1"),
                                resource(2, topic, "retention.ms", "2")))
                .containsOnly(Errors.INVALID_REQUEST);
        assertThat(alter(resource(2, "", "retention.ms", "1")))
                .containsExactly(Errors.INVALID_REQUEST);
        assertThat(alter(resource(4, "", "log.retention.ms", "0")))
                .containsExactly(Errors.INVALID_REQUEST);
        assertThat(alter(resource(4, "9", "log.retention.ms", "1")))
                .containsExactly(Errors.INVALID_REQUEST);
        assertThat(alter(resource(4, "", "log.retention.ms", "text")))
                .containsExactly(Errors.INVALID_REQUEST);
    }

    @Test
    void metadataRejectsTopicIdsBeforeVersion12() {
        var request =
                new MetadataRequestData()
                        .setTopics(List.of(new MetadataRequestTopic().setTopicId(new Uuid(7, 7))));

        var response = client.call(KafkaApi.METADATA, 11, request, new MetadataResponseData());

        assertError(response.topics().iterator().next().errorCode(), Errors.INVALID_REQUEST);
    }

    @Test
    void describeTopicPartitionsRejectsACursorForAnotherTopic() {
        var request =
                new DescribeTopicPartitionsRequestData()
                        .setTopics(List.of(new TopicRequest().setName(topic)))
                        .setCursor(new Cursor().setTopicName("a"));

        var response =
                client.call(
                        KafkaApi.DESCRIBE_TOPIC_PARTITIONS,
                        0,
                        request,
                        new DescribeTopicPartitionsResponseData());

        assertError(response.topics().find(topic).errorCode(), Errors.INVALID_REQUEST);
    }

    @Test
    void describeQuorumRejectsOtherTopics() {
        var request =
                new DescribeQuorumRequestData()
                        .setTopics(
                                List.of(
                                        new TopicData()
                                                .setTopicName(topic)
                                                .setPartitions(List.of(new PartitionData()))));

        var response =
                client.call(KafkaApi.DESCRIBE_QUORUM, 2, request, new DescribeQuorumResponseData());

        assertError(
                response.topics().getFirst().partitions().getFirst().errorCode(),
                Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void cancellingTheReassignmentOfAnUnknownPartitionReturnsUnknownTopicOrPartition() {
        var partition = new ReassignablePartition().setPartitionIndex(7);
        var request =
                new AlterPartitionReassignmentsRequestData()
                        .setTopics(
                                List.of(
                                        new ReassignableTopic()
                                                .setName(topic)
                                                .setPartitions(List.of(partition))));

        var response =
                client.call(
                        KafkaApi.ALTER_PARTITION_REASSIGNMENTS,
                        1,
                        request,
                        new AlterPartitionReassignmentsResponseData());

        assertError(
                response.responses().getFirst().partitions().getFirst().errorCode(),
                Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void clusterRequestsValidateTheirArguments() {
        assertError(
                client.call(
                                KafkaApi.API_VERSIONS,
                                3,
                                new ApiVersionsRequestData()
                                        .setClientSoftwareName("a b")
                                        .setClientSoftwareVersion("1"),
                                new ApiVersionsResponseData())
                        .errorCode(),
                Errors.INVALID_REQUEST);
        assertError(
                client.call(
                                KafkaApi.DESCRIBE_CLUSTER,
                                1,
                                new DescribeClusterRequestData().setEndpointType((byte) 3),
                                new DescribeClusterResponseData())
                        .errorCode(),
                Errors.UNSUPPORTED_ENDPOINT_TYPE);
        assertError(
                client.call(
                                KafkaApi.UNREGISTER_BROKER,
                                0,
                                new UnregisterBrokerRequestData(),
                                new UnregisterBrokerResponseData())
                        .errorCode(),
                Errors.BROKER_ID_NOT_REGISTERED);
        assertThat(
                        client.call(
                                        KafkaApi.LIST_TRANSACTIONS,
                                        0,
                                        new ListTransactionsRequestData()
                                                .setStateFilters(List.of("Ongoing", "Other")),
                                        new ListTransactionsResponseData())
                                .unknownStateFilters())
                .containsExactly("Other");
    }

    private ElectLeadersResponseData elect(int type, ElectLeadersRequestData request) {
        return client.call(
                KafkaApi.ELECT_LEADERS,
                2,
                request.setElectionType((byte) type),
                new ElectLeadersResponseData());
    }

    private List<Errors> delete(DeleteTopicState... topics) {
        var request = new DeleteTopicsRequestData().setTimeoutMs(10_000).setTopics(List.of(topics));
        return client
                .call(KafkaApi.DELETE_TOPICS, 6, request, new DeleteTopicsResponseData())
                .responses()
                .stream()
                .map(result -> Errors.forCode(result.errorCode()))
                .toList();
    }

    private CreatableTopicResult create(String name, Map<String, String> configs) {
        var creatable =
                new CreatableTopic()
                        .setName(name)
                        .setNumPartitions(1)
                        .setReplicationFactor((short) 1);
        configs.forEach(
                (key, value) ->
                        creatable
                                .configs()
                                .add(new CreatableTopicConfig().setName(key).setValue(value)));
        var request = new CreateTopicsRequestData();
        request.topics().add(creatable);
        return client.call(KafkaApi.CREATE_TOPICS, 7, request, new CreateTopicsResponseData())
                .topics()
                .find(name);
    }

    private static AlterConfigsResource resource(int type, String name, String key, String value) {
        var resource =
                new AlterConfigsResource().setResourceType((byte) type).setResourceName(name);
        resource.configs().add(new AlterableConfig().setName(key).setValue(value));
        return resource;
    }

    private List<Errors> alter(AlterConfigsResource... resources) {
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().addAll(List.of(resources));
        return client
                .call(
                        KafkaApi.INCREMENTAL_ALTER_CONFIGS,
                        1,
                        request,
                        new IncrementalAlterConfigsResponseData())
                .responses()
                .stream()
                .map(result -> Errors.forCode(result.errorCode()))
                .toList();
    }
}
