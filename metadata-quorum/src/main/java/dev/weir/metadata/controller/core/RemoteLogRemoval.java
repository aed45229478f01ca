// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.RemoteLogState;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.RemoteStorageConfig;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ConfigsImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.RemoteLogTombstone;
import dev.weir.metadata.record.RemoteLogTombstoneRemoved;

import java.util.ArrayList;
import java.util.List;

/// Computes the records that give up a topic's remote logs. They are part of the batch that deletes
/// the topic or disables its tiering, so no object is ever without a pointer or a tombstone.
///
/// A tombstone counts against its owner's share of topic configuration, which bounds their number.
final class RemoteLogRemoval {

    private RemoteLogRemoval() {}

    /// Returns the records that accompany the deletion of `topic`. A tiered topic can have objects
    /// before its first commit.
    static List<MetadataRecord> onTopicDeleted(TopicImage topic, ClusterImage image) {
        boolean mayHaveObjects =
                RemoteStorageConfig.of(image.configs()).isPresent()
                        && (TopicTieringConfig.isEnabled(image.configs(), topic.topicId())
                                || maxVersion(topic) > 0);
        return mayHaveObjects
                ? tombstone(topic, RemoteLogTombstone.ALL_VERSIONS, image)
                : List.of();
    }

    /// Returns the records that accompany a change to the configuration of `scope`.
    static List<MetadataRecord> onConfigChanged(
            ConfigScope scope, ClusterImage before, ClusterImage after) {
        if (scope instanceof ConfigScope.Topic(var topicId)
                && TopicTieringConfig.isEnabled(before.configs(), topicId)
                && !TopicTieringConfig.isEnabled(after.configs(), topicId)) {
            return onDisabled(after.topics().topic(topicId).orElseThrow(), after);
        }
        return keepsTombstones(after.configs())
                ? List.of()
                : after.topics().tombstones().keySet().stream()
                        .<MetadataRecord>map(RemoteLogTombstoneRemoved::new)
                        .toList();
    }

    /// Returns the remote log of a partition that is added to a topic. It starts above the versions
    /// that a tombstone of the topic covers. A node may still act on a tombstone that has been
    /// removed, so the version is derived from the other partitions.
    static RemoteLogState initialState(TopicImage topic) {
        return RemoteLogState.empty(
                topic.partitions().stream()
                        .mapToLong(state -> state.remoteLog().version())
                        .min()
                        .orElse(0));
    }

    static boolean keepsTombstones(ConfigsImage configs) {
        return RemoteStorageConfig.deleteDelayMs(configs) >= 0;
    }

    /// All partitions get the same version, which includes that of any upload in progress. One
    /// number thus separates the old objects from those written after tiering is enabled again.
    private static List<MetadataRecord> onDisabled(TopicImage topic, ClusterImage image) {
        var empty = RemoteLogState.empty(maxVersion(topic) + 1);
        var records = new ArrayList<>(tombstone(topic, empty.version(), image));
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            records.add(new RemoteLogChanged(topic.topicId(), partition, empty));
        }
        return records;
    }

    private static long maxVersion(TopicImage topic) {
        return topic.partitions().stream()
                .mapToLong(state -> state.remoteLog().version())
                .max()
                .orElse(0);
    }

    private static List<MetadataRecord> tombstone(
            TopicImage topic, long maxVersion, ClusterImage image) {
        return keepsTombstones(image.configs())
                ? List.of(
                        new RemoteLogTombstone(
                                topic.topicId(),
                                topic.name(),
                                topic.owner(),
                                maxVersion,
                                RemoteLogTombstone.NOT_STARTED))
                : List.of();
    }
}
