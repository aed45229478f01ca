// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.Optional;

/// Tells `weir explain` which unacknowledged losses affect a partition, what waits because of them,
/// and which command ends the wait. The health report uses the same clauses.
public final class PartitionLossFinding {

    /// What waits after a partition's loss.
    public static final String PARTITION_HOLD =
            "Kafka share consumers get no records from an affected partition until its loss is"
                    + " acknowledged";

    /// What waits after a quorum recovery.
    public static final String RECOVERY_HOLD =
            "until the recovery is acknowledged, Kafka share consumers get no records from the"
                    + " topics that existed at the recovery, reads below a partition's local"
                    + " log start get a retriable error, and tiered storage deletes no objects";

    /// The steps that end the wait after a quorum recovery.
    public static final String RECOVERY_ADVICE =
            "if topics were tiered, first restore remote.storage.url and their retention and"
                    + " remote.storage.enable, or consumers will skip their uploaded records (see"
                    + " docs/guides/recovery.md#tiered-topics); "
                    + acknowledgeAdvice(" --quorum-recovery");

    private PartitionLossFinding() {}

    /// Returns the finding for the partition's own loss, as after an unclean election.
    static Optional<Finding> of(ClusterImage image, String topic, TopicIdPartition id) {
        return image.topics()
                .partition(id)
                .filter(PartitionState::hasUnacknowledgedLoss)
                .map(state -> loss(topic, id.partition(), state.uncleanEpoch()));
    }

    /// Returns the finding for a quorum recovery, which affects every partition.
    static Optional<Finding> ofRecovery(ClusterImage image) {
        var cause = "records and metadata changes may have been lost in a quorum recovery; ";
        return RecoveryAcknowledgement.pendingEpoch(image).isEmpty()
                ? Optional.empty()
                : Optional.of(finding(cause + RECOVERY_HOLD, RECOVERY_ADVICE));
    }

    private static Finding loss(String topic, int partition, int epoch) {
        var options = " --topic %s --partition %d --epoch %d".formatted(topic, partition, epoch);
        return finding(
                "acknowledged records may be missing: leader epoch %d of %s-%d began without a replica that was known to have all committed records; %s"
                        .formatted(epoch, topic, partition, PARTITION_HOLD),
                "look for the missing records with 'weir quarantine list', and restore or produce"
                        + " again what is missing; reset the consumer groups that had read the lost"
                        + " records, or they may skip new ones; "
                        + acknowledgeAdvice(options));
    }

    private static Finding finding(String cause, String advice) {
        return Finding.of(HealthCode.POSSIBLE_DATA_LOSS, List.of(), cause).withAdvice(advice);
    }

    /// Returns the steps that acknowledge a loss, as a clause.
    ///
    /// @param options appended to the command
    public static String acknowledgeAdvice(String options) {
        return "restart the Kafka share consumers that ran before the loss, then run 'weir cluster"
                + " acknowledge-loss"
                + options
                + "'";
    }
}
