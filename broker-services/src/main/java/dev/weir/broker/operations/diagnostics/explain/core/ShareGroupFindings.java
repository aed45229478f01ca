// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Limit;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.PartitionState;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/// Diagnoses why a share group does not deliver or finish records, for `weir explain`. The number
/// of findings does not depend on the number of partitions.
///
/// @param group without the topics that the caller may not describe
/// @param deadLetterTopic empty if there is none, or the caller may not describe it
/// @param backlogs lacks the partitions whose backlog is unknown
public record ShareGroupFindings(
        ClusterImage image,
        ShareGroupSnapshot group,
        boolean hasHiddenTopics,
        String deadLetterTopic,
        Map<TopicIdPartition, Backlog> backlogs) {

    /// A partition's log start offset, and the number of its records that are not finished.
    ///
    /// @param expiryWarning see [RetentionOutlook#warning]
    public record Backlog(long logStartOffset, long lag, Optional<String> expiryWarning) {

        /// Creates a backlog that retention is not near.
        public Backlog(long logStartOffset, long lag) {
            this(logStartOffset, lag, Optional.empty());
        }
    }

    /// Returns the command line that gives up one record.
    public static String giveUpCommand(String group, String topic, int partition, long offset) {
        boolean needsSeparator = topic.startsWith("-") && !group.startsWith("-");
        return "%s %s %d %d"
                .formatted(
                        DisplayText.command(
                                needsSeparator ? "weir queue give-up --" : "weir queue give-up",
                                group),
                        topic,
                        partition,
                        offset);
    }

    /// Returns the findings for the group, most important first. The list is never empty.
    public List<Finding> ofGroup() {
        var findings = new ArrayList<>(obstacles(group.partitions()));
        var unknown =
                select(
                        group.partitions(),
                        each -> !backlogs.containsKey(each.id()) && each.scanFailure().isEmpty());
        if (!unknown.isEmpty()) {
            findings.add(
                    finding(
                            HealthCode.GROUP_PARTITIONS_UNAVAILABLE,
                            "the backlog of "
                                    + names(unknown)
                                    + " is unknown: the group has not started there, or the leader"
                                    + " did not respond"));
        }
        removed().ifPresent(findings::add);
        backlog().ifPresent(findings::add);
        if (findings.isEmpty()) {
            findings.add(
                    finding(
                            HealthCode.GROUP_HEALTHY,
                            "the share group has finished all records of "
                                    + DisplayText.partitions(group.partitions().size())
                                    + (hasHiddenTopics
                                            ? " (hidden topics were not checked)"
                                            : "")));
        }
        givenUp().ifPresent(findings::add);
        return findings;
    }

    /// Returns the state of one record, followed by what holds up its partition.
    public List<Finding> ofRecord(TopicIdPartition partition, ShareResult.Inspected record) {
        var findings = new ArrayList<>(List.of(state(record)));
        if (record.state() != ShareResult.RecordState.FINISHED) {
            findings.addAll(
                    obstacles(select(group.partitions(), each -> each.id().equals(partition))));
        }
        return findings;
    }

    private static Finding state(ShareResult.Inspected record) {
        var remaining = DisplayText.duration(record.remainingMs());
        int count = record.deliveryCount();
        return switch (record.state()) {
            case NOT_STARTED ->
                    finding(
                            HealthCode.SHARE_RECORD_NOT_REACHED,
                            "the group has not started to read this partition");
            case NOT_ADMITTED ->
                    finding(HealthCode.SHARE_RECORD_NOT_REACHED, "the group has not read this far");
            case AVAILABLE ->
                    finding(
                            HealthCode.SHARE_RECORD_AVAILABLE,
                            "the record is ready for delivery "
                                    + (count + 1)
                                    + ", and waits for a member to request it");
            case BLOCKED -> {
                long offset = record.blockingOffset().orElseThrow();
                yield finding(
                                HealthCode.SHARE_RECORD_BLOCKED,
                                "the record waits for offset "
                                        + offset
                                        + ", which has the same key")
                        .withMeasure(Measure.OFFSET, offset);
            }
            case ACQUIRED ->
                    finding(
                                    HealthCode.SHARE_RECORD_ACQUIRED,
                                    "member %s holds delivery %d; its lock expires in %s"
                                            .formatted(
                                                    DisplayText.shellQuote(record.memberId()),
                                                    count,
                                                    remaining))
                            .withMeasure(Measure.DURATION_MS, record.remainingMs());
            case DELAYED ->
                    finding(
                                    HealthCode.SHARE_RECORD_DELAYED,
                                    "the record was released; delivery %d is possible in %s"
                                            .formatted(count + 1, remaining))
                            .withMeasure(Measure.DURATION_MS, record.remainingMs());
            case ARCHIVING ->
                    finding(
                            HealthCode.SHARE_RECORD_ARCHIVING,
                            "the record was given up, and waits for the dead-letter topic");
            case FINISHED ->
                    finding(
                            HealthCode.SHARE_RECORD_FINISHED,
                            "the record was accepted, given up, filtered out or removed, or"
                                + " precedes the group's start; the group does not store which");
        };
    }

    private List<Finding> obstacles(List<PartitionState> partitions) {
        var findings = new ArrayList<Finding>();
        partitions.stream()
                .flatMap(each -> PartitionLossFinding.of(image, each.topic(), each.id()).stream())
                .findFirst()
                .ifPresent(findings::add);
        PartitionLossFinding.ofRecovery(image).ifPresent(findings::add);
        recordsFailing(partitions).ifPresent(findings::add);
        expiring(partitions).ifPresent(findings::add);
        var failing =
                select(
                        partitions,
                        each ->
                                each.counts().archiving() > 0
                                        && !each.deadLetterFailure().isEmpty());
        if (!failing.isEmpty()) {
            findings.add(deadLettersFailing(failing));
        }
        var unreadable = select(partitions, each -> !each.scanFailure().isEmpty());
        if (!unreadable.isEmpty()) {
            var first = unreadable.getFirst();
            var command = DisplayText.command("weir explain partition", first.topic());
            findings.add(
                    finding(
                                    HealthCode.GROUP_PARTITIONS_UNAVAILABLE,
                                    "cannot read " + names(unreadable) + ": " + first.scanFailure())
                            .withCommand(command + " " + first.id().partition()));
        }
        for (var limit : Limit.values()) {
            var paused = select(partitions, each -> each.limit() == limit);
            if (limit != Limit.NONE && !paused.isEmpty()) {
                findings.add(limitReached(limit, names(paused)));
            }
        }
        if (group.members().isEmpty()) {
            findings.add(
                    finding(HealthCode.SHARE_NO_MEMBERS, "the share group has no members")
                            .withAdvice("start a worker; it will receive the unfinished records"));
        }
        return findings;
    }

    private Optional<Finding> recordsFailing(List<PartitionState> partitions) {
        var failing = select(partitions, each -> each.failing().count() > 0);
        if (failing.isEmpty()) {
            return Optional.empty();
        }
        var first = failing.getFirst();
        long offset = first.failing().firstOffset();
        long records = failing.stream().mapToLong(each -> each.failing().count()).sum();
        var cause =
                "deliveries keep failing for %s of %s; the first is offset %d of %s"
                        .formatted(
                                DisplayText.records(records),
                                names(failing),
                                offset,
                                names(List.of(first)));
        var giveUp = giveUpCommand(group.name(), first.topic(), first.id().partition(), offset);
        return Optional.of(
                finding(HealthCode.SHARE_RECORDS_FAILING, cause)
                        .withAdvice(
                                "the group keeps retrying; fix the handler, set a dead-letter"
                                        + " topic, or give up the record with: "
                                        + giveUp)
                        .withMeasure(Measure.RECORDS, records)
                        .withMeasure(Measure.OFFSET, offset));
    }

    private Optional<Finding> expiring(List<PartitionState> partitions) {
        var atRisk = select(partitions, each -> expiryWarning(each).isPresent());
        if (atRisk.isEmpty()) {
            return Optional.empty();
        }
        var first = atRisk.getFirst();
        var cause =
                "retention will soon remove unfinished records of %s; in %s, %s"
                        .formatted(
                                names(atRisk),
                                names(List.of(first)),
                                expiryWarning(first).orElseThrow());
        return Optional.of(
                finding(HealthCode.GROUP_RECORDS_EXPIRING, cause)
                        .withAdvice("process them, or raise the topic's retention"));
    }

    private Optional<String> expiryWarning(PartitionState partition) {
        return Optional.ofNullable(backlogs.get(partition.id())).flatMap(Backlog::expiryWarning);
    }

    private Finding deadLettersFailing(List<PartitionState> partitions) {
        long records = partitions.stream().mapToLong(each -> each.counts().archiving()).sum();
        var cause =
                "cannot write the dead letters for %s of %s%s: %s"
                        .formatted(
                                DisplayText.records(records),
                                names(partitions),
                                deadLetterTopic.isEmpty() ? "" : " to " + deadLetterTopic,
                                partitions.getFirst().deadLetterFailure());
        return finding(HealthCode.SHARE_DEAD_LETTERS_FAILING, cause)
                .withAdvice("remove the cause; the group keeps the records and retries")
                .withMeasure(Measure.RECORDS, records);
    }

    private static Finding limitReached(Limit limit, String partitions) {
        return switch (limit) {
            case LOCKS ->
                    paused(partitions, "the members hold the maximum number of locks")
                            .withAdvice(
                                    "acknowledge sooner, or raise"
                                            + " share.partition.max.record.locks");
            case PENDING_RECORDS ->
                    paused(partitions, "too many records are delayed, blocked or archiving")
                            .withAdvice(
                                    "fix the failing records, or raise"
                                            + " share.partition.max.pending.records");
            case MEMORY ->
                    paused(partitions, "they have used up their share of the coordinator's memory")
                            .withAdvice(
                                    "fix the failing records or the blocked keys, acknowledge"
                                            + " sooner, or increase WEIR_HEAP");
            case DISK ->
                    paused(partitions, "the disk that stores the group's state is full")
                            .withAdvice("free space on it; until then, the group delivers slowly")
                            .withCommand("weir cluster health");
            case ORDERING_CHANGE ->
                    paused(
                            partitions,
                            "order per key was turned on, and the group is reading the keys of its"
                                    + " unfinished records");
            case NONE -> throw new IllegalArgumentException("no limit is reached");
        };
    }

    private static Finding paused(String partitions, String cause) {
        return finding(
                HealthCode.SHARE_LIMIT_REACHED,
                "new records of " + partitions + " are held back: " + cause);
    }

    private Optional<Finding> removed() {
        long records = sum(this::removedRecords);
        var cause = "up to " + DisplayText.records(records) + " left the log unfinished";
        return counted(HealthCode.GROUP_RECORDS_REMOVED, records, cause)
                .map(
                        finding ->
                                finding.withAdvice(
                                        "add workers, or raise the topic's retention, unless an"
                                                + " unclean election lost the records"));
    }

    /// Includes the records that the group will find missing when it next reads.
    private long removedRecords(PartitionState partition) {
        var backlog = backlogs.get(partition.id());
        return partition.totals().removed()
                + (backlog == null
                        ? 0
                        : Math.max(0, backlog.logStartOffset() - partition.nextOffset()));
    }

    private Optional<Finding> backlog() {
        long records =
                sum(
                        each -> {
                            var backlog = backlogs.get(each.id());
                            return backlog == null ? each.counts().unfinished() : backlog.lag();
                        });
        return counted(
                HealthCode.SHARE_BACKLOG,
                records,
                "%s to finish, including %d acquired, %d delayed and %d blocked by their key"
                        .formatted(
                                DisplayText.records(records),
                                sum(each -> each.counts().acquired()),
                                sum(each -> each.counts().delayed()),
                                sum(each -> each.counts().blocked())));
    }

    private Optional<Finding> givenUp() {
        long copied = sum(each -> each.totals().deadLettered());
        long discarded = sum(each -> each.totals().discarded());
        return counted(
                        HealthCode.SHARE_RECORDS_GIVEN_UP,
                        copied + discarded,
                        "the group has given up %s: %d with a dead letter, and %d without"
                                .formatted(
                                        DisplayText.records(copied + discarded), copied, discarded))
                .map(
                        finding ->
                                discarded > 0 && deadLetterTopic.isEmpty()
                                        ? finding.withAdvice(
                                                "set a dead-letter topic to keep such records")
                                        : finding);
    }

    private long sum(ToLongFunction<PartitionState> value) {
        return group.partitions().stream().mapToLong(value).sum();
    }

    private static List<PartitionState> select(
            List<PartitionState> partitions, Predicate<PartitionState> condition) {
        return partitions.stream().filter(condition).toList();
    }

    private static String names(List<PartitionState> partitions) {
        return DisplayText.abbreviatedList(
                partitions.stream()
                        .map(each -> each.topic() + "-" + each.id().partition())
                        .toList());
    }

    private static Optional<Finding> counted(HealthCode code, long records, String cause) {
        return records == 0
                ? Optional.empty()
                : Optional.of(finding(code, cause).withMeasure(Measure.RECORDS, records));
    }

    private static Finding finding(HealthCode code, String cause) {
        return Finding.of(code, List.of(), cause);
    }
}
