// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.wire;

import dev.weir.api.v1.TopicPartitions;
import dev.weir.broker.cluster.routing.model.PartitionCount;
import dev.weir.broker.foundation.net.TopicRefs;

/// Encodes the messages that tell the client of a produce or fetch stream a topic's current
/// partition count.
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
