// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.problem.core.HealthCode;
import dev.weir.broker.problem.core.NodeProblem;
import dev.weir.broker.problem.core.Severity;
import dev.weir.metadata.config.ConfigUnit;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.storage.CompactionStatus;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Describes the replicas of a node whose compaction does not keep up. Stateless.
public final class CompactionProblem {

    private CompactionProblem() {}

    /// Returns a problem that names the one with the largest backlog, or empty if there is none.
    public static Optional<NodeProblem> of(List<CompactionStatus> due, ClusterImage image) {
        var behind = due.stream().filter(CompactionStatus::isBehind).toList();
        return behind.stream()
                .max(Comparator.comparingLong(CompactionStatus::backlogBytes))
                .map(largest -> describe(largest, behind.size() - 1, image));
    }

    private static NodeProblem describe(CompactionStatus largest, int others, ClusterImage image) {
        var id = largest.partition();
        var topic =
                image.topics()
                        .topic(id.topicId())
                        .map(TopicImage::name)
                        .orElse(id.topicId().toString());
        return new NodeProblem(
                HealthCode.COMPACTION_BEHIND,
                Severity.DEGRADED,
                "compaction does not keep up in %s-%d (backlog: %s)%s"
                        .formatted(
                                topic,
                                id.partition(),
                                ConfigUnit.BYTES.format(largest.backlogBytes()),
                                others == 0 ? "" : " and " + others + " more"),
                "Check for an open transaction, an unreliable clock, and compaction errors in the"
                        + " node's log. Otherwise increase the heap (WEIR_HEAP), or add disks or"
                        + " nodes.");
    }
}
