// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.retention;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.config.ConfigUnit;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.storage.CompactionStatus;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;

/// Builds the health warning for a node's replicas whose compaction does not keep up, or cannot
/// remove deleted keys. Stateless.
public final class CompactionProblem {

    private static final String BACKLOG_REMEDY =
            "Check for an open transaction, an unreliable clock, and compaction errors in the"
                    + " node's log. Otherwise increase the heap (WEIR_HEAP), or add disks or"
                    + " nodes.";

    private static final String BLOCKED_REMEDY =
            "Write the current value or a tombstone for every key of the batch again, without"
                    + " compression, and set max.compaction.lag.ms to start a pass. If the batch is"
                    + " unreadable, copy the other records to a new topic.";

    private CompactionProblem() {}

    /// Returns a problem that names one replica for each of the two causes, or empty if there is
    /// none. Of those that do not keep up, it names the one with the largest backlog.
    public static Optional<NodeProblem> of(List<CompactionStatus> due, ClusterImage image) {
        var behind = due.stream().filter(CompactionStatus::isBehind).toList();
        var blocked = due.stream().filter(each -> each.blockingBatchOffset().isPresent()).toList();
        if (behind.isEmpty() && blocked.isEmpty()) {
            return Optional.empty();
        }
        var message = new StringJoiner("; ");
        var remedy = new StringJoiner(" ");
        if (!behind.isEmpty()) {
            message.add(describeBehind(behind, image));
            remedy.add(BACKLOG_REMEDY);
        }
        if (!blocked.isEmpty()) {
            message.add(describeBlocked(blocked, image));
            remedy.add(BLOCKED_REMEDY);
        }
        return Optional.of(
                new NodeProblem(
                        HealthCode.COMPACTION_BEHIND, message.toString(), remedy.toString()));
    }

    private static String describeBehind(List<CompactionStatus> behind, ClusterImage image) {
        var largest =
                Collections.max(behind, Comparator.comparingLong(CompactionStatus::backlogBytes));
        return "compaction does not keep up in %s (backlog: %s)%s"
                .formatted(
                        name(largest, image),
                        ConfigUnit.BYTES.format(largest.backlogBytes()),
                        others(behind));
    }

    private static String describeBlocked(List<CompactionStatus> blocked, ClusterImage image) {
        var first = Collections.min(blocked, Comparator.comparing(CompactionStatus::partition));
        return "deleted keys stay in %s (compaction cannot rewrite the batch at offset %d)%s"
                .formatted(
                        name(first, image),
                        first.blockingBatchOffset().orElseThrow(),
                        others(blocked));
    }

    private static String name(CompactionStatus status, ClusterImage image) {
        var id = status.partition();
        var topic = image.topics().topic(id.topicId()).map(TopicImage::name);
        return topic.orElse(id.topicId().toString()) + "-" + id.partition();
    }

    private static String others(List<CompactionStatus> all) {
        return all.size() == 1 ? "" : " and " + (all.size() - 1) + " more";
    }
}
