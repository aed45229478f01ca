// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Sends the requests of one member of a share group on a connection of its own. The group reads
/// the topic of the same name.
final class RawShareMember implements AutoCloseable {

    static final int ACCEPT = 1;
    static final int RELEASE = 2;
    static final int RENEW = 4;

    private RawKafkaClient client;
    private final String group;
    private final String memberId = Uuid.randomUuid().toString();
    private final Uuid topicId;
    private int epoch;

    /// Joins the group.
    RawShareMember(int port, String group) {
        this.client = new RawKafkaClient(port);
        this.group = group;
        var join =
                new ShareGroupHeartbeatRequestData()
                        .setGroupId(group)
                        .setMemberId(memberId)
                        .setSubscribedTopicNames(List.of(group));
        var joined =
                await("an assignment")
                        .until(
                                () ->
                                        client.call(
                                                KafkaApi.SHARE_GROUP_HEARTBEAT,
                                                1,
                                                join,
                                                new ShareGroupHeartbeatResponseData()),
                                response ->
                                        response.errorCode() == 0
                                                && !response.assignment()
                                                        .topicPartitions()
                                                        .isEmpty());
        topicId = joined.assignment().topicPartitions().getFirst().topicId();
    }

    /// Returns the session's next request, which leaves its partitions unchanged.
    ShareFetchRequestData request(int maxRecords) {
        return new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setShareSessionEpoch(epoch++)
                .setShareAcquireMode((byte) 1)
                .setMaxRecords(maxRecords)
                .setMaxWaitMs(50);
    }

    /// Returns the session's next request, which adds a partition.
    ShareFetchRequestData request(int maxRecords, int partition, AcknowledgementBatch... batches) {
        var topic = new FetchTopic().setTopicId(topicId);
        topic.partitions()
                .add(
                        new FetchPartition()
                                .setPartitionIndex(partition)
                                .setAcknowledgementBatches(List.of(batches)));
        var request = request(maxRecords);
        request.topics().add(topic);
        return request;
    }

    ShareFetchResponseData send(ShareFetchRequestData request) {
        return client.call(KafkaApi.SHARE_FETCH, 2, request, new ShareFetchResponseData());
    }

    /// Fetches partition 0 until there are records, and returns each as `offset#deliveryCount`.
    List<String> acquire(int maxRecords) {
        return await("records")
                .until(() -> acquired(send(request(maxRecords, 0))), records -> !records.isEmpty());
    }

    /// Acknowledges records of partition 0.
    Errors acknowledge(AcknowledgementBatch... batches) {
        return Errors.forCode(partition(send(request(0, 0, batches))).acknowledgeErrorCode());
    }

    /// Accepts a record of partition 0 with a `ShareAcknowledge` request on another connection.
    Errors acceptOn(RawKafkaClient connection, long offset) {
        var batch =
                new ShareAcknowledgeRequestData.AcknowledgementBatch()
                        .setFirstOffset(offset)
                        .setLastOffset(offset)
                        .setAcknowledgeTypes(List.of((byte) ACCEPT));
        var topic = new AcknowledgeTopic().setTopicId(topicId);
        topic.partitions()
                .add(new AcknowledgePartition().setAcknowledgementBatches(List.of(batch)));
        var request =
                new ShareAcknowledgeRequestData()
                        .setGroupId(group)
                        .setMemberId(memberId)
                        .setShareSessionEpoch(epoch++);
        request.topics().add(topic);
        var response =
                connection.call(
                        KafkaApi.SHARE_ACKNOWLEDGE, 2, request, new ShareAcknowledgeResponseData());
        if (response.errorCode() != 0) {
            return Errors.forCode(response.errorCode());
        }
        var result = response.responses().iterator().next().partitions().getFirst();
        if (result.errorCode() != 0) {
            assertThat(result.currentLeader().leaderId()).as("the leader hint").isEqualTo(-1);
        }
        return Errors.forCode(result.errorCode());
    }

    /// Starts a new session on a new connection, and returns the former connection, still open.
    RawKafkaClient reconnect(int port) {
        var former = client;
        client = new RawKafkaClient(port);
        epoch = 0;
        return former;
    }

    static AcknowledgementBatch batch(long first, long last, int... types) {
        return new AcknowledgementBatch()
                .setFirstOffset(first)
                .setLastOffset(last)
                .setAcknowledgeTypes(IntStream.of(types).mapToObj(type -> (byte) type).toList());
    }

    static PartitionData partition(ShareFetchResponseData response) {
        return response.responses().iterator().next().partitions().getFirst();
    }

    static List<String> acquired(ShareFetchResponseData response) {
        assertThat(response.errorCode()).as("%s", response).isZero();
        var records = new ArrayList<String>();
        if (!response.responses().isEmpty()) {
            for (var range : partition(response).acquiredRecords()) {
                for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                    records.add(offset + "#" + range.deliveryCount());
                }
            }
        }
        return records;
    }

    @Override
    public void close() {
        client.close();
    }
}
