// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Tests groups of Apache Kafka's Java consumers that use different values of `group.protocol`.
class KafkaMixedGroupsTest {

    private static final int PARTITIONS = 4;

    @SharedCluster private static TestCluster sharedCluster;

    private final List<Member> members = new ArrayList<>();
    private final Map<TopicPartition, Member> owners = new ConcurrentHashMap<>();
    private final Queue<String> read = new ConcurrentLinkedQueue<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private Map<String, Object> connection;
    private Admin admin;
    private int producedCount;

    /// The name of both the topic and the group.
    private String name;

    /// A consumer on its own thread, which commits only when it gives up partitions.
    private final class Member implements ConsumerRebalanceListener {
        private final KafkaConsumer<String, String> consumer;
        private final Thread thread;
        private volatile boolean isStopping;
        private boolean isClosing;

        /// @param kind `consumer`, `eager` or `cooperative`
        /// @param instanceId empty for a dynamic member
        Member(String kind, String instanceId) {
            var config = new HashMap<>(connection);
            config.put("group.id", name);
            config.put("auto.offset.reset", "earliest");
            config.put("enable.auto.commit", false);
            config.put("group.protocol", kind.equals("consumer") ? "consumer" : "classic");
            if (!kind.equals("consumer")) {
                config.put("heartbeat.interval.ms", 100);
            }
            if (kind.equals("cooperative")) {
                config.put(
                        "partition.assignment.strategy", List.of(CooperativeStickyAssignor.class));
            }
            if (!instanceId.isEmpty()) {
                config.put("group.instance.id", instanceId);
            }
            consumer =
                    new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
            members.add(this);
            thread = Thread.ofPlatform().start(this::run);
        }

        private void run() {
            try (consumer) {
                consumer.subscribe(List.of(name), this);
                while (!(isStopping && tryCommit())) {
                    consumer.poll(Duration.ofMillis(50)).forEach(each -> read.add(each.value()));
                }
                isClosing = true;
                owners.values().removeIf(this::equals);
            } catch (RuntimeException e) {
                failures.add(e);
            }
        }

        /// Kafka's client requires a poll if another member's departure has started a rebalance.
        private boolean tryCommit() {
            try {
                consumer.commitSync();
                return true;
            } catch (RebalanceInProgressException e) {
                return false;
            }
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            for (var partition : partitions) {
                if (owners.put(partition, this) != null) {
                    failures.add(new AssertionError(partition + " has two owners"));
                }
            }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            if (!isClosing) {
                consumer.commitSync();
            }
            partitions.forEach(partition -> owners.remove(partition, this));
        }

        void stop() throws InterruptedException {
            isStopping = true;
            thread.join();
            members.remove(this);
        }
    }

    private void createTopic(TestCluster cluster, String topic) throws Exception {
        name = topic;
        var addresses = List.of(1, 2, 3).stream().map(id -> "127.0.0.1:" + cluster.node(id).port());
        connection = Map.of("bootstrap.servers", addresses.toList());
        admin = Admin.create(connection);
        admin.createTopics(List.of(new NewTopic(name, PARTITIONS, (short) 3))).all().get();
    }

    @AfterEach
    void stopClients() throws InterruptedException {
        while (!members.isEmpty()) {
            members.getLast().stop();
        }
        admin.close();
    }

    /// Waits until the members have equal shares and have read one more record of each partition.
    private void assertAllMembersRead() {
        await("every member has its share")
                .until(() -> !failures.isEmpty() || members.stream().allMatch(this::hasShare));
        try (var producer =
                new KafkaProducer<>(connection, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < PARTITIONS; i++) {
                producer.send(new ProducerRecord<>(name, i, "key", "value-" + producedCount++));
            }
        }
        await("the records are read")
                .until(() -> !failures.isEmpty() || read.size() >= producedCount);
        assertThat(failures).isEmpty();
        assertThat(read).hasSize(producedCount).doesNotHaveDuplicates();
    }

    private boolean hasShare(Member member) {
        return Collections.frequency(owners.values(), member) == PARTITIONS / members.size();
    }

    private ConsumerGroupDescription describe() throws Exception {
        return admin.describeConsumerGroups(List.of(name)).all().get().get(name);
    }

    @Test
    void canarySharesPartitionsAndCanBeRolledBack() throws Exception {
        createTopic(sharedCluster, "mixed-canary");
        var _ = new Member("eager", "");
        assertAllMembersRead();

        var canary = new Member("consumer", "");
        assertAllMembersRead();
        var mixed = describe();
        assertThat(mixed.type()).isEqualTo(GroupType.CONSUMER);
        assertThat(mixed.members())
                .extracting(member -> member.upgraded().orElseThrow())
                .containsExactlyInAnyOrder(true, false);

        canary.stop();
        assertAllMembersRead();
        assertThat(describe().type()).isEqualTo(GroupType.CLASSIC);
    }

    @Tag("services")
    @ParameterizedTest
    @ValueSource(strings = {"eager", "cooperative", "static"})
    void rollingRestartsChangeTheProtocolAndChangeItBack(String variant) throws Exception {
        createTopic(sharedCluster, "mixed-rolling-" + variant);
        boolean isStatic = variant.equals("static");
        var classic = isStatic ? "eager" : variant;
        for (var kind : List.of(classic, "consumer", classic)) {
            for (var instanceId : List.of("a", "b")) {
                if (members.size() == 2) {
                    members.getFirst().stop();
                }
                var _ = new Member(kind, isStatic ? instanceId : "");
                assertAllMembersRead();
            }
        }
    }

    @Tag("services")
    @Test
    void mixedGroupSurvivesTheLossOfItsCoordinator(@TempDir Path directory) throws Exception {
        try (var cluster = TestCluster.ofThree(directory)) {
            createTopic(cluster, "mixed-failover");
            var _ = new Member("consumer", "");
            assertAllMembersRead();
            var _ = new Member("cooperative", "");
            assertAllMembersRead();

            cluster.stopWithoutTransfers(describe().coordinator().id());
            assertAllMembersRead();
            var _ = new Member("consumer", "");
            var _ = new Member("cooperative", "");

            assertAllMembersRead();
            stopClients();
            assertThat(failures).isEmpty();
        }
    }
}
