// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests that a node reads a consumer group's state only once, even if an `OffsetFetch` or
/// `DescribeGroups` request lists that group many times.
@Timeout(60)
class RepeatedEntriesTest {

    private static final int REPEATS = 1_000;

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static TestNode node;

    /// Each read of a group is authorized once.
    private static final AtomicInteger READS = new AtomicInteger();

    @BeforeAll
    static void start() throws Exception {
        Authorizer counting =
                (_, action) -> {
                    if (action.resource().equals(new Authorizer.Resource.Group("billing"))) {
                        READS.incrementAndGet();
                    }
                    return true;
                };
        cluster = TestCluster.builder(directory).start();
        cluster.useAuthorizer(counting);
        node = cluster.member(1);
        try (var admin = Admin.create(Map.of("bootstrap.servers", node.address()))) {
            admin.createTopics(List.of(new NewTopic("orders", 2, (short) 1))).all().get();
            var offsets =
                    Map.of(
                            new TopicPartition("orders", 0), new OffsetAndMetadata(10),
                            new TopicPartition("orders", 1), new OffsetAndMetadata(11));
            admin.alterConsumerGroupOffsets("billing", offsets).all().get();
        }
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void offsetFetchAnswersEachEntryInOrderFromOneRead() {
        var request = new OffsetFetchRequestData();
        var expected = new ArrayList<String>();
        for (int i = 0; i < REPEATS; i++) {
            var topic =
                    new OffsetFetchRequestTopics()
                            .setName("orders")
                            .setPartitionIndexes(List.of(i % 2));
            request.groups().add(entry("billing").setTopics(List.of(topic)));
            request.groups().add(entry("other").setTopics(List.of(topic)));
            request.groups().add(entry("billing").setTopics(null));
            expected.addAll(
                    List.of("billing [" + (10 + i % 2) + "]", "other [-1]", "billing [10, 11]"));
        }
        READS.set(0);

        try (var client = new RawKafkaClient(node.node().port())) {
            var response =
                    client.call(KafkaApi.OFFSET_FETCH, 8, request, new OffsetFetchResponseData());

            assertThat(response.groups().stream().map(RepeatedEntriesTest::text).toList())
                    .isEqualTo(expected);
        }
        assertThat(READS).hasValue(1);
    }

    @Test
    void describeGroupsReadsAGroupOnce() {
        var request =
                new DescribeGroupsRequestData().setGroups(Collections.nCopies(REPEATS, "billing"));
        READS.set(0);

        try (var client = new RawKafkaClient(node.node().port())) {
            var response =
                    client.call(
                            KafkaApi.DESCRIBE_GROUPS, 5, request, new DescribeGroupsResponseData());

            assertThat(response.groups()).hasSize(REPEATS);
        }
        assertThat(READS).hasValue(1);
    }

    private static OffsetFetchRequestGroup entry(String group) {
        return new OffsetFetchRequestGroup().setGroupId(group);
    }

    private static String text(OffsetFetchResponseGroup group) {
        return group.groupId()
                + " "
                + group.topics().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .map(partition -> partition.committedOffset())
                        .toList();
    }
}
