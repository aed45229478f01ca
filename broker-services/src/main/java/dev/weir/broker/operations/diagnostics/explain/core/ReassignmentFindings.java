// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.controller.core.ReassignmentStage;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;
import java.util.Optional;

/// Describes the reassignment of one partition: its progress, or why it is blocked.
public final class ReassignmentFindings {

    /// The command that shows all reassignments.
    public static final String LIST_COMMAND = "weir cluster reassignments";

    private static final String CANCEL_ADVICE =
            "choose other target replicas with 'weir cluster reassign', or cancel with '"
                    + LIST_COMMAND
                    + " --cancel TOPIC'";

    private ReassignmentFindings() {}

    /// The reason why a reassignment cannot finish until a node returns or an operator acts.
    ///
    /// @param nodes the nodes that it waits for; may be empty
    /// @param cause a clause that does not name the partition, so that equal causes can be grouped
    /// @param advice a one-line remedy
    public record Blocker(List<Integer> nodes, String cause, String advice) {}

    /// Returns why the reassignment of a partition is blocked, or empty if it is queued or running.
    ///
    /// @param id a partition that is being reassigned
    /// @param isLeaderCorrupt whether the leader has corrupt records. It stays the leader only if
    ///   no in-sync replica is intact.
    public static Optional<Blocker> blocker(
            ClusterImage image, TopicIdPartition id, boolean isLeaderCorrupt) {
        var state = image.topics().partition(id).orElseThrow();
        boolean removesReplicas = !state.targetReplicas().containsAll(state.replicas());
        return switch (ReassignmentStage.of(image, id)) {
            case ReassignmentStage.Ready _ when isLeaderCorrupt && removesReplicas ->
                    Optional.of(corruptLeader(image, id));
            case ReassignmentStage.CatchingUp _, ReassignmentStage.Verifying _
                    when isLeaderCorrupt ->
                    Optional.of(corruptLeader(image, id));
            case ReassignmentStage.Queued _,
                    ReassignmentStage.CatchingUp _,
                    ReassignmentStage.Verifying _,
                    ReassignmentStage.Ready _ ->
                    Optional.empty();
            case ReassignmentStage.NoLeader _ ->
                    Optional.of(
                            new Blocker(
                                    List.of(),
                                    "there is no leader to copy from",
                                    "bring a replica back; the reassignment then continues"
                                            + " automatically"));
            case ReassignmentStage.TargetUnavailable(int node) ->
                    Optional.of(targetUnavailable(image, node));
            case ReassignmentStage.TooFewInSync _ -> Optional.of(tooFewInSync(image, id));
        };
    }

    private static Blocker corruptLeader(ClusterImage image, TopicIdPartition id) {
        int leader = image.topics().partition(id).orElseThrow().leader().orElseThrow();
        return new Blocker(
                List.of(leader),
                "the leader, node " + leader + ", has corrupt records that cannot be copied",
                "start any replica that is down, so that they are repaired; otherwise give them up"
                        + " with 'weir topic salvage TOPIC'");
    }

    private static Blocker targetUnavailable(ClusterImage image, int node) {
        var broker = image.brokers().broker(node);
        String condition;
        String remedy;
        if (broker.isEmpty() || image.brokers().membership(node).isLeaving()) {
            condition = broker.isEmpty() ? "is not registered" : "is being decommissioned";
            remedy = "";
        } else if (broker.get().isFenced() || broker.get().isShuttingDown()) {
            condition = "is down";
            remedy = "start node " + node + "; if it will not return, ";
        } else {
            condition = "has a failed disk";
            remedy = "repair the disk and restart node " + node + "; otherwise ";
        }
        return new Blocker(
                List.of(node), "the target node " + node + " " + condition, remedy + CANCEL_ADVICE);
    }

    private static Blocker tooFewInSync(ClusterImage image, TopicIdPartition id) {
        var state = image.topics().partition(id).orElseThrow();
        var missing =
                state.targetReplicas().stream()
                        .filter(node -> !state.isr().contains(node) || !isRunning(image, node))
                        .sorted()
                        .toList();
        var names = missing.isEmpty() ? "a target node" : DisplayText.nodes(missing);
        return new Blocker(
                missing,
                "too few target replicas are in sync without " + names,
                "bring " + names + " back; if that is impossible, " + CANCEL_ADVICE);
    }

    private static boolean isRunning(ClusterImage image, int node) {
        return image.brokers()
                .broker(node)
                .filter(broker -> !broker.isFenced() && !broker.isShuttingDown())
                .isPresent();
    }

    /// Returns the finding for a partition that is being reassigned.
    static Finding of(PartitionFacts facts) {
        var state = facts.state();
        var id = new TopicIdPartition(facts.topic().topicId(), facts.partition());
        var receiving =
                state.targetReplicas().stream()
                        .filter(node -> !state.originalReplicas().contains(node))
                        .toList();
        var summary =
                "the partition is being reassigned to "
                        + DisplayText.nodes(
                                receiving.isEmpty() ? state.targetReplicas() : receiving)
                        + progress(facts, receiving);
        var blocker = blocker(facts.image(), id, facts.isLeaderCorrupt());
        if (blocker.isPresent()) {
            return Finding.of(
                            HealthCode.REASSIGNMENT_BLOCKED,
                            blocker.get().nodes(),
                            summary + "; it is blocked, because " + blocker.get().cause())
                    .withAdvice(blocker.get().advice())
                    .withCommand(LIST_COMMAND);
        }
        var condition =
                switch (ReassignmentStage.of(facts.image(), id)) {
                    case ReassignmentStage.Queued(var nodes) ->
                            "other partitions to finish copying to " + DisplayText.nodes(nodes);
                    case ReassignmentStage.CatchingUp(var nodes) ->
                            DisplayText.nodes(nodes) + " to catch up";
                    case ReassignmentStage.Verifying(int node) ->
                            "node " + node + " to verify its records";
                    default -> "the controller to complete it";
                };
        return Finding.of(
                        HealthCode.REASSIGNING, receiving, summary + "; it waits for " + condition)
                .withCommand(LIST_COMMAND);
    }

    /// Estimates the copied bytes from the offsets that the leader knows. Asking the new replicas
    /// for their sizes would let a hung target node delay the diagnosis.
    ///
    /// The estimate is imprecise for a compacted topic, whose offsets have gaps. `weir cluster
    /// reassignments` shows the actual sizes.
    private static String progress(PartitionFacts facts, List<Integer> receiving) {
        if (!(facts.leader() instanceof LeaderReport.Available leader)
                || leader.sizeBytes() == 0
                || receiving.isEmpty()) {
            return "";
        }
        var report = leader.report();
        long offsets = Math.max(1, report.logEndOffset() - report.localStartOffset());
        double copies = 0;
        for (var replica : report.replicas()) {
            if (receiving.contains(replica.nodeId())) {
                if (replica.appendedOffset().isEmpty()) {
                    return "";
                }
                long copied = replica.appendedOffset().getAsLong() - report.localStartOffset();
                copies += Math.clamp((double) copied / offsets, 0, 1);
            }
        }
        return ", about "
                + DisplayText.bytes(Math.round(copies * leader.sizeBytes()))
                + " of "
                + DisplayText.bytes(leader.sizeBytes() * receiving.size())
                + " copied";
    }
}
