// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests the versions that a node announces, and its check that a client has reached the cluster
/// and the node that it meant to reach (KIP-1242).
class KafkaApiVersionsTest {

    private static final int NO_NODE = -1;
    private static final int GATEWAY = 0;

    @SharedCluster private static TestCluster cluster;

    @Test
    void acceptsOwnIdsAndNoIds() {
        var node = cluster.member(2);

        assertThat(error(node, clusterId(node), 2)).isEqualTo(Errors.NONE);
        assertThat(error(node, null, NO_NODE)).isEqualTo(Errors.NONE);
    }

    @Test
    void asksClientOfAnotherNodeOrClusterToBootstrapAgain() {
        var node = cluster.member(2);

        assertThat(error(node, clusterId(node), 1)).isEqualTo(Errors.REBOOTSTRAP_REQUIRED);
        assertThat(error(node, clusterId(node), GATEWAY)).isEqualTo(Errors.REBOOTSTRAP_REQUIRED);
        assertThat(error(node, Uuid.randomUuid().toString(), 2))
                .isEqualTo(Errors.REBOOTSTRAP_REQUIRED);
    }

    @Test
    void rejectsOneIdWithoutTheOther() {
        var node = cluster.member(2);

        assertThat(error(node, clusterId(node), NO_NODE)).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(error(node, null, 2)).isEqualTo(Errors.INVALID_REQUEST);
    }

    @Test
    void gatewayAcceptsItsAdvertisedIdAndItsOwn(@TempDir Path directory) {
        var settings = Map.of("kafka.advertised.address", "localhost:9400");
        try (var node = TestCluster.singleNode(directory, settings)) {
            assertThat(error(node, clusterId(node), GATEWAY)).isEqualTo(Errors.NONE);
            assertThat(error(node, clusterId(node), 1)).isEqualTo(Errors.NONE);
            assertThat(error(node, clusterId(node), 2)).isEqualTo(Errors.REBOOTSTRAP_REQUIRED);
            assertThat(error(node, Uuid.randomUuid().toString(), GATEWAY))
                    .isEqualTo(Errors.REBOOTSTRAP_REQUIRED);
        }
    }

    /// A client that holds a stale address must not use the cluster that now has it; see
    /// https://github.com/linkedin/li-apache-kafka-clients/pull/190.
    @Test
    void producerDoesNotWriteToAnotherClusterAtItsBrokersAddress(@TempDir Path directory)
            throws Exception {
        var settings = Map.of("kafka.advertised.address", cluster.member(1).address());
        var topic = new NewTopic("misrouted", Map.of(0, List.of(1)));
        try (var node = TestCluster.singleNode(directory, settings);
                var intended = WeirClient.connect(node.address());
                var other = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            intended.admin()
                    .createTopic(new dev.weir.client.NewTopic(topic.name(), 1, 1, Map.of()), false);
            other.createTopics(List.of(topic)).all().get();
            cluster.awaitMetadataSync();

            assertThatThrownBy(
                            () ->
                                    send(
                                            node,
                                            topic.name(),
                                            Map.of(
                                                    "delivery.timeout.ms",
                                                    1_500,
                                                    "request.timeout.ms",
                                                    1_000,
                                                    "max.block.ms",
                                                    1_500)))
                    .hasCauseInstanceOf(TimeoutException.class);

            var unchecked =
                    send(node, topic.name(), Map.of("metadata.cluster.check.enable", false));
            assertThat(unchecked.offset()).as("the first offset in the other cluster").isZero();
        }
    }

    /// Level 2 stands for dead-letter topics (KIP-1191).
    @Test
    void announcesShareVersion2() {
        var features = versions(cluster.member(1), null, NO_NODE).finalizedFeatures();

        assertThat(features.find("share.version").maxVersionLevel()).isEqualTo((short) 2);
    }

    /// Clients fail if they see only some of the versions of KIP-890. Reported in twmb/franz-go
    /// 1017.
    @Test
    void announcesAllVersionsOfTransactionVersion2() {
        var response = versions(cluster.member(1), null, NO_NODE);

        assertThat(response.finalizedFeatures().find("transaction.version").maxVersionLevel())
                .isEqualTo((short) 2);
        assertThat(Stream.of(KafkaApi.PRODUCE, KafkaApi.END_TXN, KafkaApi.TXN_OFFSET_COMMIT))
                .extracting(api -> (int) response.apiKeys().find(api.key()).maxVersion())
                .containsExactly(12, 5, 5);
    }

    @Test
    void neitherAnnouncesNorAcceptsVersionsThatOnlyTheLibraryKnows() {
        var node = cluster.member(1);
        var announced = versions(node, null, NO_NODE).apiKeys();

        assertThat(Stream.of(KafkaApi.values()).filter(api -> newest(api) > api.maxVersion()))
                .isNotEmpty()
                .allSatisfy(
                        api -> {
                            assertThat(announced.find(api.key()).maxVersion())
                                    .isEqualTo(api.maxVersion());
                            try (var client = connect(node)) {
                                var request = ApiMessageType.fromApiKey(api.key()).newRequest();
                                client.send(api, newest(api), request);
                                assertThat(client.isClosed()).as("closed after %s", api).isTrue();
                            }
                        });
    }

    private static RecordMetadata send(TestNode node, String topic, Map<String, ?> settings)
            throws Exception {
        var config = new HashMap<String, Object>(settings);
        config.put("bootstrap.servers", node.address());
        config.put("enable.idempotence", false);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            return producer.send(new ProducerRecord<>(topic, "record")).get();
        }
    }

    private static short newest(KafkaApi api) {
        return ApiMessageType.fromApiKey(api.key()).highestSupportedVersion(true);
    }

    private static Errors error(TestNode node, @Nullable String clusterId, int nodeId) {
        return Errors.forCode(versions(node, clusterId, nodeId).errorCode());
    }

    private static ApiVersionsResponseData versions(
            TestNode node, @Nullable String clusterId, int nodeId) {
        var request =
                new ApiVersionsRequestData()
                        .setClientSoftwareName("test")
                        .setClientSoftwareVersion("1")
                        .setClusterId(clusterId)
                        .setNodeId(nodeId);
        try (var client = connect(node)) {
            return client.call(KafkaApi.API_VERSIONS, 5, request, new ApiVersionsResponseData());
        }
    }

    private static String clusterId(TestNode node) {
        try (var client = connect(node)) {
            return client.call(
                            KafkaApi.DESCRIBE_CLUSTER,
                            0,
                            new DescribeClusterRequestData(),
                            new DescribeClusterResponseData())
                    .clusterId();
        }
    }

    private static RawKafkaClient connect(TestNode node) {
        return new RawKafkaClient(node.node().port());
    }
}
