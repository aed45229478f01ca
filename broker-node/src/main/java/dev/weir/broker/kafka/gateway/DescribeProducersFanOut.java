// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.protocol.Errors;

import java.util.Map;
import java.util.TreeMap;

/// Splits a `DescribeProducers` request by partition leader and merges the responses (gateway
/// mode).
record DescribeProducersFanOut(GatewayRouter nodes)
        implements FanOutHandler.Strategy<
                DescribeProducersRequestData, DescribeProducersResponseData> {

    @Override
    public Map<Integer, DescribeProducersRequestData> split(
            DescribeProducersRequestData request, KafkaCall call) {
        var parts = new TreeMap<Integer, DescribeProducersRequestData>();
        for (var topic : request.topics()) {
            for (int partition : topic.partitionIndexes()) {
                int node = nodes.leader(topic.name(), Uuid.ZERO_UUID, partition);
                var part = parts.computeIfAbsent(node, _ -> new DescribeProducersRequestData());
                var topics = part.topics();
                if (topics.isEmpty() || !topics.getLast().name().equals(topic.name())) {
                    topics.add(new TopicRequest().setName(topic.name()));
                }
                topics.getLast().partitionIndexes().add(partition);
            }
        }
        return parts;
    }

    @Override
    public void merge(DescribeProducersResponseData merged, DescribeProducersResponseData part) {
        for (var topic : part.topics()) {
            topic(merged, topic.name()).partitions().addAll(topic.partitions());
        }
    }

    @Override
    public boolean addErrors(
            DescribeProducersResponseData merged,
            DescribeProducersRequestData part,
            boolean isSent) {
        for (var topic : part.topics()) {
            for (int partition : topic.partitionIndexes()) {
                topic(merged, topic.name())
                        .partitions()
                        .add(
                                new PartitionResponse()
                                        .setPartitionIndex(partition)
                                        .setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
            }
        }
        return true;
    }

    private static TopicResponse topic(DescribeProducersResponseData merged, String name) {
        for (var existing : merged.topics()) {
            if (existing.name().equals(name)) {
                return existing;
            }
        }
        var created = new TopicResponse().setName(name);
        merged.topics().add(created);
        return created;
    }
}
