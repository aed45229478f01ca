// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.PartitionLag;
import dev.weir.broker.operations.diagnostics.status.core.LagThresholds;
import dev.weir.broker.operations.diagnostics.status.core.LagTrend;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/// Determines which consumer groups lag enough to be reported as a health problem.
///
/// Only lag that a consumer is expected to catch up on counts: lag in the partitions that the
/// members subscribe to or, for a group without members, in those written since it was last active.
/// A partition without a committed offset has an unknown lag and never counts.
///
/// @param groups the groups whose lag counts, worst first
/// @param ignored the number of groups without members whose lag does not count
/// @param unknown the number of groups with members and a partition whose lag is unknown
record LaggingGroups(List<LaggingGroup> groups, int ignored, int unknown) {

    private static final Comparator<LaggingGroup> WORST_FIRST =
            Comparator.comparing(LaggingGroup::isGrowing)
                    .thenComparingLong(LaggingGroup::lagMs)
                    .reversed();

    /// A group with lag.
    ///
    /// @param topic the topic of its oldest unconsumed record
    /// @param lagMs the age of that record
    /// @param member the label of the member that owns that record's partition; empty if none does
    /// @param stoppedSinceMs the wall-clock time of its last activity; present if it has had no
    ///   members and no commits for a minute
    /// @param isHidden whether the group or `topic` is hidden from the caller
    record LaggingGroup(
            String name,
            String topic,
            long lagMs,
            long records,
            LagTrend trend,
            String member,
            OptionalLong stoppedSinceMs,
            boolean isHidden) {

        boolean isGrowing() {
            return trend.isFallingBehind();
        }
    }

    static LaggingGroups of(ClusterFacts facts) {
        // The coordinator of a share group evaluates its lag.
        var reports = facts.groupReports().stream().filter(each -> each.share().isEmpty()).toList();
        var groups = new ArrayList<LaggingGroup>();
        int ignored = 0;
        int unknown = 0;
        for (var report : reports) {
            var lag =
                    Objects.requireNonNull(
                            facts.clusterStatus().groups().get(report.summary().group()));
            var group = evaluate(facts, report, lag);
            group.ifPresent(groups::add);
            if (report.summary().members() > 0) {
                unknown += lag.unknownLagPartitions() > 0 ? 1 : 0;
            } else if (group.isEmpty() && lag.lag() > 0) {
                ignored++;
            }
        }
        groups.sort(WORST_FIRST);
        return new LaggingGroups(groups, ignored, unknown);
    }

    private static Optional<LaggingGroup> evaluate(
            ClusterFacts facts, GroupReport report, GroupLag lag) {
        var name = report.summary().group();
        boolean hasMembers = report.summary().members() > 0;
        var trend = facts.trends().getOrDefault(name, LagTrend.NONE);
        long idleMs = hasMembers ? 0 : facts.clusterStatus().atMs() - report.idleSinceMs();
        boolean isStopped = idleMs >= LagThresholds.STOPPED_AFTER_MS;
        // Consumers that assign partitions themselves commit without being members.
        if (idleMs >= LagThresholds.ABANDONED_AFTER_MS
                || (!hasMembers && !isStopped && !trend.isFallingBehind())) {
            return Optional.empty();
        }
        var partitions =
                lag.partitions().stream()
                        .filter(each -> each.lag().orElse(0) > 0)
                        .filter(
                                each ->
                                        hasMembers
                                                ? isSubscribed(each, report)
                                                : !isStopped || isWrittenSince(each, report, facts))
                        .toList();
        var worst =
                partitions.stream().max(Comparator.comparingLong(PartitionLag::lagMs)).orElse(null);
        if (worst == null) {
            return Optional.empty();
        }
        var image = facts.image();
        var visibility = facts.visibility();
        return Optional.of(
                new LaggingGroup(
                        name,
                        image.topics()
                                .topic(worst.id().topicId())
                                .map(TopicImage::name)
                                .orElse("?"),
                        worst.lagMs(),
                        partitions.stream()
                                .filter(each -> !visibility.hides(image, each.id().topicId()))
                                .mapToLong(each -> each.lag().orElse(0))
                                .sum(),
                        trend,
                        report.memberLabels().getOrDefault(worst.owner(), worst.owner()),
                        isStopped ? OptionalLong.of(report.idleSinceMs()) : OptionalLong.empty(),
                        !visibility.groups().test(name)
                                || visibility.hides(image, worst.id().topicId())));
    }

    private static boolean isSubscribed(PartitionLag partition, GroupReport report) {
        return !partition.owner().isEmpty() || report.subscribed().contains(partition.id());
    }

    private static boolean isWrittenSince(
            PartitionLag partition, GroupReport report, ClusterFacts facts) {
        var leaderReport = facts.clusterStatus().partitions().get(partition.id());
        return leaderReport != null && leaderReport.lastWriteMs().orElse(0) >= report.idleSinceMs();
    }

    long maxLagMs() {
        return groups.stream().mapToLong(LaggingGroup::lagMs).max().orElse(0);
    }

    int growing() {
        return (int) groups.stream().filter(LaggingGroup::isGrowing).count();
    }

    List<ClusterFinding> findings() {
        var findings = new ArrayList<ClusterFinding>();
        for (var group : groups) {
            boolean isStopped = group.stoppedSinceMs.isPresent();
            if (LagThresholds.isReached(
                    group.lagMs, isStopped || group.trend.mayBeFallingBehind())) {
                var finding = isStopped ? withoutMembers(group) : lagging(group);
                var command = DisplayText.command("weir explain group", group.name);
                findings.add(
                        group.isHidden
                                ? finding.withheld("A consumer group is lagging")
                                : finding.withCommand(command));
            }
        }
        return findings;
    }

    private static ClusterFinding withoutMembers(LaggingGroup group) {
        return ClusterFinding.of(
                        HealthCode.GROUP_WITHOUT_MEMBERS,
                        Subject.group(group.name),
                        "Group %s has no members and is %s behind in %s"
                                .formatted(
                                        group.name, DisplayText.duration(group.lagMs), group.topic),
                        "Its lag is "
                                + DisplayText.records(group.records)
                                + " and has grown since it was last active. Start a consumer, or"
                                + " delete the group if it is no longer needed. After 24 hours"
                                + " without activity it is reported only when retention nears"
                                + " its records.")
                .withSinceMs(group.stoppedSinceMs.orElse(0));
    }

    private static ClusterFinding lagging(LaggingGroup group) {
        return ClusterFinding.of(
                HealthCode.GROUP_LAGGING,
                Subject.group(group.name),
                "Group "
                        + group.name
                        + " is "
                        + DisplayText.duration(group.lagMs)
                        + " behind in "
                        + group.topic
                        + (group.isGrowing() ? ", and its lag is growing" : ""),
                (group.member.isEmpty()
                                ? "No member owns the partition that is furthest behind."
                                : "Member "
                                        + group.member
                                        + " owns the partition that is furthest behind.")
                        + " Check the consumers, or start another one.");
    }
}
