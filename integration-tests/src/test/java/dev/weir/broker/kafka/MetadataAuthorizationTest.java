// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Tests the metadata and admin APIs of a node whose authorizer denies a topic or the cluster.
@Tag("long")
class MetadataAuthorizationTest {

    private static final String SECRET = "secret";
    private static final List<RequestContext> TOPIC_CALLERS = new CopyOnWriteArrayList<>();

    private static volatile Predicate<Authorizer.Action> isDenied = _ -> false;
    private static TestNode node;
    private static WeirClient client;
    private static RawKafkaClient kafka;
    private static int consolePort;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        consolePort = FreePorts.next();
        var settings =
                Map.of(
                        "auto.create.topics.enable", "true",
                        "console.enable", "true",
                        "console.address", "127.0.0.1:" + consolePort);
        node =
                TestCluster.builder(directory)
                        .settings(settings)
                        .authorizer(MetadataAuthorizationTest::allows)
                        .startSingleNode();
        client = WeirClient.connect(node.address());
        kafka = new RawKafkaClient(node.node().port());
        create("open");
        create("copy");
    }

    private static boolean allows(RequestContext caller, Authorizer.Action action) {
        if (action.resource() instanceof Resource.Topic) {
            TOPIC_CALLERS.add(caller);
        }
        return !isDenied.test(action);
    }

    @AfterEach
    void allowAll() {
        isDenied = _ -> false;
    }

    @AfterAll
    static void stop() {
        kafka.close();
        client.close();
        node.close();
    }

    /// An unauthorized client gets a different error for a topic that does not exist, and so can
    /// probe for names (apache/kafka 19632).
    @Test
    void kafkaAnswersAreTheSameWhetherOrNotHiddenTopicExists() {
        var id = create(SECRET).topics().find(SECRET).topicId();
        var whileItExists = askAboutSecret(id);
        kafka.call(
                KafkaApi.DELETE_TOPICS,
                5,
                new DeleteTopicsRequestData().setTopicNames(List.of(SECRET)).setTimeoutMs(20_000),
                new DeleteTopicsResponseData());
        assertThat(topicNames()).doesNotContain(SECRET);

        assertThat(askAboutSecret(id)).containsExactlyElementsOf(whileItExists);
        assertThat(topicNames()).as("nothing was created automatically").doesNotContain(SECRET);
    }

    private static List<String> askAboutSecret(Uuid id) {
        // Creation stays allowed, so that an automatic one would succeed. The audit topic is hidden
        // too, because the denials create it and make it grow.
        var hidden =
                List.<Resource>of(new Resource.Topic(SECRET), new Resource.Topic("__weir_audit"));
        isDenied =
                action ->
                        hidden.contains(action.resource())
                                && action.operation() != Operation.CREATE;
        var byName = List.of(new MetadataRequestTopic().setName(SECRET));
        var byId = List.of(new MetadataRequestTopic().setTopicId(id));
        var cursor =
                new DescribeTopicPartitionsRequestData.Cursor()
                        .setTopicName("open")
                        .setPartitionIndex(0);
        var elect = new ElectLeadersRequestData();
        elect.topicPartitions()
                .add(
                        new ElectLeadersRequestData.TopicPartitions()
                                .setTopic(SECRET)
                                .setPartitions(List.of(0, 7)));
        var grow = new CreatePartitionsRequestData();
        grow.topics()
                .add(
                        new CreatePartitionsRequestData.CreatePartitionsTopic()
                                .setName(SECRET)
                                .setCount(0));
        var reassign = new AlterPartitionReassignmentsRequestData();
        reassign.topics()
                .add(
                        new AlterPartitionReassignmentsRequestData.ReassignableTopic()
                                .setName(SECRET)
                                .setPartitions(
                                        List.of(
                                                new AlterPartitionReassignmentsRequestData
                                                                .ReassignablePartition()
                                                        .setReplicas(List.of()))));
        var delete =
                new DeleteTopicsRequestData()
                        .setTopics(
                                List.of(
                                        new DeleteTopicsRequestData.DeleteTopicState()
                                                .setName(SECRET),
                                        new DeleteTopicsRequestData.DeleteTopicState()
                                                .setTopicId(id)));
        var truncate = new DeleteRecordsRequestData();
        truncate.topics()
                .add(
                        new DeleteRecordsRequestData.DeleteRecordsTopic()
                                .setName(SECRET)
                                .setPartitions(
                                        List.of(
                                                new DeleteRecordsRequestData
                                                        .DeleteRecordsPartition())));
        var logDirs =
                kafka.call(
                        KafkaApi.DESCRIBE_LOG_DIRS,
                        4,
                        new DescribeLogDirsRequestData().setTopics(null),
                        new DescribeLogDirsResponseData());
        var answers =
                List.<Object>of(
                        metadata(byName),
                        metadata(byId),
                        metadata(null),
                        kafka.call(
                                KafkaApi.DESCRIBE_TOPIC_PARTITIONS,
                                0,
                                new DescribeTopicPartitionsRequestData()
                                        .setCursor(cursor)
                                        .setResponsePartitionLimit(1),
                                new DescribeTopicPartitionsResponseData()),
                        logDirs.results().getFirst().topics(),
                        listConfigResources(),
                        describeConfigs(2, SECRET),
                        elect(elect),
                        elect(new ElectLeadersRequestData().setTopicPartitions(null)),
                        kafka.call(
                                KafkaApi.CREATE_PARTITIONS,
                                3,
                                grow,
                                new CreatePartitionsResponseData()),
                        kafka.call(
                                KafkaApi.ALTER_PARTITION_REASSIGNMENTS,
                                0,
                                reassign,
                                new AlterPartitionReassignmentsResponseData()),
                        kafka.call(
                                KafkaApi.DELETE_TOPICS, 6, delete, new DeleteTopicsResponseData()),
                        kafka.call(
                                KafkaApi.DELETE_RECORDS,
                                2,
                                truncate,
                                new DeleteRecordsResponseData()),
                        topicNames(),
                        client.admin().metadata(OptionalLong.empty()).getImage().getTopicsList());
        isDenied = _ -> false;
        return answers.stream().map(Object::toString).toList();
    }

    /// Describing one's own topics fails, because the tool also calls an API that needs a
    /// permission on the cluster (apache/kafka 8947).
    @Test
    void clientListsAndUsesItsTopicsWithoutPermissionToDescribeCluster() throws Exception {
        isDenied = new Authorizer.Action(Operation.DESCRIBE, new Resource.Cluster())::equals;

        try (var fresh = WeirClient.connect(node.address())) {
            produce(fresh);
            assertThat(fresh.admin().describeCluster().getBrokersList()).hasSize(1);
            assertThat(fresh.admin().metadata(OptionalLong.empty()).getImage().getTopicsList())
                    .isNotEmpty();
            assertThatThrownBy(() -> fresh.admin().describeCluster(true))
                    .hasMessageContaining("not authorized");
        }
        assertThat(topicNames()).contains("open");
        assertThat(metadata(null).topics().find("open")).isNotNull();
    }

    @Test
    void deniedClusterOrGroupIsReportedWithItsOwnErrorCode() {
        isDenied = action -> !(action.resource() instanceof Resource.Topic);

        assertThat(
                        List.of(
                                kafka.call(
                                                KafkaApi.DESCRIBE_LOG_DIRS,
                                                4,
                                                new DescribeLogDirsRequestData(),
                                                new DescribeLogDirsResponseData())
                                        .errorCode(),
                                listConfigResources().errorCode(),
                                elect(new ElectLeadersRequestData()).errorCode(),
                                describeConfigs(4, "1").errorCode()))
                .containsOnly(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
        assertThat(describeConfigs(32, "group").errorCode())
                .isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED.code());
    }

    @Test
    void consoleTailsAndResendsWithContextOfBrowser() throws Exception {
        produce(client);
        TOPIC_CALLERS.clear();
        var base = "http://127.0.0.1:" + consolePort;
        var step =
                "{\"topic\":\"open\",\"partition\":0,\"fromOffset\":0,\"endOffset\":1,\"target\":\"copy\"}";
        var resend =
                HttpRequest.newBuilder(URI.create(base + "/resend"))
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(step))
                        .build();
        var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        try {
            for (int i = 0; i < 2; i++) {
                assertThat(http.send(resend, HttpResponse.BodyHandlers.ofString()).body())
                        .contains("\"sent\":1");
            }
            var tail =
                    http.send(
                            HttpRequest.newBuilder(
                                            URI.create(base + "/events?topic=open&after=0/0:0"))
                                    .build(),
                            HttpResponse.BodyHandlers.ofLines());
            assertThat(tail.body().anyMatch("event: records"::equals)).isTrue();
        } finally {
            http.shutdownNow();
        }

        assertThat(TOPIC_CALLERS)
                .filteredOn(caller -> caller.protocol().equals("console"))
                .extracting(RequestContext::host)
                .containsOnly("127.0.0.1");
    }

    private static void produce(WeirClient through) throws Exception {
        try (var producer = through.producer(ProducerConfig.DEFAULT)) {
            producer.send(new ProducerRecord("open", 0, null, new byte[1], List.of(), null))
                    .get(20, TimeUnit.SECONDS);
        }
    }

    private static CreateTopicsResponseData create(String name) {
        var request = new CreateTopicsRequestData();
        request.topics()
                .add(
                        new CreateTopicsRequestData.CreatableTopic()
                                .setName(name)
                                .setNumPartitions(1)
                                .setReplicationFactor((short) 1));
        return kafka.call(KafkaApi.CREATE_TOPICS, 7, request, new CreateTopicsResponseData());
    }

    private static List<String> topicNames() {
        return client.admin().listTopics(false).getTopicsList().stream()
                .map(topic -> topic.getName())
                .toList();
    }

    private static MetadataResponseData metadata(List<MetadataRequestTopic> topics) {
        return kafka.call(
                KafkaApi.METADATA,
                12,
                new MetadataRequestData()
                        .setTopics(topics)
                        .setIncludeTopicAuthorizedOperations(true),
                new MetadataResponseData());
    }

    private static ElectLeadersResponseData elect(ElectLeadersRequestData request) {
        return kafka.call(KafkaApi.ELECT_LEADERS, 2, request, new ElectLeadersResponseData());
    }

    private static ListConfigResourcesResponseData listConfigResources() {
        return kafka.call(
                KafkaApi.LIST_CONFIG_RESOURCES,
                1,
                new ListConfigResourcesRequestData(),
                new ListConfigResourcesResponseData());
    }

    private static DescribeConfigsResponseData.DescribeConfigsResult describeConfigs(
            int type, String name) {
        var resource =
                new DescribeConfigsRequestData.DescribeConfigsResource()
                        .setResourceType((byte) type)
                        .setResourceName(name);
        return kafka.call(
                        KafkaApi.DESCRIBE_CONFIGS,
                        4,
                        new DescribeConfigsRequestData().setResources(List.of(resource)),
                        new DescribeConfigsResponseData())
                .results()
                .getFirst();
    }
}
