// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.api.internal.v1.WrittenPartitions;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.controller.core.Heartbeat;

import java.util.List;
import java.util.stream.IntStream;

/// Encodes and decodes the set of recently written partitions that a broker reports to the
/// controller ([Heartbeat#writtenPartitions]). Stateless.
final class WrittenPartitionsCodec {
    private WrittenPartitionsCodec() {}

    static WrittenPartitions encode(List<TopicIdPartition> partitions) {
        return WrittenPartitions.newBuilder()
                .setTopicIds(
                        MetadataProtoConverter.bytes(
                                partitions.stream().map(TopicIdPartition::topicId).toList()))
                .addAllPartitions(partitions.stream().map(TopicIdPartition::partition).toList())
                .build();
    }

    /// Ignores the partitions above this version's limit.
    ///
    /// @throws IllegalArgumentException if the message is inconsistent
    static List<TopicIdPartition> decode(WrittenPartitions message) {
        var topicIds = MetadataProtoConverter.ids(message.getTopicIds());
        if (topicIds.size() != message.getPartitionsCount()) {
            throw new IllegalArgumentException(
                    "a heartbeat has %d topic ids for %d partitions"
                            .formatted(topicIds.size(), message.getPartitionsCount()));
        }
        return IntStream.range(0, Math.min(topicIds.size(), Heartbeat.MAX_WRITTEN_PARTITIONS))
                .mapToObj(
                        i -> TopicIdPartition.validated(topicIds.get(i), message.getPartitions(i)))
                .toList();
    }
}
