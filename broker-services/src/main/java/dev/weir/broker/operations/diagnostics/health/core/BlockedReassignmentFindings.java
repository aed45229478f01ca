// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.explain.core.ReassignmentFindings;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/// The part of the cluster's health report that lists blocked reassignments. A reassignment is
/// blocked if it cannot finish until a node returns or an operator acts.
///
/// @param blocked the number of partitions whose reassignment is blocked
/// @param findings the problems to report: one for each cause, however many partitions it affects
record BlockedReassignmentFindings(int blocked, List<ClusterFinding> findings) {

    static BlockedReassignmentFindings of(ClusterFacts facts) {
        var image = facts.image();
        var visibility = facts.visibility();
        var byCause = new LinkedHashMap<ReassignmentFindings.Blocker, List<TopicIdPartition>>();
        for (var id : image.topics().reassigning()) {
            var led = facts.clusterStatus().partitions().get(id);
            ReassignmentFindings.blocker(image, id, led != null && led.isCorrupt())
                    .ifPresent(
                            blocker ->
                                    byCause.computeIfAbsent(blocker, _ -> new ArrayList<>())
                                            .add(id));
        }
        return new BlockedReassignmentFindings(
                byCause.values().stream().mapToInt(List::size).sum(),
                byCause.entrySet().stream()
                        .map(each -> finding(each.getKey(), each.getValue(), image, visibility))
                        .toList());
    }

    private static ClusterFinding finding(
            ReassignmentFindings.Blocker blocker,
            List<TopicIdPartition> partitions,
            ClusterImage image,
            Visibility visibility) {
        var example =
                partitions.stream()
                        .filter(id -> !visibility.hides(image, id.topicId()))
                        .findFirst()
                        .orElse(partitions.getFirst());
        var topic = image.topics().topic(example.topicId()).orElseThrow().name();
        var name = visibility.partitionName(topic, example.partition());
        var title =
                partitions.size() == 1
                        ? "The reassignment of " + name + " is blocked"
                        : "The reassignments of %s are blocked, %s among them"
                                .formatted(DisplayText.partitions(partitions.size()), name);
        var finding =
                ClusterFinding.of(
                        HealthCode.REASSIGNMENTS_BLOCKED,
                        ClusterFinding.Subject.topic(topic),
                        title,
                        DisplayText.sentence(blocker.cause())
                                + " "
                                + DisplayText.sentence(blocker.advice()));
        return visibility.topics().test(topic)
                ? finding.withCommand(
                        DisplayText.command("weir explain partition", topic)
                                + " "
                                + example.partition())
                : finding.withheld(title);
    }
}
