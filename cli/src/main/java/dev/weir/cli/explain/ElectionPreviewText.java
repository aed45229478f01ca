// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.explain;

import dev.weir.api.v1.ReplicaLogEnd;
import dev.weir.api.v1.ReplicaLogState;
import dev.weir.api.v1.UncleanElectionPreview;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Formats the log ends of a partition's replicas and the expected result of an unclean election.
public final class ElectionPreviewText {

    private static final String ROW = "%4s  %10s  %10s  %14s";

    private ElectionPreviewText() {}

    public static List<String> lines(UncleanElectionPreview preview) {
        var lines = new ArrayList<String>();
        lines.add(ROW.formatted("NODE", "LAST EPOCH", "LOG END", "HIGH WATERMARK"));
        preview.getReplicasList().forEach(replica -> lines.add(row(replica)));
        lines.add(
                "highest known high watermark: "
                        + (preview.hasHighWatermark()
                                ? String.valueOf(preview.getHighWatermark())
                                : "unknown"));
        lines.add(outcome(preview));
        lines.add("expected loss: " + loss(preview));
        return lines;
    }

    private static String row(ReplicaLogEnd replica) {
        int node = replica.getNodeId();
        var unknown = ROW.formatted(node, "unknown", "unknown", "unknown");
        return switch (replica.getState()) {
            case REPLICA_LOG_STATE_REPORTED ->
                    ROW.formatted(
                            node,
                            replica.getLastLeaderEpoch() < 0
                                    ? "-"
                                    : String.valueOf(replica.getLastLeaderEpoch()),
                            replica.getLogEndOffset(),
                            replica.getHighWatermark());
            case REPLICA_LOG_STATE_NODE_DOWN -> unknown + "  the node is down";
            case REPLICA_LOG_STATE_LOG_OFFLINE -> unknown + "  the node cannot use the log";
            case REPLICA_LOG_STATE_NO_RESPONSE -> unknown + "  the node did not respond";
            case REPLICA_LOG_STATE_UNSPECIFIED, UNRECOGNIZED -> unknown;
        };
    }

    private static String outcome(UncleanElectionPreview preview) {
        if (preview.getKeepsLeader()) {
            return "an unclean election would keep node %d as the leader, and the other replicas would quarantine what it lacks"
                    .formatted(preview.getLeader());
        }
        if (preview.hasLeader()) {
            return "an unclean election would elect node " + preview.getLeader();
        }
        boolean isUnknown =
                preview.getReplicasList().stream()
                        .anyMatch(
                                each ->
                                        each.getState()
                                                == ReplicaLogState.REPLICA_LOG_STATE_NO_RESPONSE);
        return isUnknown
                ? "it is unknown which node an unclean election would elect"
                : "an unclean election has no replica to elect";
    }

    private static String loss(UncleanElectionPreview preview) {
        if (!preview.hasMinLostRecords()) {
            return "unknown";
        }
        var unreported =
                preview.getReplicasList().stream()
                        .filter(replica -> !replica.hasLogEndOffset())
                        .map(replica -> String.valueOf(replica.getNodeId()))
                        .collect(Collectors.joining(" or "));
        if (unreported.isEmpty()) {
            var caveat = "the reported logs cannot show records that all replicas have lost";
            return preview.getMinLostRecords() > 0
                    ? "at least %d committed record(s); %s"
                            .formatted(preview.getMinLostRecords(), caveat)
                    : "unknown; no committed record is known to be missing, but " + caveat;
        }
        var elsewhere = "any that only node " + unreported + " has";
        return preview.getMinLostRecords() > 0
                ? "at least %d committed record(s), and %s"
                        .formatted(preview.getMinLostRecords(), elsewhere)
                : "unknown; the reported logs show no missing committed record, but "
                        + elsewhere
                        + " would be lost";
    }
}
