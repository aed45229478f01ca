// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;

import java.util.Map;
import java.util.TreeMap;

/// Splits a `Produce` request by partition leader and merges the responses (gateway mode).
record ProduceFanOut(GatewayRouter nodes)
        implements FanOutHandler.Strategy<ProduceRequestData, ProduceResponseData> {

    @Override
    public Map<Integer, ProduceRequestData> split(ProduceRequestData request, KafkaCall call) {
        var parts = new TreeMap<Integer, ProduceRequestData>();
        for (var topic : request.topicData()) {
            for (var partition : topic.partitionData()) {
                int node = nodes.leader(topic.name(), topic.topicId(), partition.index());
                var part =
                        parts.computeIfAbsent(
                                node,
                                _ ->
                                        new ProduceRequestData()
                                                // Forward acks=0 as acks=1, because a lost batch
                                                // would otherwise go unnoticed.
                                                .setAcks(
                                                        expectsNoResponse(request)
                                                                ? 1
                                                                : request.acks())
                                                .setTimeoutMs(request.timeoutMs())
                                                .setTransactionalId(request.transactionalId()));
                var topicPart = part.topicData().find(topic.name(), topic.topicId());
                if (topicPart == null) {
                    topicPart =
                            new TopicProduceData()
                                    .setName(topic.name())
                                    .setTopicId(topic.topicId());
                    part.topicData().add(topicPart);
                }
                topicPart.partitionData().add(partition);
            }
        }
        return parts;
    }

    @Override
    public boolean expectsNoResponse(ProduceRequestData request) {
        return request.acks() == 0;
    }

    @Override
    public void merge(ProduceResponseData merged, ProduceResponseData part) {
        for (var topic : part.responses()) {
            var topicPart = topic(merged, topic.name(), topic.topicId());
            for (var partition : topic.partitionResponses()) {
                // Clear the leader hint, because the client must keep using the single advertised
                // broker.
                partition.setCurrentLeader(new ProduceResponseData.LeaderIdAndEpoch());
                topicPart.partitionResponses().add(partition);
            }
        }
    }

    @Override
    public boolean addErrors(ProduceResponseData merged, ProduceRequestData part, boolean isSent) {
        var error = isSent ? Errors.NETWORK_EXCEPTION : Errors.NOT_LEADER_OR_FOLLOWER;
        for (var topic : part.topicData()) {
            var topicPart = topic(merged, topic.name(), topic.topicId());
            for (var partition : topic.partitionData()) {
                topicPart
                        .partitionResponses()
                        .add(
                                new PartitionProduceResponse()
                                        .setIndex(partition.index())
                                        .setBaseOffset(-1)
                                        .setErrorCode(error.code()));
            }
        }
        return true;
    }

    private static TopicProduceResponse topic(
            ProduceResponseData merged, String name, org.apache.kafka.common.Uuid topicId) {
        var existing = merged.responses().find(name, topicId);
        if (existing != null) {
            return existing;
        }
        var created = new TopicProduceResponse().setName(name).setTopicId(topicId);
        merged.responses().add(created);
        return created;
    }
}
