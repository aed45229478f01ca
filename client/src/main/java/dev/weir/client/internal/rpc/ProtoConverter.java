// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.rpc;

import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.TopicPartitions;
import dev.weir.api.v1.TopicRef;
import dev.weir.client.ConfigResource;
import dev.weir.client.IsolationLevel;
import dev.weir.client.StartPosition;

/// Builds the protobuf messages that describe topics, configuration scopes and start positions.
public final class ProtoConverter {

    private ProtoConverter() {}

    /// Extracts the partition count from a topic description.
    public static TopicPartitions partitionCount(DescribeTopicResponse response) {
        var topic = response.getTopic();
        return TopicPartitions.newBuilder()
                .setTopic(topic.getName())
                .setTopicId(topic.getId())
                .setPartitions(topic.getPartitionsCount())
                .setMetadataOffset(response.getMetadataOffset())
                .build();
    }

    public static dev.weir.api.v1.IsolationLevel isolationLevel(IsolationLevel level) {
        return level == IsolationLevel.READ_COMMITTED
                ? dev.weir.api.v1.IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                : dev.weir.api.v1.IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;
    }

    public static TopicRef topicRef(String name) {
        return TopicRef.newBuilder().setName(name).build();
    }

    public static dev.weir.api.v1.ConfigScope scope(ConfigResource scope) {
        var builder = dev.weir.api.v1.ConfigScope.newBuilder();
        return switch (scope) {
            case ConfigResource.Cluster() -> builder.setCluster(true).build();
            case ConfigResource.Broker(int nodeId) -> builder.setBroker(nodeId).build();
            case ConfigResource.Group(String name) -> builder.setGroup(name).build();
            case ConfigResource.Topic(String name) -> builder.setTopic(name).build();
        };
    }

    public static dev.weir.api.v1.StartPosition startPosition(StartPosition start) {
        var builder = dev.weir.api.v1.StartPosition.newBuilder();
        return switch (start) {
            case StartPosition.Earliest() -> builder.setEarliest(true).build();
            case StartPosition.Latest() -> builder.setLatest(true).build();
            case StartPosition.AtOffset(long offset) -> builder.setOffset(offset).build();
            case StartPosition.AtTimestamp(long timestampMs) ->
                    builder.setTimestampMs(timestampMs).build();
        };
    }
}
