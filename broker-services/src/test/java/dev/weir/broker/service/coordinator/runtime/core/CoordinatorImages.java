// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import java.util.ArrayList;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.IntStream;

/// Creates snapshots of the cluster metadata for tests. Each contains the internal topic of a
/// coordinator, such as `__consumer_offsets`.
public final class CoordinatorImages {
    private CoordinatorImages() {}

    /// Returns an image in which 24 partitions are assigned in rotation to the nodes from 1 on.
    public static ClusterImage spread(String topic, int nodes, int replicationFactor) {
        var topicId = new UUID(9, 9);
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(topicId, topic));
        for (int i = 0; i < 24; i++) {
            var replicas =
                    IntStream.range(i, i + replicationFactor).mapToObj(n -> 1 + n % nodes).toList();
            var state =
                    PartitionState.builder(
                                    replicas,
                                    replicas.stream().map(node -> new UUID(0, node)).toList())
                            .isr(replicas)
                            .leader(OptionalInt.of(replicas.getFirst()))
                            .build();
            records.add(new PartitionCreated(topicId, i, state));
        }
        return ClusterImage.EMPTY.with(records);
    }
}
