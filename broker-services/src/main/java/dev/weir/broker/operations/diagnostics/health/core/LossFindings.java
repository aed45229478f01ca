// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.explain.core.PartitionLossFinding;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.service.admin.loss.core.UnacknowledgedLosses;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.List;

/// The part of the cluster health check that reports possible data loss, for example after an
/// unclean election. It reports a single problem for all affected partitions, until an operator
/// runs `weir cluster acknowledge-loss`.
///
/// Possible data loss does not block a rolling restart, because stopping a node does not make a
/// past loss worse.
final class LossFindings {

    private static final String PREVIEW_COMMAND = "weir cluster acknowledge-loss --dry-run";

    private LossFindings() {}

    static List<ClusterFinding> of(ClusterImage image, Visibility visibility) {
        var losses = UnacknowledgedLosses.of(image, _ -> true, visibility.topics());
        var findings = new ArrayList<ClusterFinding>();
        if (losses.totalPartitions() > 0) {
            findings.add(partitions(losses));
        }
        if (losses.recoveryEpoch().isPresent()) {
            findings.add(quorumRecovered());
        }
        return findings;
    }

    private static ClusterFinding partitions(UnacknowledgedLosses losses) {
        var count = DisplayText.partitions(losses.totalPartitions());
        var problem = " may have lost acknowledged records";
        var hold = "; Kafka share consumers wait there for 'weir cluster acknowledge-loss'";
        var example = losses.partitions().stream().findFirst();
        var name = example.map(loss -> loss.topic() + "-" + loss.id().partition()).orElse("");
        var finding =
                ClusterFinding.of(
                        HealthCode.POSSIBLE_DATA_LOSS,
                        example.map(loss -> Subject.topic(loss.topic())).orElse(Subject.cluster()),
                        losses.totalPartitions() == 1
                                ? "Partition " + name + problem + hold
                                : count + problem + ", " + name + " among them" + hold,
                        "A leader was elected although no replica was known to have all committed"
                                + " records, or a share group found that records are missing. "
                                + PartitionLossFinding.PARTITION_HOLD
                                + ". Look for the missing records with 'weir quarantine list', and"
                                + " restore or produce again what is missing. Reset the consumer"
                                + " groups that had read the lost records, or they may skip new"
                                + " ones. "
                                + DisplayText.sentence(PartitionLossFinding.acknowledgeAdvice("")));
        return example.isPresent()
                ? finding.withCommand(PREVIEW_COMMAND)
                : finding.withheld(count + problem + hold);
    }

    private static ClusterFinding quorumRecovered() {
        return ClusterFinding.of(
                        HealthCode.QUORUM_RECOVERED,
                        Subject.cluster(),
                        "Records and metadata changes may have been lost in a quorum recovery;"
                            + " Kafka share consumers and reads below a local log start wait for"
                            + " 'weir cluster acknowledge-loss'",
                        "The cluster continues with the metadata of one voter, which may have been"
                                + " out of date. "
                                + DisplayText.sentence(PartitionLossFinding.RECOVERY_HOLD)
                                + " Check the topics, configuration, users and ACLs. "
                                + DisplayText.sentence(PartitionLossFinding.RECOVERY_ADVICE))
                .withCommand(PREVIEW_COMMAND);
    }
}
