// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.RetentionOutlook;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.PartitionLag;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.LedPartition;
import dev.weir.broker.service.group.SkippedRecordService;
import dev.weir.broker.service.group.core.SkipTracker;
import dev.weir.broker.service.group.core.SkippedRange;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The part of the cluster health check that reports records which left the log before a group had
/// finished them, or which soon will. None of it blocks a rolling restart.
///
/// A consumer group without members may be abandoned, as may its offsets for a topic that the
/// members no longer subscribe to. These cause only notices. The records of a share group are jobs,
/// so their expiry is always a finding.
///
/// A jump in a group's commits goes unreported if the coordinator stops within seconds of it.
final class RetentionFindings {

    /// Limits the length of the report if there are many abandoned groups.
    private static final int MAX_NOTICES_PER_CODE = 10;

    private final ClusterFacts facts;
    private final List<ClusterFinding> findings = new ArrayList<>();
    private final List<ClusterNotice> skipNotices = new ArrayList<>();
    private final List<ClusterNotice> expiryNotices = new ArrayList<>();
    private final List<SkippedRecords> visibleSkips = new ArrayList<>();
    private final Map<UUID, RetentionOutlook> outlooks = new HashMap<>();
    private long skippedRecords;

    private RetentionFindings(ClusterFacts facts) {
        this.facts = facts;
    }

    static RetentionFindings of(ClusterFacts facts) {
        var result = new RetentionFindings(facts);
        for (var report : facts.groupReports()) {
            if (report.share().isPresent()) {
                result.checkIdleShareGroup(report);
            } else {
                result.checkSkips(report);
            }
            if (report.share().isPresent() || report.summary().members() == 0) {
                result.checkExpiry(report);
            }
        }
        return result;
    }

    List<ClusterFinding> findings() {
        return findings;
    }

    List<ClusterNotice> notices() {
        return Stream.concat(
                        limited(skipNotices, "missed records"),
                        limited(expiryNotices, "records that will soon expire"))
                .toList();
    }

    /// Returns the skips that the caller may see, as many as one request can acknowledge.
    List<SkippedRecords> visibleSkips() {
        return visibleSkips.stream().limit(SkippedRecordService.MAX_ENTRIES).toList();
    }

    /// Returns the number of unacknowledged skipped offsets of all consumer groups.
    long skippedRecords() {
        return skippedRecords;
    }

    private void checkSkips(GroupReport report) {
        var group = report.summary().group();
        var skips = new ArrayList<SkippedRecords>();
        report.offsets()
                .forEach(
                        (id, committed) -> {
                            var range =
                                    SkipTracker.skipped(
                                            facts.image(), id, committed, logStartOffset(id));
                            skipped(group, id, range).ifPresent(skips::add);
                        });
        skips.sort(
                Comparator.comparing(SkippedRecords::topic)
                        .thenComparing(SkippedRecords::partition));
        skippedRecords += records(skips);
        visibleSkips.addAll(visible(skips));
        var isConsumed =
                skips.stream().collect(Collectors.partitioningBy(each -> isConsumed(each, report)));
        var consumed = isConsumed.getOrDefault(true, List.of());
        if (!consumed.isEmpty()) {
            findings.add(skipFinding(group, visible(consumed)));
        }
        var idle = visible(isConsumed.getOrDefault(false, List.of()));
        if (!idle.isEmpty()) {
            skipNotices.add(
                    new ClusterNotice(
                            HealthCode.GROUP_RECORDS_REMOVED,
                            "Group %s has missed %s".formatted(group, describe(idle)),
                            "They left the log before the group had committed them, and no member"
                                    + " consumes there now. Reset the group's offsets, delete the"
                                    + " group, or acknowledge the loss.",
                            acknowledgeCommand(group)));
        }
    }

    private static boolean isConsumed(SkippedRecords skip, GroupReport report) {
        return report.summary().members() > 0
                && (report.subscribed().contains(skip.partition())
                        || report.owners().containsKey(skip.partition()));
    }

    /// @param skips empty if all are hidden
    private static ClusterFinding skipFinding(String group, List<SkippedRecords> skips) {
        var finding =
                ClusterFinding.of(
                        HealthCode.GROUP_RECORDS_REMOVED,
                        Subject.group(group),
                        skips.isEmpty()
                                ? ""
                                : "Group %s has missed %s, and later ones if its consumer reset to the latest offset"
                                        .formatted(group, describe(skips)),
                        "They left the log before the group had committed them. A Kafka consumer"
                                + " with auto.offset.reset=latest has also skipped the retained"
                                + " records after them; reset the group's offsets to read those."
                                + " Restore or produce again what is missing, raise the topic's"
                                + " retention, and then acknowledge the loss.");
        return skips.isEmpty()
                ? finding.withheld("A consumer group has missed records")
                : finding.withCommand(acknowledgeCommand(group));
    }

    /// A share group's coordinator reports a removal for an hour, and not for an abandoned group.
    private void checkIdleShareGroup(GroupReport report) {
        var share = report.share().orElseThrow();
        if (report.summary().members() > 0
                || share.problemCodes().contains(HealthCode.SHARE_RECORDS_REMOVED.name())) {
            return;
        }
        var group = report.summary().group();
        var skips = new ArrayList<SkippedRecords>();
        new TreeMap<>(share.positions())
                .forEach(
                        (id, position) -> {
                            var range =
                                    SkippedRange.NONE.plus(
                                            position.nextOffset(), logStartOffset(id));
                            skipped(group, id, range).ifPresent(skips::add);
                        });
        var visible = visible(skips);
        if (!visible.isEmpty()) {
            skipNotices.add(
                    new ClusterNotice(
                            HealthCode.GROUP_RECORDS_REMOVED,
                            "Share group %s has missed %s".formatted(group, describe(visible)),
                            "They left the log while the group had no members. Start a worker, or"
                                    + " delete the group if it is no longer needed.",
                            DisplayText.command("weir explain group", group)));
        }
    }

    private void checkExpiry(GroupReport report) {
        var group = report.summary().group();
        var lag = Objects.requireNonNull(facts.clusterStatus().groups().get(group));
        var names = new ArrayList<String>();
        var causes = new ArrayList<String>();
        boolean isAtRisk = false;
        for (var partition : lag.partitions()) {
            var topic = topicName(partition.id());
            var warning = topic.flatMap(_ -> warning(partition));
            isAtRisk |= warning.isPresent();
            if (warning.isPresent() && isVisible(group, topic.orElseThrow())) {
                var name = topic.orElseThrow() + "-" + partition.id().partition();
                names.add(name);
                causes.add("In " + name + ", " + warning.get() + ". ");
            }
        }
        if (!isAtRisk) {
            return;
        }
        var where = names.isEmpty() ? "" : DisplayText.abbreviatedList(names);
        var detail =
                (causes.isEmpty() ? "" : causes.getFirst())
                        + "Process them, raise the topic's retention, or delete the group if it is"
                        + " no longer needed.";
        if (report.share().isPresent()) {
            var finding =
                    ClusterFinding.of(
                            HealthCode.GROUP_RECORDS_EXPIRING,
                            Subject.group(group),
                            "Share group %s will soon lose unfinished records of %s to retention"
                                    .formatted(group, where),
                            detail);
            findings.add(
                    names.isEmpty()
                            ? finding.withheld("A share group will soon lose unfinished records")
                            : finding.withCommand(
                                    DisplayText.command("weir explain group", group)));
        } else if (!names.isEmpty()) {
            expiryNotices.add(
                    new ClusterNotice(
                            HealthCode.GROUP_RECORDS_EXPIRING,
                            "Group %s has no members, and will soon lose unread records of %s to retention"
                                    .formatted(group, where),
                            detail,
                            DisplayText.command("weir group describe", group)));
        }
    }

    private Optional<String> warning(PartitionLag partition) {
        var led = facts.clusterStatus().partitions().get(partition.id());
        boolean hasOnlyMarkers = partition.isTimeLagKnown() && partition.lagMs() == 0;
        if (led == null || partition.lag().orElse(0) == 0 || hasOnlyMarkers) {
            return Optional.empty();
        }
        return outlooks.computeIfAbsent(
                        partition.id().topicId(), id -> RetentionOutlook.of(facts.configs(), id))
                .warning(partition.lagMs(), bytesFrom(partition.committed().orElseThrow(), led));
    }

    /// Estimates the size of a log from an offset to its end, assuming records of equal size.
    private static long bytesFrom(long offset, LedPartition led) {
        long remaining = led.endOffset() - Math.max(offset, led.startOffset());
        long all = Math.max(1, led.endOffset() - led.startOffset());
        return (long) ((double) led.sizeBytes() * remaining / all);
    }

    /// Returns 0 if it is unknown.
    private long logStartOffset(TopicIdPartition id) {
        var led = facts.clusterStatus().partitions().get(id);
        return led == null ? 0 : led.startOffset();
    }

    private Optional<SkippedRecords> skipped(
            String group, TopicIdPartition id, SkippedRange range) {
        return range.isEmpty()
                ? Optional.empty()
                : topicName(id).map(topic -> new SkippedRecords(group, topic, id, range));
    }

    private Optional<String> topicName(TopicIdPartition id) {
        return facts.image().topics().topic(id.topicId()).map(TopicImage::name);
    }

    private boolean isVisible(String group, String topic) {
        return facts.visibility().groups().test(group) && facts.visibility().topics().test(topic);
    }

    private List<SkippedRecords> visible(List<SkippedRecords> skips) {
        return skips.stream().filter(each -> isVisible(each.group(), each.topic())).toList();
    }

    private static long records(List<SkippedRecords> skips) {
        return skips.stream().mapToLong(each -> each.range().records()).sum();
    }

    private static String describe(List<SkippedRecords> skips) {
        return "up to "
                + DisplayText.records(records(skips))
                + ": "
                + DisplayText.abbreviatedList(
                        skips.stream().map(SkippedRecords::describe).toList());
    }

    private static String acknowledgeCommand(String group) {
        return "weir cluster acknowledge-loss "
                + DisplayText.option("--group", group)
                + " --dry-run";
    }

    private static Stream<ClusterNotice> limited(List<ClusterNotice> notices, String condition) {
        if (notices.size() <= MAX_NOTICES_PER_CODE + 1) {
            return notices.stream();
        }
        var rest =
                new ClusterNotice(
                        notices.getFirst().code(),
                        "%s more idle groups have %s"
                                .formatted(
                                        DisplayText.count(notices.size() - MAX_NOTICES_PER_CODE),
                                        condition),
                        "Delete the groups that are no longer needed.",
                        "weir group list");
        return Stream.concat(notices.stream().limit(MAX_NOTICES_PER_CODE), Stream.of(rest));
    }
}
