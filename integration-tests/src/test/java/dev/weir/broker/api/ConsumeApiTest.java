// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.Subscription;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// Tests the `Consume` stream, which lets a plain gRPC stub consume in a group, on three nodes.
class ConsumeApiTest {

    @SharedCluster private static TestCluster cluster;

    @Test
    void streamReadsEverythingOnceAndNextStreamResumes() throws InterruptedException {
        // Given
        createTopic("loop", 4);
        append("loop", 0, 100);

        // When
        var first = loop(1, start("loopers", "loop").setMaxRecords(7).build());
        assertThat(first.values(100)).hasSize(100);
        first.end();
        append("loop", 100, 120);
        var second = loop(2, start("loopers", "loop").build());

        // Then
        assertThat(second.values(20)).contains("100", "119").hasSize(20);
        second.end();
        var group = describe("loopers");
        assertThat(group.getPartitionsList()).allMatch(partition -> partition.getLag() == 0);
        assertThat(group.getMembersList()).isEmpty();
    }

    @Test
    void unprocessedDeliveriesAreRedelivered() throws InterruptedException {
        createTopic("again", 1);
        append("again", 0, 10);
        var first = loop(1, start("forgetful", "again").setMaxRecords(5).build());
        var processed = (ConsumeResponse) first.next();
        first.processed(processed);
        var unprocessed = (ConsumeResponse) first.next();

        first.end();
        var second = loop(3, start("forgetful", "again").build());

        assertThat(((ConsumeResponse) second.next()).getRecords(0).getOffset())
                .isEqualTo(unprocessed.getRecords(0).getOffset());
        second.end();
    }

    @Test
    void limitsOutstandingDeliveries() throws InterruptedException {
        createTopic("slow", 1);
        append("slow", 0, 50);
        var loop = loop(1, start("slow", "slow").setMaxRecords(1).setMaxDeliveries(2).build());

        var first = (ConsumeResponse) loop.next();
        loop.next();

        assertThat(loop.received.poll(300, TimeUnit.MILLISECONDS)).isNull();
        loop.processed(first);
        assertThat(((ConsumeResponse) loop.next()).getDeliveryId()).isEqualTo(3);
        loop.end();
    }

    @Test
    void twoStreamsShareTopicAndHandOverUnprocessedRecords() throws InterruptedException {
        // Given
        createTopic("pair", 2);
        append("pair", 0, 40);
        var first = loop(1, start("pair", "pair").setMaxRecords(1).build());
        var busy = (ConsumeResponse) first.next();

        // When a second stream joins while the first has unprocessed deliveries
        var second = loop(2, start("pair", "pair").build());
        var seen = new HashSet<String>();
        first.processed(busy);
        seen.add(busy.getRecords(0).getValue().toStringUtf8());
        while (seen.size() < 40) {
            for (var loop : Set.of(first, second)) {
                var delivery = (ConsumeResponse) loop.received.poll(10, TimeUnit.MILLISECONDS);
                if (delivery != null) {
                    delivery.getRecordsList().forEach(r -> seen.add(r.getValue().toStringUtf8()));
                    loop.processed(delivery);
                }
            }
        }

        // Then
        assertThat(describe("pair").getMembersList()).hasSize(2);
        first.end();
        second.end();
    }

    @Test
    void deliveriesOfLargeRecordsFitDefaultMessageLimit() throws InterruptedException {
        createTopic("large", 1);
        var value = "x".repeat(9_000);
        for (int i = 0; i < 12; i++) {
            new TestApiClient(cluster.channel(1))
                    .append(
                            TestApiClient.topic("large"),
                            TestApiClient.batch(
                                    Collections.nCopies(100, value).toArray(String[]::new)));
        }
        var loop = loop(1, start("large", "large").setMaxRecords(10_000).build());

        int records = 0;
        while (records < 1_200) {
            // The stub has gRPC's default message limit of 4 MiB.
            var delivery = (ConsumeResponse) loop.next();
            assertThat(delivery.getSerializedSize()).isLessThan(1_100_000);
            records += delivery.getRecordsCount();
            loop.processed(delivery);
        }
        loop.end();
    }

    @Test
    void rejectsInvalidStartRequests() throws InterruptedException {
        assertThat(loop(1, start("g", "missing").build()).next())
                .isEqualTo(ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(loop(1, start("", "missing").build()).next())
                .isEqualTo(ErrorReason.INVALID_REQUEST);
        assertThat(loop(1, start("g", "x").setMaxRecords(-1).build()).next())
                .isEqualTo(ErrorReason.INVALID_REQUEST);
    }

    private static TestConsumeStream loop(int node, ConsumeStart start) {
        return new TestConsumeStream(cluster.channel(node), start);
    }

    private static ConsumeStart.Builder start(String group, String topic) {
        return ConsumeStart.newBuilder()
                .setGroup(group)
                .setSubscription(Subscription.newBuilder().addTopics(topic));
    }

    private static DescribeGroupResponse describe(String group) {
        return GroupServiceGrpc.newBlockingStub(cluster.channel(3))
                .describeGroup(DescribeGroupRequest.newBuilder().setGroup(group).build());
    }

    private static void createTopic(String name, int partitions) {
        AdminServiceGrpc.newBlockingStub(cluster.channel(1))
                .createTopic(
                        CreateTopicRequest.newBuilder()
                                .setName(name)
                                .setPartitions(partitions)
                                .build());
    }

    private static void append(String topic, int from, int to) {
        for (int i = from; i < to; i++) {
            var value = ByteString.copyFromUtf8(String.valueOf(i));
            ProduceServiceGrpc.newBlockingStub(cluster.channel(1))
                    .append(
                            AppendRequest.newBuilder()
                                    .setTopic(TopicRef.newBuilder().setName(topic))
                                    .setRecords(
                                            RecordSet.newBuilder()
                                                    .addRecords(
                                                            NewRecord.newBuilder()
                                                                    .setKey(value)
                                                                    .setValue(value)))
                                    .build());
        }
    }
}
