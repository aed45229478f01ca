// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

/// Tracks whether a coordinator can be sure that its partition of an internal topic has all
/// committed records.
///
/// A leader that has restarted may have lost records that an eligible leader replica (ELR, KIP-966)
/// still has (ADR 0046). The leader's log counts as confirmed once no such replica can take over
/// with more records, for example when a follower has joined the ISR.
///
/// The log stays confirmed even if the ISR shrinks later. Only another restart could lose records
/// again, and a restart creates a new, unconfirmed instance of this class.
///
/// Not thread-safe: driven by its [CoordinatorShard].
public final class LogConfirmation {

    private final TopicIdPartition partition;
    private final int leaderEpoch;
    private int lastReplayedEpoch = -1;
    private boolean isConfirmed;

    public LogConfirmation(TopicIdPartition partition, int leaderEpoch) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
    }

    public void onReplayed(int lastEpoch) {
        lastReplayedEpoch = lastEpoch;
    }

    public void onMetadataChanged(ClusterImage image) {
        var state = image.topics().partition(partition).orElse(null);
        if (state != null && state.leaderEpoch() == leaderEpoch) {
            boolean hasCommittedSinceReopening = lastReplayedEpoch >= state.reopenedEpoch();
            isConfirmed = isConfirmed || hasCommittedSinceReopening || !isAloneWithElr(state);
        }
    }

    /// Returns whether a member of the ELR may still take over with more committed records, or may
    /// just have done so: a shard sees the change of leader shortly before it is closed.
    public boolean mayHaveLostRecords(ClusterImage image) {
        var state = image.topics().partition(partition).orElse(null);
        return state != null
                && (state.leaderEpoch() > leaderEpoch || (!isConfirmed && isAloneWithElr(state)));
    }

    private static boolean isAloneWithElr(PartitionState state) {
        return state.isr().size() <= 1 && !state.elr().isEmpty();
    }
}
