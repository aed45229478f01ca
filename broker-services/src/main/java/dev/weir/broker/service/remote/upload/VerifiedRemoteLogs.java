// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.remote.core.RemoteLogStatus;
import dev.weir.remote.core.RemoteLogVerification;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/// The versions of this node's remote logs that a leader has verified while this process was
/// running. A node that is elected during an outage of the store relies on them (ADR 0066).
///
/// A rollback can make a version invalid, but it stops every process that has seen the lost
/// metadata. The versions are therefore kept only in memory, and the metadata that a node replays
/// at start-up does not count.
///
/// Thread-safe; never blocks.
final class VerifiedRemoteLogs {

    private final int nodeId;
    private final UUID incarnation;
    private final Map<TopicIdPartition, Long> versions = new ConcurrentHashMap<>();

    VerifiedRemoteLogs(int nodeId, UUID incarnation) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
    }

    /// Records the commits of a metadata batch. A manifest is committed only by a leader that has
    /// verified the remote log, or by a restore that has just read it.
    ///
    /// @param image the image after the batch
    void onBatch(ClusterImage image, List<MetadataRecord> records) {
        if (!isRegistered(image)) {
            return;
        }
        for (var record : records) {
            if (record instanceof RemoteLogChanged(var topicId, int partition, var state)) {
                var id = new TopicIdPartition(topicId, partition);
                if (!state.isEmpty() && hasReplica(image, id)) {
                    versions.put(id, state.version());
                }
            }
        }
    }

    /// Records what this node has found as the leader.
    void onStatus(TopicIdPartition id, long version, RemoteLogStatus status) {
        if (status.isRepairing() || status.verification() == RemoteLogVerification.CONFLICT) {
            versions.remove(id);
        } else if (status.isVerified()) {
            versions.merge(id, version, Math::max);
        }
    }

    /// Returns whether the version that a partition has in `image` was verified.
    boolean contains(ClusterImage image, TopicIdPartition id) {
        var version = versions.get(id);
        return version != null
                && image.topics()
                        .partition(id)
                        .filter(state -> state.remoteLog().version() == version)
                        .isPresent();
    }

    /// Forgets the partitions that were deleted or moved to other nodes.
    void retainReplicas(ClusterImage image) {
        versions.keySet().removeIf(id -> !hasReplica(image, id));
    }

    private boolean isRegistered(ClusterImage image) {
        return image.brokers()
                .broker(nodeId)
                .filter(broker -> broker.incarnation().equals(incarnation))
                .isPresent();
    }

    private boolean hasReplica(ClusterImage image, TopicIdPartition id) {
        return image.topics()
                .partition(id)
                .filter(state -> state.replicas().contains(nodeId))
                .isPresent();
    }
}
