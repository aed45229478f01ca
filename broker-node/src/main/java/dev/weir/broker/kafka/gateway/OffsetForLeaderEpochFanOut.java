// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.Errors;

import java.util.Map;
import java.util.TreeMap;

/// Splits an `OffsetForLeaderEpoch` request by partition leader and merges the responses (gateway
/// mode).
record OffsetForLeaderEpochFanOut(GatewayRouter nodes)
        implements FanOutHandler.Strategy<
                OffsetForLeaderEpochRequestData, OffsetForLeaderEpochResponseData> {

    @Override
    public Map<Integer, OffsetForLeaderEpochRequestData> split(
            OffsetForLeaderEpochRequestData request, KafkaCall call) {
        var parts = new TreeMap<Integer, OffsetForLeaderEpochRequestData>();
        for (var topic : request.topics()) {
            for (var partition : topic.partitions()) {
                int node = nodes.leader(topic.topic(), Uuid.ZERO_UUID, partition.partition());
                var part =
                        parts.computeIfAbsent(
                                node,
                                _ ->
                                        new OffsetForLeaderEpochRequestData()
                                                .setReplicaId(request.replicaId()));
                var topicPart = part.topics().find(topic.topic());
                if (topicPart == null) {
                    topicPart = new OffsetForLeaderTopic().setTopic(topic.topic());
                    part.topics().add(topicPart);
                }
                topicPart.partitions().add(partition);
            }
        }
        return parts;
    }

    @Override
    public void merge(
            OffsetForLeaderEpochResponseData merged, OffsetForLeaderEpochResponseData part) {
        for (var topic : part.topics()) {
            topic(merged, topic.topic()).partitions().addAll(topic.partitions());
        }
    }

    @Override
    public boolean addErrors(
            OffsetForLeaderEpochResponseData merged,
            OffsetForLeaderEpochRequestData part,
            boolean isSent) {
        for (var topic : part.topics()) {
            for (var partition : topic.partitions()) {
                topic(merged, topic.topic())
                        .partitions()
                        .add(
                                new EpochEndOffset()
                                        .setPartition(partition.partition())
                                        .setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
            }
        }
        return true;
    }

    private static OffsetForLeaderTopicResult topic(
            OffsetForLeaderEpochResponseData merged, String name) {
        var existing = merged.topics().find(name);
        if (existing != null) {
            return existing;
        }
        var created = new OffsetForLeaderTopicResult().setTopic(name);
        merged.topics().add(created);
        return created;
    }
}
