// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.repeatUntil;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.GroupSubscribedToTopicException;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Tests consumer groups on three nodes with Apache Kafka's Java consumer and admin client.
class KafkaGroupsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int PARTITIONS = 4;

    @SharedCluster private static TestCluster cluster;
    private static WeirClient client;
    private static String bootstrap;

    @BeforeAll
    static void start() {
        bootstrap = "127.0.0.1:" + cluster.node(1).port();
        client = WeirClient.connect(bootstrap);
    }

    @AfterAll
    static void stop() {
        client.close();
    }

    private static void fill(String topic, int from, int end) throws Exception {
        if (from == 0) {
            client.admin().createTopic(new NewTopic(topic, PARTITIONS, 3, Map.of()), false);
        }
        var config = Map.<String, Object>of("bootstrap.servers", bootstrap);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = from; i < end; i++) {
                producer.send(new ProducerRecord<>(topic, i % PARTITIONS, "key", "value-" + i));
            }
        }
    }

    private static Consumer<String, String> consumer(
            String protocol, String group, Map<String, Object> settings) {
        var config = new HashMap<String, Object>(settings);
        config.put("bootstrap.servers", bootstrap);
        config.put("group.id", group);
        config.put("group.protocol", protocol);
        config.put("auto.offset.reset", "earliest");
        config.put("enable.auto.commit", false);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    /// Polls and commits with all consumers until the condition holds.
    private static void pollUntil(
            List<Consumer<String, String>> consumers,
            List<String> read,
            java.util.function.BooleanSupplier condition) {
        repeatUntil(
                "the consumers meet the condition",
                TIMEOUT,
                condition,
                () -> {
                    for (var each : consumers) {
                        each.poll(Duration.ofMillis(50))
                                .forEach(record -> read.add(record.value()));
                        each.commitSync();
                    }
                });
    }

    /// Only one of the three nodes is the coordinator. The other two must return an error. Reported
    /// in Redpanda 3205.
    @Test
    void offsetRequestsToAnotherNodeReportNotCoordinator() throws Exception {
        fill("elsewhere", 0, 4);
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            var offsets = Map.of(new TopicPartition("elsewhere", 0), new OffsetAndMetadata(1));
            admin.alterConsumerGroupOffsets("elsewhere", offsets).all().get();
        }
        var fetch =
                new OffsetFetchRequestData()
                        .setGroupId("elsewhere")
                        .setTopics(
                                List.of(
                                        new OffsetFetchRequestTopic()
                                                .setName("elsewhere")
                                                .setPartitionIndexes(List.of(0))));
        var delete = new OffsetDeleteRequestData().setGroupId("elsewhere");
        delete.topics()
                .add(
                        new OffsetDeleteRequestTopic()
                                .setName("elsewhere")
                                .setPartitions(List.of(new OffsetDeleteRequestPartition())));

        var fetched = new ArrayList<Errors>();
        var deleted = new ArrayList<Errors>();
        for (int node = 1; node <= 3; node++) {
            try (var raw = new RawKafkaClient(cluster.node(node).port())) {
                raw
                        .call(KafkaApi.OFFSET_FETCH, 1, fetch, new OffsetFetchResponseData())
                        .topics()
                        .stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .forEach(partition -> fetched.add(Errors.forCode(partition.errorCode())));
                var response =
                        raw.call(KafkaApi.OFFSET_DELETE, 0, delete, new OffsetDeleteResponseData());
                deleted.add(Errors.forCode(response.errorCode()));
            }
        }

        assertThat(fetched)
                .containsExactlyInAnyOrder(
                        Errors.NONE, Errors.NOT_COORDINATOR, Errors.NOT_COORDINATOR);
        assertThat(deleted).isEqualTo(fetched);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void membersShareTopicAndNextMemberResumesFromCommits(String protocol) throws Exception {
        var topic = "shared-" + protocol;
        fill(topic, 0, 1_000);
        var read = new ArrayList<String>();

        try (var first = consumer(protocol, topic, Map.of());
                var second = consumer(protocol, topic, Map.of())) {
            first.subscribe(List.of(topic));
            second.subscribe(List.of(topic));
            pollUntil(
                    List.of(first, second),
                    read,
                    () ->
                            read.size() >= 1_000
                                    && first.assignment().size() == 2
                                    && second.assignment().size() == 2);
            fill(topic, 1_000, 1_400);
            pollUntil(List.of(first, second), read, () -> read.size() >= 1_400);
        }
        fill(topic, 1_400, 1_500);
        try (var third = consumer(protocol, topic, Map.of())) {
            third.subscribe(List.of(topic));
            pollUntil(List.of(third), read, () -> read.size() >= 1_500);
            assertThat(third.assignment()).hasSize(PARTITIONS);
        }

        assertThat(read).hasSize(1_500).doesNotHaveDuplicates();
    }

    @Test
    void subscribesToTopicsByPattern() throws Exception {
        fill("pattern-a", 0, 10);
        fill("pattern-b", 0, 10);
        var read = new ArrayList<String>();

        try (var consumer = consumer("classic", "by-pattern", Map.of())) {
            consumer.subscribe(Pattern.compile("pattern-.*"));
            pollUntil(List.of(consumer), read, () -> read.size() == 20);
        }
        try (var consumer = consumer("consumer", "by-pattern-2", Map.of())) {
            consumer.subscribe(
                    new org.apache.kafka.clients.consumer.SubscriptionPattern("pattern-.*"));
            pollUntil(List.of(consumer), read, () -> read.size() == 40);
        }
    }

    @Test
    void rejectsSubscriptionPatternThatIsTooComplex() {
        try (var consumer = consumer("consumer", "complex-pattern", Map.of())) {
            consumer.subscribe(
                    new org.apache.kafka.clients.consumer.SubscriptionPattern(
                            "(((a{100}){100}){100}){100}"));

            assertThatThrownBy(() -> pollUntil(List.of(consumer), new ArrayList<>(), () -> false))
                    .isInstanceOf(InvalidRegularExpression.class)
                    .hasMessageContaining("too complex");
        }
    }

    @Test
    void committedOffsetKeepsMetadataAndEpoch() throws Exception {
        fill("words", 0, 10);
        var partition = new TopicPartition("words", 1);
        var committed = new OffsetAndMetadata(2, Optional.of(0), "my words");

        try (var consumer = consumer("classic", "words", Map.of())) {
            consumer.assign(List.of(partition));
            consumer.commitSync(Map.of(partition, committed));

            assertThat(consumer.committed(Set.of(partition)))
                    .isEqualTo(Map.of(partition, committed));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void adminDescribesAltersAndDeletesGroup(String protocol) throws Exception {
        var topic = "admin-" + protocol;
        fill(topic, 0, 100);
        var read = new ArrayList<String>();
        var partition = new TopicPartition(topic, 0);
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            try (var consumer = consumer(protocol, topic, Map.of("client.id", "reader"))) {
                consumer.subscribe(List.of(topic));
                pollUntil(List.of(consumer), read, () -> read.size() >= 100);

                var group = admin.describeConsumerGroups(List.of(topic)).all().get().get(topic);
                assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
                var member = group.members().iterator().next();
                assertThat(member.clientId()).isEqualTo("reader");
                assertThat(member.host()).isEqualTo("/127.0.0.1");
                assertThat(member.assignment().topicPartitions()).hasSize(PARTITIONS);
                assertThat(admin.listGroups().all().get())
                        .anyMatch(
                                listed ->
                                        listed.groupId().equals(topic)
                                                && listed.type()
                                                        .orElseThrow()
                                                        .toString()
                                                        .equalsIgnoreCase(protocol));
                assertThatThrownBy(() -> admin.deleteConsumerGroups(List.of(topic)).all().get())
                        .hasCauseInstanceOf(GroupNotEmptyException.class);
                assertThatThrownBy(
                                () ->
                                        admin.deleteConsumerGroupOffsets(topic, Set.of(partition))
                                                .all()
                                                .get())
                        .hasCauseInstanceOf(GroupSubscribedToTopicException.class);
            }
            assertThat(offsets(admin, topic)).hasSize(PARTITIONS);
            admin.deleteConsumerGroupOffsets(topic, Set.of(partition)).all().get();
            assertThat(offsets(admin, topic)).hasSize(PARTITIONS - 1);
            admin.alterConsumerGroupOffsets(topic, Map.of(partition, new OffsetAndMetadata(7)))
                    .all()
                    .get();
            assertThat(offsets(admin, topic).get(partition).offset()).isEqualTo(7);
            admin.deleteConsumerGroups(List.of(topic)).all().get();
            assertThat(offsets(admin, topic)).isEmpty();
            assertThatThrownBy(
                            () ->
                                    admin.deleteConsumerGroupOffsets("typo", Set.of(partition))
                                            .all()
                                            .get())
                    .hasCauseInstanceOf(GroupIdNotFoundException.class);
        }
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsets(Admin admin, String group)
            throws Exception {
        return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
    }
}
