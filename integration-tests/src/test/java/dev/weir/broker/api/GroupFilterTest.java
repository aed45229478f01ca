// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.StoredRecord;
import dev.weir.api.v1.Subscription;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Tests the filter of a consumer group on three nodes. Each test uses one name for its topic and
/// its group.
@Timeout(60)
class GroupFilterTest {

    private static final String ONE = "{\"n\":1}";
    private static final String TWO = "{\"n\":2}";

    @SharedCluster private static TestCluster cluster;

    @AutoClose private final WeirClient client = WeirClient.connect(cluster.bootstrap());

    @Test
    void deliversMatchesAndMarksRecordsThatCannotBeEvaluated() throws InterruptedException {
        cluster.createTopic("marks", 1);
        var large = "{\"s\":\"" + "x".repeat(900_000) + "\"}";
        append("marks", ONE, TWO, "not JSON", large, "{}");
        setFilter("marks", "value.n == 1 || value.s.matches('[a-w]{400}')");

        var stream =
                new TestConsumeStream(cluster.channel(2), start("marks").setUntilEnd(true).build());
        var delivery = (ConsumeResponse) stream.next();
        stream.processed(delivery);

        assertThat(offsets(delivery)).containsExactly(0L, 2L, 3L);
        assertThat(delivery.getUndecodableOffsetsList()).containsExactly(2L);
        assertThat(delivery.getTooExpensiveOffsetsList()).containsExactly(3L);
        assertThat(stream.next()).isEqualTo("completed");
        assertThat(committed("marks")).containsExactly(5L);
    }

    @Test
    void deliversTombstonesAndMarksWrongTypesButSkipsRecordsWithoutTheField()
            throws InterruptedException {
        cluster.createTopic("types", 1);
        append("types", "{\"n\":\"2\"}", "{}", null, ONE, TWO);
        setFilter("types", "value.n > 1");

        var stream = new TestConsumeStream(cluster.channel(2), start("types").build());
        var delivery = (ConsumeResponse) stream.next();

        assertThat(offsets(delivery)).containsExactly(0L, 2L, 4L);
        assertThat(delivery.getUndecodableOffsetsList()).containsExactly(0L);
        stream.end();
    }

    /// The group is the same each time, so one node is its coordinator and the others forward.
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void changeEndsStreamAndNextOneEvaluatesUncommittedRecordsAgain(int node)
            throws InterruptedException {
        var topic = "changed-" + node;
        cluster.createTopic(topic, 1);
        append(topic, ONE, TWO);
        setFilter("changed", "value.n == 1");
        var start = start(topic).setGroup("changed").build();
        var first = new TestConsumeStream(cluster.channel(node), start);
        assertThat(offsets(first.next())).containsExactly(0L);

        setFilter("changed", "value.n >= 1");

        assertThat(first.next()).isEqualTo(ErrorReason.GROUP_FILTER_CHANGED);
        var second = new TestConsumeStream(cluster.channel(node), start);
        assertThat(offsets(second.next())).containsExactly(0L, 1L);
        second.end();
    }

    @Test
    void streamWithResultsCommitsPastRecordsThatDoNotMatch() throws InterruptedException {
        cluster.createTopic("results", 1);
        append("results", TWO, ONE);
        setFilter("results", "value.n == 1");
        var stream = new TestConsumeStream(cluster.channel(1), start("results").build());
        stream.result(((ConsumeResponse) stream.next()).getDeliveryId());
        await().until(() -> committed("results").contains(2L));

        append("results", TWO, TWO);

        await().until(() -> committed("results").contains(4L));
        stream.end();
    }

    /// Two members of a group use different filters, and neither receives its records:
    /// <https://github.com/apache/rocketmq/issues/2954>
    @ParameterizedTest
    @ValueSource(strings = {"", "value.n == 2"})
    void memberWithAnotherFilterIsRemovedAndRefused(String applied) {
        var name = "refused-" + applied.length();
        cluster.createTopic(name, 1);
        setFilter(name, applied);
        var join = TestGroupMember.of(name, name).setAppliedFilter(applied).build();
        var running = new TestGroupMember(cluster.channel(2), join);
        running.awaitPartitions(1);

        setFilter(name, "value.n == 1");

        // The coordinator reports a retriable error if it applies the change first.
        assertThat(running.awaitError())
                .isIn(ErrorReason.GROUP_FILTER_MISMATCH, ErrorReason.NOT_COORDINATOR);
        assertThat(new TestGroupMember(cluster.channel(2), join).awaitError())
                .isEqualTo(ErrorReason.GROUP_FILTER_MISMATCH);
    }

    @ParameterizedTest
    @CsvSource({"classic,protocol", "consumer,has a filter"})
    void runningKafkaConsumerFailsWhenItsGroupGetsAFilter(String protocol, String message) {
        var name = "kafka-" + protocol;
        cluster.createTopic(name, 1);
        configure(name, "consumer.heartbeat.interval.ms", "100");
        var settings =
                new HashMap<String, Object>(
                        Map.of(
                                "bootstrap.servers",
                                cluster.bootstrap(),
                                "group.id",
                                name,
                                "group.protocol",
                                protocol));
        if (protocol.equals("classic")) {
            settings.put("heartbeat.interval.ms", 100);
        }
        try (var consumer =
                new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(name));
            while (consumer.assignment().isEmpty()) {
                consumer.poll(Duration.ofMillis(20));
            }

            setFilter(name, "value.n == 1");

            assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(20)))
                    .hasMessageContaining(message);
        }
    }

    @Test
    void invalidOrOverlongFilterIsNotStored() {
        for (var filter : List.of("value.n = 1", "key == '" + "k".repeat(1_024) + "'")) {
            assertThatThrownBy(() -> setFilter("invalid", filter))
                    .isInstanceOfSatisfying(
                            ClientException.class,
                            e -> assertThat(e.reason()).isEqualTo("INVALID_CONFIG"));
        }
    }

    private void setFilter(String group, String filter) {
        configure(group, "filter", filter);
    }

    private void configure(String group, String key, String value) {
        client.admin().alterConfigs(new ConfigResource.Group(group), Map.of(key, value), List.of());
        cluster.awaitMetadataSync();
    }

    private List<Long> committed(String group) {
        return List.copyOf(
                AdminResults.offsets(client.admin().listGroupOffsets(group, List.of())).values());
    }

    private static List<Long> offsets(Object delivery) {
        assertThat(delivery).isInstanceOf(ConsumeResponse.class);
        return ((ConsumeResponse) delivery)
                .getRecordsList().stream().map(StoredRecord::getOffset).toList();
    }

    private static ConsumeStart.Builder start(String name) {
        return ConsumeStart.newBuilder()
                .setGroup(name)
                .setSubscription(Subscription.newBuilder().addTopics(name));
    }

    private static void append(String topic, String... values) {
        var request = AppendRequest.newBuilder();
        request.getTopicBuilder().setName(topic);
        for (var value : values) {
            var record = request.getRecordsBuilder().addRecordsBuilder();
            if (value != null) {
                record.setValue(ByteString.copyFromUtf8(value));
            }
        }
        ProduceServiceGrpc.newBlockingStub(cluster.channel(1)).append(request.build());
    }
}
