// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.record.MetadataRecord;

import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;

/// The topics, partitions, brokers and configuration that one metadata batch changed, so that
/// listeners need not compare whole images. Immutable; all sets and maps are sorted.
///
/// @param offset the metadata offset of the resulting image
/// @param records the batch's records, which yield the new image when replayed on the previous one
/// @param createdTopics the ids of the new topics
/// @param deletedTopics the names of the deleted topics, by id
/// @param changedPartitions the new or changed partitions, excluding those of deleted topics
/// @param changedBrokers the node ids of the new, changed or removed brokers
/// @param changedConfigs the scopes with a changed value, excluding those of deleted topics
/// @param featuresChanged whether a feature level changed
public record ImageDelta(
        long offset,
        List<MetadataRecord> records,
        SortedSet<UUID> createdTopics,
        SortedMap<UUID, String> deletedTopics,
        SortedSet<TopicIdPartition> changedPartitions,
        SortedSet<Integer> changedBrokers,
        SortedSet<ConfigScope> changedConfigs,
        boolean featuresChanged) {}
