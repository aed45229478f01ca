// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.kafka.KafkaShareFixture.next;
import static dev.weir.broker.kafka.KafkaShareFixture.receive;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;

import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;

/// Tests share groups with Kafka's `KafkaShareConsumer` and `Admin`.
@Tag("long")
class KafkaShareConsumerTest {

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static KafkaShareFixture queues;

    @BeforeAll
    static void start() {
        cluster = TestCluster.builder(directory).start();
        queues = new KafkaShareFixture(cluster.bootstrap());
    }

    @AfterAll
    static void stop() {
        queues.close();
        cluster.close();
    }

    @Test
    void heldRecordDoesNotStopItsPartition() throws Exception {
        queues.create("held", 1);
        queues.configure("held", "share.record.lock.duration.ms", "600000");
        // A real consumer could fetch ahead, and then hold more than one record.
        try (var holder = new RawShareMember(cluster.node(1).port(), "held");
                var other = queues.consumer("held")) {
            assertThat(holder.acquire(1)).containsExactly("0#1");
            queues.produce("held", 0, 10_000);

            var offsets =
                    receive(other, 10_000, AcknowledgeType.ACCEPT).stream()
                            .map(ConsumerRecord::offset)
                            .toList();

            assertThat(offsets).isEqualTo(LongStream.rangeClosed(1, 10_000).boxed().toList());
            assertThat(queues.offsets("held").startOffset()).isZero();
            assertThat(awaitLag("held")).isEqualTo(1L);
        }
    }

    @Test
    void renewedRecordStaysWithItsConsumer() throws Exception {
        queues.create("renewed", 1);
        queues.configure("renewed", "share.record.lock.duration.ms", "600000");
        try (var consumer = queues.consumer("renewed")) {
            receive(consumer, 1, AcknowledgeType.RENEW);

            var renewed = receive(consumer, 1, AcknowledgeType.ACCEPT).getFirst();

            assertThat(renewed.deliveryCount()).contains((short) 1);
            assertThat(consumer.acquisitionLockTimeoutMs()).contains(600_000);
        }
    }

    @Test
    void addedPartitionIsDeliveredFromItsFirstRecord() throws Exception {
        cluster.createTopic("grown", 1);
        queues.produce("grown", 0, 3);
        queues.configure("grown", "share.heartbeat.interval.ms", "200");
        try (var consumer = queues.consumer("grown")) {
            await("the group starts at the end")
                    .until(
                            () ->
                                    consumer.poll(Duration.ofMillis(50)).isEmpty()
                                            && queues.offsets("grown") != null);
            assertThat(queues.offsets("grown").startOffset()).isEqualTo(3);

            queues.admin.createPartitions(Map.of("grown", NewPartitions.increaseTo(2))).all().get();
            queues.produce("grown", 1, 100);

            assertThat(receive(consumer, 100, AcknowledgeType.ACCEPT))
                    .hasSize(100)
                    .allMatch(record -> record.partition() == 1);
        }
    }

    @Test
    void releasedRecordIsDelayedAndThenBecomesDeadLetter() throws Exception {
        queues.create("retried", 1);
        cluster.createTopic("dead", 1, Map.of("errors.deadletterqueue.group.enable", "true"));
        queues.configure("retried", "errors.deadletterqueue.topic.name", "dead");
        queues.configure("retried", "share.retry.backoff.ms", "100");
        try (var consumer = queues.consumer("retried")) {
            var first = next(consumer).getFirst();
            long startNs = System.nanoTime();
            consumer.acknowledge(first, AcknowledgeType.RELEASE);

            var retries = receive(consumer, 4, AcknowledgeType.RELEASE);

            assertThat(retries)
                    .extracting(record -> (int) record.deliveryCount().orElseThrow())
                    .containsExactly(2, 3, 4, 5);
            // The delays are 100, 200, 400 and 800 ms, less the rounding of the node's clock.
            assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                    .isGreaterThan(Duration.ofMillis(1_400));
        }
        assertThat(KafkaClientTestUtils.consume(cluster.bootstrap(), "dead", 1, 1))
                .containsOnly("value-0");
        await("the record is finished").until(() -> queues.offsets("retried").startOffset() == 1);
    }

    @Test
    void adminListsDescribesResetsAndDeletesGroup() throws Exception {
        var admin = queues.admin;
        var partition = new TopicPartition("managed", 0);
        queues.create("managed", 5);
        try (var consumer = queues.consumer("managed")) {
            receive(consumer, 5, AcknowledgeType.ACCEPT);

            var group = admin.describeShareGroups(List.of("managed")).all().get().get("managed");
            assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
            assertThat(group.members())
                    .extracting(member -> member.assignment().topicPartitions())
                    .containsExactly(Set.of(partition));
            assertThat(list(ListGroupsOptions.forShareGroups())).contains("managed");
            assertThat(list(ListGroupsOptions.forConsumerGroups())).isEmpty();
            assertThatThrownBy(
                            admin.alterShareGroupOffsets("managed", Map.of(partition, 3L)).all()
                                    ::get)
                    .hasCauseInstanceOf(GroupNotEmptyException.class);
        }

        admin.alterShareGroupOffsets("managed", Map.of(partition, 3L)).all().get();
        assertThat(awaitLag("managed")).isEqualTo(2L);
        try (var consumer = queues.consumer("managed")) {
            assertThat(receive(consumer, 2, AcknowledgeType.REJECT))
                    .extracting(ConsumerRecord::value)
                    .containsExactly("value-3", "value-4");
        }

        admin.deleteShareGroupOffsets("managed", Set.of("managed")).all().get();
        assertThat(queues.offsets("managed")).isNull();
        admin.deleteShareGroups(List.of("managed")).all().get();
        assertThat(list(ListGroupsOptions.forShareGroups())).doesNotContain("managed");
    }

    /// The node omits the lag if its lookup takes more than two seconds.
    private static long awaitLag(String name) {
        return await("a known lag")
                .until(() -> queues.offsets(name).lag(), lag -> lag.isPresent())
                .orElseThrow();
    }

    private static List<String> list(ListGroupsOptions options) throws Exception {
        return queues.admin.listGroups(options).all().get().stream()
                .map(GroupListing::groupId)
                .toList();
    }
}
