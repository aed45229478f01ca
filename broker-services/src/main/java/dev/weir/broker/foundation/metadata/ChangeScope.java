// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;

/// The topics and partitions that may differ between two metadata images. It lets the images be
/// compared in time proportional to the change. Not thread-safe.
public final class ChangeScope {

    /// The whole images are compared once the entries exceed the partition count by more than this.
    /// This also bounds the entries of deleted topics.
    private static final int MAX_EXTRA_ENTRIES = 1_000;

    private final Set<UUID> topics = new LinkedHashSet<>();
    private final Set<TopicIdPartition> partitions = new LinkedHashSet<>();
    private boolean isEverything;

    /// Creates an empty scope.
    ChangeScope() {}

    /// Returns the scope of two images that may differ anywhere.
    static ChangeScope everything() {
        var scope = new ChangeScope();
        scope.isEverything = true;
        return scope;
    }

    /// Adds the changes of the batch that has produced `image`.
    void add(ClusterImage image, ImageDelta delta) {
        if (isEverything) {
            return;
        }
        topics.addAll(delta.deletedTopics().keySet());
        partitions.addAll(delta.changedPartitions());
        for (var config : delta.changedConfigs()) {
            if (config instanceof ConfigScope.Topic(var topicId)) {
                topics.add(topicId);
            }
        }
        isEverything =
                topics.size() + partitions.size()
                        > image.topics().partitionCount() + MAX_EXTRA_ENTRIES;
    }

    /// Returns whether anything may differ. The other accessors are then meaningless.
    boolean isEverything() {
        return isEverything;
    }

    /// Returns the topics that were deleted or reconfigured.
    Set<UUID> topics() {
        return topics;
    }

    /// Returns the partitions that were created or changed.
    Set<TopicIdPartition> partitions() {
        return partitions;
    }
}
