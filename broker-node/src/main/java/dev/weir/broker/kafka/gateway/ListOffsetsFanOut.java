// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;

import java.util.Map;
import java.util.TreeMap;

/// Splits a `ListOffsets` request by partition leader and merges the responses (gateway mode).
record ListOffsetsFanOut(GatewayRouter nodes)
        implements FanOutHandler.Strategy<ListOffsetsRequestData, ListOffsetsResponseData> {

    @Override
    public Map<Integer, ListOffsetsRequestData> split(
            ListOffsetsRequestData request, KafkaCall call) {
        var parts = new TreeMap<Integer, ListOffsetsRequestData>();
        for (var topic : request.topics()) {
            var byNode = new TreeMap<Integer, ListOffsetsTopic>();
            for (var partition : topic.partitions()) {
                int node = nodes.leader(topic.name(), Uuid.ZERO_UUID, partition.partitionIndex());
                byNode.computeIfAbsent(node, _ -> new ListOffsetsTopic().setName(topic.name()))
                        .partitions()
                        .add(partition);
            }
            byNode.forEach(
                    (node, part) ->
                            parts.computeIfAbsent(
                                            node,
                                            _ ->
                                                    new ListOffsetsRequestData()
                                                            .setReplicaId(request.replicaId())
                                                            .setIsolationLevel(
                                                                    request.isolationLevel())
                                                            .setTimeoutMs(request.timeoutMs()))
                                    .topics()
                                    .add(part));
        }
        return parts;
    }

    @Override
    public void merge(ListOffsetsResponseData merged, ListOffsetsResponseData part) {
        part.topics()
                .forEach(
                        topic ->
                                topic(merged, topic.name())
                                        .partitions()
                                        .addAll(topic.partitions()));
    }

    @Override
    public boolean addErrors(
            ListOffsetsResponseData merged, ListOffsetsRequestData part, boolean isSent) {
        for (var topic : part.topics()) {
            for (var partition : topic.partitions()) {
                topic(merged, topic.name())
                        .partitions()
                        .add(
                                new ListOffsetsPartitionResponse()
                                        .setPartitionIndex(partition.partitionIndex())
                                        .setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
            }
        }
        return true;
    }

    private static ListOffsetsTopicResponse topic(ListOffsetsResponseData merged, String name) {
        for (var topic : merged.topics()) {
            if (topic.name().equals(name)) {
                return topic;
            }
        }
        var created = new ListOffsetsTopicResponse().setName(name);
        merged.topics().add(created);
        return created;
    }
}
