// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing.wire;

import dev.weir.api.v1.TopicPartitions;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.routing.model.PartitionCount;

/// Encodes the partition count updates of produce and fetch streams.
public final class PartitionCountProtos {

    private PartitionCountProtos() {}

    public static TopicPartitions encode(PartitionCount count) {
        return TopicPartitions.newBuilder()
                .setTopic(count.topic())
                .setTopicId(TopicRefs.bytes(count.topicId()))
                .setPartitions(count.partitions())
                .setMetadataOffset(count.metadataOffset())
                .build();
    }
}
