// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.health.core;

import dev.weir.broker.explain.core.FindingText;
import dev.weir.broker.explain.core.ReassignmentFindings;
import dev.weir.broker.problem.core.HealthCode;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/// Checks cluster health for reassignments that cannot finish until a node returns or an operator
/// acts. Partitions with the same cause share one finding.
///
/// @param blocked the number of partitions whose reassignment is blocked
record BlockedReassignmentFindings(int blocked, List<ClusterFinding> findings) {

    static BlockedReassignmentFindings of(ClusterImage image) {
        var byCause = new LinkedHashMap<ReassignmentFindings.Blocker, List<TopicIdPartition>>();
        for (var id : image.topics().reassigning()) {
            ReassignmentFindings.blocker(image, id)
                    .ifPresent(
                            blocker ->
                                    byCause.computeIfAbsent(blocker, _ -> new ArrayList<>())
                                            .add(id));
        }
        return new BlockedReassignmentFindings(
                byCause.values().stream().mapToInt(List::size).sum(),
                byCause.entrySet().stream()
                        .map(each -> finding(each.getKey(), each.getValue(), image))
                        .toList());
    }

    private static ClusterFinding finding(
            ReassignmentFindings.Blocker blocker,
            List<TopicIdPartition> partitions,
            ClusterImage image) {
        var example = partitions.getFirst();
        var topic = image.topics().topic(example.topicId()).orElseThrow().name();
        var name = topic + "-" + example.partition();
        return ClusterFinding.degraded(
                        HealthCode.REASSIGNMENTS_BLOCKED,
                        ClusterFinding.Subject.topic(topic),
                        partitions.size() == 1
                                ? "The reassignment of " + name + " is blocked"
                                : "The reassignments of "
                                        + FindingText.partitions(partitions.size())
                                        + " are blocked, "
                                        + name
                                        + " among them",
                        FindingText.sentence(blocker.cause())
                                + " "
                                + FindingText.sentence(blocker.advice()))
                .withCommand("weir explain partition " + topic + " " + example.partition());
    }
}
