// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Tests what Kafka clients see of a node during and just after its controlled shutdown.
class KafkaControlledShutdownTest {

    private static final String TOPIC = "orders";
    private static final int VERSION = 12;

    /// Leads both partitions of the topic, which move to different nodes.
    private static final int STOPPED = 3;

    @TempDir private Path directory;
    private TestCluster cluster;

    @BeforeEach
    void start() {
        // A shutdown that waits for this timeout fails the test.
        cluster = TestCluster.ofThree(directory, Map.of("shutdown.drain.ms", "600000"));
        var replicas = List.of(List.of(STOPPED, 1, 2), List.of(STOPPED, 2, 1));
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            client.admin().createTopic(new NewTopic(TOPIC, 0, 0, Map.of(), replicas), false);
        }
        cluster.awaitMetadataSync();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void adminClientAsksOnlyTheRemainingNodes() throws Exception {
        var bootstrap = "127.0.0.1:" + cluster.node(1).port();
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            cluster.stop(STOPPED);
            cluster.awaitMetadataSync();

            var groups = admin.listGroups().all();
            var transactions = admin.listTransactions().all();
            var nodes = admin.describeCluster().nodes().get().stream().map(Node::id).toList();

            assertThat(nodes).containsExactlyInAnyOrder(1, 2);
            assertThat(admin.describeLogDirs(nodes).allDescriptions().get()).hasSize(2);
            assertThat(groups.get()).isEmpty();
            assertThat(transactions.get()).isEmpty();
            var withFenced = new DescribeClusterOptions().includeFencedBrokers(true);
            assertThat(admin.describeCluster(withFenced).nodes().get())
                    .filteredOn(Node::isFenced)
                    .extracting(Node::id)
                    .containsExactly(STOPPED);
        }
    }

    @Test
    @Tag("long")
    void consumerIsToldOfNewLeadersAndItsRetryGetsAResponse() {
        int port = cluster.node(STOPPED).port();
        try (var consumer = new RawKafkaClient(port)) {
            await("the node leads").until(() -> errors(fetch(consumer, 0)).isEmpty());
            consumer.send(KafkaApi.FETCH, VERSION, fetchRequest(60_000));

            var stopped = CompletableFuture.runAsync(() -> cluster.stop(STOPPED));

            var refused = consumer.receive().as(new FetchResponseData(), KafkaApi.FETCH, VERSION);
            assertThat(errors(refused)).containsOnly(Errors.NOT_LEADER_OR_FOLLOWER);
            await("the listener is closed").until(() -> isRefused(port));

            assertThat(fetch(consumer, 60_000)).isEqualTo(new FetchResponseData());
            assertThat(consumer.isClosed()).isTrue();
            stopped.join();
        }
    }

    @Test
    @Tag("long")
    void metadataListsTheNodeOnlyForRequestsThatNameTopics() {
        cluster.stop(STOPPED);

        assertThat(brokers(List.of(new MetadataRequestTopic().setName(TOPIC))))
                .containsExactly(1, 2, STOPPED);
        cluster.awaitMetadataSync();
        assertThat(brokers(List.of())).containsExactly(1, 2);
        assertThat(brokers(null)).containsExactly(1, 2);
    }

    /// The share consumer would fetch from the stopped node until it is no longer listed.
    @Test
    @Tag("long")
    void metadataOmitsTheNodeForJavaClients() {
        cluster.stop(STOPPED);
        var topics = List.of(new MetadataRequestTopic().setName(TOPIC));

        await("the node is omitted")
                .until(() -> !brokers("apache-kafka-java", topics).contains(STOPPED));

        assertThat(brokers("librdkafka", topics)).containsExactly(1, 2, STOPPED);
    }

    @Test
    @Tag("long")
    void shutdownEndsIfTheConsumerDoesNotRetry() {
        try (var consumer = new RawKafkaClient(cluster.node(STOPPED).port())) {
            await("the node leads").until(() -> errors(fetch(consumer, 0)).isEmpty());
            consumer.send(KafkaApi.FETCH, VERSION, fetchRequest(60_000));

            cluster.stop(STOPPED);

            consumer.receive();
            assertThat(consumer.isClosed()).isTrue();
        }
    }

    private static boolean isRefused(int port) {
        try (var _ = new RawKafkaClient(port)) {
            return false;
        } catch (UncheckedIOException _) {
            return true;
        }
    }

    private List<Integer> brokers(List<MetadataRequestTopic> topics) {
        return brokers("other", topics);
    }

    private List<Integer> brokers(String software, List<MetadataRequestTopic> topics) {
        try (var client = new RawKafkaClient(cluster.node(1).port())) {
            var versions =
                    new ApiVersionsRequestData()
                            .setClientSoftwareName(software)
                            .setClientSoftwareVersion("1");
            client.call(KafkaApi.API_VERSIONS, 3, versions, new ApiVersionsResponseData());
            var request = new MetadataRequestData().setTopics(topics);
            return client
                    .call(KafkaApi.METADATA, VERSION, request, new MetadataResponseData())
                    .brokers()
                    .stream()
                    .map(MetadataResponseBroker::nodeId)
                    .toList();
        }
    }

    private static FetchResponseData fetch(RawKafkaClient client, int waitMs) {
        return client.call(KafkaApi.FETCH, VERSION, fetchRequest(waitMs), new FetchResponseData());
    }

    private static FetchRequestData fetchRequest(int waitMs) {
        var partitions =
                Stream.of(0, 1)
                        .map(index -> new FetchPartition().setPartition(index))
                        .map(partition -> partition.setPartitionMaxBytes(1 << 20))
                        .toList();
        return new FetchRequestData()
                .setMaxWaitMs(waitMs)
                .setMinBytes(1)
                .setTopics(List.of(new FetchTopic().setTopic(TOPIC).setPartitions(partitions)));
    }

    private static List<Errors> errors(FetchResponseData response) {
        return response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .map(partition -> Errors.forCode(partition.errorCode()))
                .filter(error -> error != Errors.NONE)
                .toList();
    }
}
