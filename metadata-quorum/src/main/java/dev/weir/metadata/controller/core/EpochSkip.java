// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.ProducerIdsAllocated;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Skips a large range of leader epochs and producer ids, so that the controller does not assign
/// any of them twice (ADR 0045).
///
/// The controller does this when its metadata may have been restored from an older copy. Such a
/// copy lacks the epochs and ids that were assigned after it was made, but partition logs may still
/// contain them.
///
/// The size of the range is random. An earlier controller may already have skipped from the same
/// starting point, in a change that the copy lacks. With a fixed size, both controllers would
/// arrive at the same values.
final class EpochSkip {

    static final int MIN_EPOCHS = 2_000;

    /// Exclusive. A quorum recovery must skip more than all the skips that it lacks.
    static final int MAX_EPOCHS = 20_000;

    private static final long PRODUCER_IDS_PER_EPOCH = 1_000_000;

    /// Keeps a node that restarts in a loop from using up the leader epochs.
    private static final int MAX_SKIPPED_FROM_EPOCH = 1 << 30;

    private EpochSkip() {}

    /// Returns the records of the skip, which changes no leader. The list is empty if there are no
    /// nodes, or the image has no timeline.
    ///
    /// @param image an image on the timeline of the current activation, whose id is random
    /// @param nodeIds the nodes whose logs are unknown
    static List<MetadataRecord> records(ClusterImage image, List<Integer> nodeIds) {
        var position = image.position();
        if (nodeIds.isEmpty() || position.isEmpty()) {
            return List.of();
        }
        long random = position.get().timelineId().getLeastSignificantBits();
        int epochs = MIN_EPOCHS + Math.floorMod(random, MAX_EPOCHS - MIN_EPOCHS);
        var records = new ArrayList<MetadataRecord>();
        records.add(
                new ProducerIdsAllocated(
                        image.nextProducerId() + epochs * PRODUCER_IDS_PER_EPOCH, 1));
        for (var topic : image.topics().all()) {
            for (int index = 0; index < topic.partitions().size(); index++) {
                var state = topic.partitions().get(index);
                if (!Collections.disjoint(state.replicas(), nodeIds)
                        && state.leaderEpoch() < MAX_SKIPPED_FROM_EPOCH) {
                    var next =
                            state.toBuilder()
                                    .leaderEpoch(state.leaderEpoch() + epochs)
                                    .partitionEpoch(state.partitionEpoch() + 1)
                                    .build();
                    records.add(PartitionChanged.to(topic.topicId(), index, next));
                }
            }
        }
        return records;
    }
}
