// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;

import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.UUID;

/// Remembers the partitions whose replicas a user has chosen, so that the automatic balance leaves
/// them alone. Stateless.
///
/// A topic's partitions are stored as ranges, such as `0-3,7`, under a reserved key of its
/// configuration, which clients can neither set nor remove. They therefore end with the topic.
/// Nothing is stored below feature level 14, where a node would copy the key into tiered storage as
/// a setting of the topic.
public final class ManualPlacements {

    /// The reserved key.
    public static final String KEY = "placement.manual.partitions";

    private ManualPlacements() {}

    /// Returns a new set with the numbers of the topic's partitions that were placed by hand.
    public static BitSet of(ClusterImage image, UUID topicId) {
        var partitions = new BitSet();
        var stored = image.configs().explicitValue(new ConfigScope.Topic(topicId), KEY);
        for (var range : stored.map(text -> List.of(text.split(","))).orElse(List.of())) {
            var bounds = List.of(range.split("-"));
            partitions.set(
                    Integer.parseInt(bounds.getFirst()), Integer.parseInt(bounds.getLast()) + 1);
        }
        return partitions;
    }

    /// Returns the records that mark `count` partitions, starting with the number `first`.
    public static List<MetadataRecord> ofNewPartitions(
            ClusterImage image, UUID topicId, int first, int count) {
        var partitions = of(image, topicId);
        partitions.set(first, first + count);
        return store(image, topicId, partitions);
    }

    /// Returns the records that mark partitions as placed by hand, or that remove their marks.
    public static List<MetadataRecord> mark(
            ClusterImage image, Collection<TopicIdPartition> ids, boolean isManual) {
        var byTopic = new TreeMap<UUID, BitSet>();
        for (var id : ids) {
            byTopic.computeIfAbsent(id.topicId(), topicId -> of(image, topicId))
                    .set(id.partition(), isManual);
        }
        return byTopic.entrySet().stream()
                .flatMap(entry -> store(image, entry.getKey(), entry.getValue()).stream())
                .toList();
    }

    private static List<MetadataRecord> store(ClusterImage image, UUID topicId, BitSet partitions) {
        if (image.featureLevel() < FeatureLevels.LEVEL_14
                || partitions.equals(of(image, topicId))) {
            return List.of();
        }
        var scope = new ConfigScope.Topic(topicId);
        if (partitions.isEmpty()) {
            return List.of(new ConfigRemoved(scope, KEY));
        }
        var ranges = new StringJoiner(",");
        for (int first = partitions.nextSetBit(0); first >= 0; ) {
            int last = partitions.nextClearBit(first) - 1;
            ranges.add(first == last ? Integer.toString(first) : first + "-" + last);
            first = partitions.nextSetBit(last + 1);
        }
        return List.of(new ConfigSet(scope, KEY, ranges.toString()));
    }
}
