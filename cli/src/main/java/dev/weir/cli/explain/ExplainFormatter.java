// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.explain;

import dev.weir.api.v1.ExplainClusterResponse;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.FailureImpact;
import dev.weir.api.v1.Finding;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ReplicaProgress;
import dev.weir.api.v1.StoredBatch;
import dev.weir.client.TopicPartition;
import dev.weir.common.text.DisplayText;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Formats the responses of `weir explain` as lines of human-readable text.
public final class ExplainFormatter {

    private ExplainFormatter() {}

    static List<String> cluster(ExplainClusterResponse response) {
        var lines = new ArrayList<String>();
        lines.add(response.getTitle());
        lines.add(response.getDetail());
        lines.addAll(faultTolerance(response));
        for (var finding : response.getFindingsList()) {
            lines.add("");
            lines.add(
                    (finding.getActionRequired() ? "action required: " : "resolves automatically: ")
                            + finding.getTitle()
                            + (finding.getSinceMs() > 0
                                    ? ", since " + Instant.ofEpochMilli(finding.getSinceMs())
                                    : ""));
            lines.add("  " + finding.getDetail());
            if (!finding.getCommand().isEmpty()) {
                lines.add("  details: " + finding.getCommand());
            }
        }
        for (var notice : response.getNoticesList()) {
            lines.add("");
            lines.add("note: " + notice.getTitle());
            lines.add("  " + notice.getDetail());
            if (!notice.getCommand().isEmpty()) {
                lines.add("  $ " + notice.getCommand());
            }
        }
        return lines;
    }

    /// Returns a line for the loss of a node and of a rack, as far as their effect is known.
    public static List<String> faultTolerance(ExplainClusterResponse response) {
        var tolerance = response.getFaultTolerance();
        var lines = new ArrayList<String>();
        if (tolerance.hasNodeLoss()) {
            lines.add("survives the loss of any one node: " + describe(tolerance.getNodeLoss()));
        }
        if (tolerance.hasRackLoss()) {
            lines.add("survives the loss of any one rack: " + describe(tolerance.getRackLoss()));
        }
        return lines;
    }

    private static String describe(FailureImpact impact) {
        var atRisk = new ArrayList<String>();
        if (!impact.getQuorumSurvives()) {
            atRisk.add("the metadata quorum");
        }
        if (impact.getPartitionsAtRisk() > 0) {
            atRisk.add("writes to " + DisplayText.partitions(impact.getPartitionsAtRisk()));
        }
        return impact.getSurvives() ? "yes" : "no (at risk: " + String.join(" and ", atRisk) + ")";
    }

    static List<String> partition(TopicPartition partition, ExplainPartitionResponse response) {
        var lines = new ArrayList<String>();
        lines.add(partition + ": " + state(response.getPartition()));
        response.getFindingsList().forEach(finding -> add(finding, lines));
        if (response.hasUncleanElection()) {
            lines.add("");
            lines.addAll(ElectionPreviewText.lines(response.getUncleanElection()));
        }
        if (response.getReplicasCount() > 0) {
            lines.add("");
            lines.add("NODE  IN SYNC     LOG END     ON DISK  TIME LAG");
        }
        for (var replica : response.getReplicasList()) {

            lines.add(
                    "%4d  %-7s  %10s  %10s  %s"
                            .formatted(
                                    replica.getNodeId(),
                                    syncState(response.getPartition(), replica.getNodeId()),
                                    replica.hasLogEndOffset() ? replica.getLogEndOffset() : "-",
                                    replica.hasDurableEndOffset()
                                            ? replica.getDurableEndOffset()
                                            : "-",
                                    timeLag(replica)));
        }
        return lines;
    }

    private static String syncState(PartitionDescription partition, int nodeId) {
        if (partition.getIsrList().contains(nodeId)) {
            return "yes";
        }
        return partition.getAddedReplicasList().contains(nodeId) ? "copying" : "no";
    }

    static List<String> record(TopicPartition partition, ExplainRecordResponse response) {
        var lines = new ArrayList<String>();
        lines.add(partition + ": " + state(response.getPartition()));
        response.getFindingsList().forEach(finding -> add(finding, lines));
        if (response.hasTimestampMs()) {
            lines.add("record: timestamp " + Instant.ofEpochMilli(response.getTimestampMs()));
        }
        if (response.hasBatch()) {
            lines.add(batch(response.getBatch()));
        }
        return lines;
    }

    static List<String> group(String name, ExplainGroupResponse response) {
        var lines = new ArrayList<String>();
        var group = response.getGroup();
        lines.add(
                response.hasGroup()
                        ? "group %s: %s, %d member(s), coordinated by node %d"
                                .formatted(
                                        name,
                                        name(group.getState(), "GROUP_STATE_")
                                                .toLowerCase(Locale.ROOT),
                                        group.getMembersCount(),
                                        group.getCoordinator())
                        : "group " + name);
        response.getFindingsList().forEach(finding -> add(finding, lines));
        return lines;
    }

    private static String state(PartitionDescription partition) {
        var leader =
                partition.hasLeader() ? "node " + partition.getLeader() + " leads" : "no leader";
        var log =
                partition.hasHighWatermark()
                        ? ", log start offset %d, high watermark %d"
                                .formatted(
                                        partition.getLogStartOffset(), partition.getHighWatermark())
                        : "";
        var target =
                partition.getTargetReplicasCount() == 0
                        ? ""
                        : ", target replicas " + ids(partition.getTargetReplicasList());
        return "%s in epoch %d, in sync %s of %s%s%s"
                .formatted(
                        leader,
                        partition.getLeaderEpoch(),
                        ids(partition.getIsrList()),
                        ids(partition.getReplicasList()),
                        target,
                        log);
    }

    private static String ids(List<Integer> nodes) {
        return nodes.isEmpty()
                ? "none"
                : String.join(",", nodes.stream().map(String::valueOf).toList());
    }

    private static void add(Finding finding, List<String> lines) {
        lines.add("");
        lines.add(name(finding.getCode(), "FINDING_CODE_") + ": " + finding.getCause());
        if (!finding.getAdvice().isEmpty()) {
            lines.add("  remedy: " + finding.getAdvice());
        }
        if (!finding.getCommand().isEmpty()) {
            lines.add("  $ " + finding.getCommand());
        }
    }

    /// Returns the name of a protobuf enum value without its type prefix.
    private static String name(Enum<?> value, String prefix) {
        return value.name().startsWith(prefix)
                ? value.name().substring(prefix.length())
                : value.name();
    }

    private static String timeLag(ReplicaProgress replica) {
        return replica.getLagMs() == 0
                ? "-"
                : String.format(Locale.ROOT, "%.1f s", replica.getLagMs() / 1_000.0);
    }

    private static String batch(StoredBatch batch) {
        var text =
                "batch: offsets %d to %d, %d records, %d bytes, compression %s, leader epoch %d"
                        .formatted(
                                batch.getBaseOffset(),
                                batch.getLastOffset(),
                                batch.getRecordCount(),
                                batch.getSizeBytes(),
                                name(batch.getCompression(), "COMPRESSION_")
                                        .toLowerCase(Locale.ROOT),
                                batch.getLeaderEpoch());
        return batch.hasProducerId()
                ? text
                        + ", producer %d epoch %d sequence %d"
                                .formatted(
                                        batch.getProducerId(),
                                        batch.getProducerEpoch(),
                                        batch.getBaseSequence())
                : text;
    }
}
