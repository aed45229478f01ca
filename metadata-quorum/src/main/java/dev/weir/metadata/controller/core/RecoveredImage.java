// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ProducerIdsAllocated;
import dev.weir.metadata.record.ReplicasChanged;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// Computes the cluster's new metadata when `weir recover-quorum` rebuilds a lost metadata quorum
/// from one surviving voter (ADR 0032).
///
/// The lost voters may have committed changes that the survivor never received, and brokers and
/// clients may already use the numbers that those changes assigned. To avoid assigning a number
/// twice, the new metadata skips ahead in leader epochs, producer ids, broker registration numbers
/// and metadata offsets.
///
/// Partition epochs need no gap, because only brokers hold them, in memory, and every broker
/// restarts. The gap in leader epochs is certain to exceed 50 skips that the lost metadata has made
/// with [EpochSkip], or 500 after a rollback.
public final class RecoveredImage {
    private static final long SKIPPED_PRODUCER_IDS = 1_000_000_000_000L;

    /// How many times as much is skipped after a rollback. A copy can be far older than a surviving
    /// voter, and lack many changes by [EpochSkip].
    private static final int ROLLBACK_FACTOR = 10;

    private RecoveredImage() {}

    /// Returns the recovered image, in which all brokers are fenced and no partition has a leader.
    ///
    /// Except in partitions that are being reassigned, the ISR and ELR are unchanged, and no epoch
    /// is marked as unclean. A replica that has more committed records than the next leader
    /// therefore keeps them and reports that leader.
    ///
    /// @param last the survivor's latest image
    /// @param metadataId a new random id for the metadata log and for the timeline on which it
    ///   continues. Positions that `last` lacks thus do not appear to be ancestors of the result.
    public static ClusterImage of(ClusterImage last, UUID metadataId) {
        return recover(last, metadataId, false);
    }

    /// Like [#of], for metadata that was restored from an older copy (ADR 0045).
    ///
    /// Its ISRs are outdated, and records may have been acknowledged under both the lost and the
    /// restored metadata. The replicas of a partition that has several therefore become
    /// `recovering`. The longest log is elected uncleanly, so that the others quarantine every
    /// record that they truncate.
    public static ClusterImage afterRollback(ClusterImage last, UUID metadataId) {
        return recover(last, metadataId, true);
    }

    private static ClusterImage recover(ClusterImage last, UUID metadataId, boolean isRolledBack) {
        int factor = isRolledBack ? ROLLBACK_FACTOR : 1;
        var records = new ArrayList<MetadataRecord>();
        for (var broker : last.brokers().all()) {
            records.add(
                    new BrokerFenced(broker.nodeId(), broker.registration().registrationNumber()));
        }
        for (var topic : last.topics().all()) {
            for (int index = 0; index < topic.partitions().size(); index++) {
                var state = topic.partitions().get(index);
                var next = withoutLeader(state, factor * RecoveredLeaderEpochs.SKIPPED);
                if (isRolledBack && state.replicas().size() > 1) {
                    next = withAllRecovering(next);
                }
                records.add(
                        state.isReassigning()
                                ? new ReplicasChanged(
                                        topic.topicId(), index, withReassignmentInDoubt(next))
                                : PartitionChanged.to(topic.topicId(), index, next));
            }
        }
        records.add(
                new ProducerIdsAllocated(last.nextProducerId() + factor * SKIPPED_PRODUCER_IDS, 1));
        if (TopicDefaults.metadataId(last).isPresent()) {
            records.add(
                    new ConfigSet(
                            new ConfigScope.Cluster(),
                            TopicDefaults.METADATA_ID,
                            metadataId.toString()));
        }
        var next = last.with(records);
        long offset = RecoveryEpoch.nextFirstOffset(last.offset());
        var brokers = new BrokersImage(next.brokers().byId(), offset, next.brokers().memberships());
        return new ClusterImage(
                offset,
                last.position().isPresent()
                        ? next.activation().branch(metadataId, last.offset())
                        : next.activation(),
                next.features(),
                next.topics(),
                brokers,
                next.configs(),
                next.security(),
                next.nextProducerId());
    }

    /// The lost voters may have completed or cancelled the reassignment, so any replica may have
    /// been deleted, and any may be the only copy. All replicas therefore become `recovering`: none
    /// is removed until the longest log has been elected.
    ///
    /// A target with nodes that were not added yet is cancelled, because their new replicas would
    /// replace the orphans that may hold the records.
    private static PartitionState withReassignmentInDoubt(PartitionState state) {
        var isStarted = state.replicas().containsAll(state.targetReplicas());
        if (!isStarted && state.addedReplicas().isEmpty()) {
            return state.toBuilder().targetReplicas(List.of()).build();
        }
        return withAllRecovering(state).toBuilder()
                .targetReplicas(isStarted ? state.targetReplicas() : state.originalReplicas())
                .build();
    }

    private static PartitionState withAllRecovering(PartitionState state) {
        return state.toBuilder().isr(List.of()).elr(List.of()).recovering(state.replicas()).build();
    }

    private static PartitionState withoutLeader(PartitionState state, int skippedEpochs) {
        return state.toBuilder()
                .leader(OptionalInt.empty())
                .leaderEpoch(Math.addExact(state.leaderEpoch(), skippedEpochs))
                .partitionEpoch(state.partitionEpoch() + 1)
                .build();
    }
}
