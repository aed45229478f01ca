// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.SkipTracker;
import dev.weir.broker.service.group.core.SkippedRange;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.TopicImage;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Diagnoses a consumer group's lag: finds partitions that are lagging, have no consumer, are
/// unavailable, or lost records before the group consumed them.
final class GroupLagFindings {

    /// Consumers commit every few seconds, so a lagging partition without a commit for this long is
    /// considered stalled.
    static final long STALL_THRESHOLD_MS = 60_000;

    private static final Comparator<PartitionLag> BY_LAG_DESCENDING =
            Comparator.comparingLong(PartitionLag::lag)
                    .reversed()
                    .thenComparing(PartitionLag::name);

    private final GroupFacts facts;
    private final List<PartitionLag> withoutBounds = new ArrayList<>();
    private final List<Skip> skips = new ArrayList<>();
    private final List<PartitionLag> unowned = new ArrayList<>();
    private final List<PartitionLag> lagging = new ArrayList<>();

    /// The partitions that are read up to an open transaction, with the records behind it as lag.
    private final List<PartitionLag> blocked = new ArrayList<>();

    /// The lag of one partition. The counts are upper bounds, because offsets can have gaps.
    ///
    /// @param lag the number of records that the group has not consumed
    private record PartitionLag(
            TopicIdPartition partition,
            String name,
            @Nullable CommittedOffset committed,
            long lag) {

        String nameWithLag() {
            return name + " (" + lag + ")";
        }
    }

    private record Skip(TopicIdPartition partition, String name, SkippedRange range) {}

    private GroupLagFindings(GroupFacts facts) {
        this.facts = facts;
    }

    static GroupLagFindings of(GroupFacts facts) {
        var progress = new GroupLagFindings(facts);
        var owners = facts.group().owners();
        for (var partition : facts.group().partitions()) {
            name(facts, partition)
                    .ifPresent(
                            name -> progress.add(partition, name, owners.containsKey(partition)));
        }
        return progress;
    }

    /// Returns a partition name such as `orders-3`, or empty if the topic is deleted or hidden.
    static Optional<String> name(GroupFacts facts, TopicIdPartition partition) {
        return facts.image()
                .topics()
                .topic(partition.topicId())
                .map(TopicImage::name)
                .filter(facts.visibility().topics())
                .map(topic -> topic + "-" + partition.partition());
    }

    private void add(TopicIdPartition partition, String name, boolean isOwned) {
        var committed = facts.group().offsets().get(partition);
        var bounds = facts.bounds().get(partition);
        if (committed != null) {
            long logStart = bounds == null ? 0 : bounds.logStartOffset();
            var range = SkipTracker.skipped(facts.image(), partition, committed, logStart);
            if (!range.isEmpty()) {
                skips.add(new Skip(partition, name, range));
            }
        }
        if (bounds == null) {
            withoutBounds.add(new PartitionLag(partition, name, committed, 0));
            return;
        }
        if (committed == null) {
            // The lag is unknown: members may have started at the end of the log.
            return;
        }
        long position =
                facts.fullyRead().contains(partition)
                        ? bounds.lastStableOffset()
                        : committed.offset();
        var entry = new PartitionLag(partition, name, committed, bounds.lag(position));
        if (entry.lag > 0) {
            (isOwned ? lagging : unowned).add(entry);
        } else if (position == bounds.lastStableOffset() && position < bounds.highWatermark()) {
            blocked.add(
                    new PartitionLag(
                            partition, name, committed, bounds.highWatermark() - position));
        }
    }

    /// Returns the finding for partitions in which the group waits for an open transaction.
    Optional<Finding> transactionFinding() {
        if (blocked.isEmpty()) {
            return Optional.empty();
        }
        blocked.sort(BY_LAG_DESCENDING);
        return Optional.of(
                Finding.of(
                                HealthCode.GROUP_WAITS_FOR_TRANSACTION,
                                List.of(),
                                "the group has read up to an open transaction, which holds back "
                                        + DisplayText.records(totalLag(blocked))
                                        + " in "
                                        + DisplayText.abbreviatedList(
                                                blocked.stream()
                                                        .map(PartitionLag::nameWithLag)
                                                        .toList()))
                        .withAdvice("if this lasts, check which transaction it is")
                        .withCommand(explainCommand("partition", blocked.getFirst().partition))
                        .withMeasure(Measure.RECORDS, totalLag(blocked)));
    }

    List<Finding> findings() {
        var findings = new ArrayList<Finding>();
        if (!withoutBounds.isEmpty()) {
            findings.add(unknownBoundsFinding());
        }
        if (!skips.isEmpty()) {
            findings.add(skipFinding());
        }
        if (!unowned.isEmpty()) {
            findings.add(unownedFinding());
        }
        if (!lagging.isEmpty()) {
            findings.add(lagFinding());
        }
        return findings;
    }

    private Finding unknownBoundsFinding() {
        withoutBounds.sort(Comparator.comparing(PartitionLag::name));
        return Finding.of(
                        HealthCode.GROUP_PARTITIONS_UNAVAILABLE,
                        List.of(),
                        "the end offset of "
                                + DisplayText.abbreviatedList(
                                        withoutBounds.stream().map(PartitionLag::name).toList())
                                + " is unknown: there is no leader, or the leader has not"
                                + " established its high watermark yet")
                .withAdvice("check why the partition is unavailable")
                .withCommand(explainCommand("partition", withoutBounds.getFirst().partition));
    }

    private Finding skipFinding() {
        var first = skips.getFirst();
        return Finding.of(
                        HealthCode.GROUP_RECORDS_REMOVED,
                        List.of(),
                        "records were removed before the group committed them: "
                                + DisplayText.abbreviatedList(
                                        skips.stream()
                                                .map(p -> p.range.describe() + " of " + p.name)
                                                .toList()))
                .withAdvice(
                        "a Kafka consumer that resets to the latest offset also skips the retained"
                            + " records after them, which a reset of the offsets delivers again; if"
                            + " retention removed them, raise it above the group's maximum lag; a"
                            + " reset or 'weir cluster acknowledge-loss' ends this report")
                .withCommand(
                        explainCommand("record", first.partition) + " " + first.range.startOffset())
                .withMeasure(
                        Measure.RECORDS, skips.stream().mapToLong(p -> p.range.records()).sum());
    }

    private Finding unownedFinding() {
        var finding =
                Finding.of(
                                HealthCode.GROUP_LAG_WITHOUT_CONSUMER,
                                List.of(),
                                describeLag(unowned)
                                        + "; no member owns "
                                        + partitionsPhrase(unowned))
                        .withMeasure(Measure.RECORDS, totalLag(unowned));
        if (facts.group().members().isEmpty()) {
            return finding.withAdvice("start a consumer");
        }
        boolean isSubscribed =
                unowned.stream()
                        .anyMatch(entry -> facts.group().subscribed().contains(entry.partition));
        return finding.withAdvice(
                isSubscribed
                        ? "check again shortly: a rebalance is in progress"
                        : "no member subscribes to the topic any more; subscribe a member if the"
                                + " topic should still be consumed");
    }

    private Finding lagFinding() {
        long nowMs = facts.now().wallMs();
        long commitAgeMs =
                lagging.stream()
                        .mapToLong(
                                p -> p.committed == null ? 0 : nowMs - p.committed.committedAtMs())
                        .max()
                        .orElse(0);
        var finding =
                Finding.of(
                                HealthCode.GROUP_LAG,
                                List.of(),
                                describeLag(lagging) + lastCommit(commitAgeMs))
                        .withMeasure(Measure.RECORDS, totalLag(lagging))
                        .withMeasure(Measure.DURATION_MS, Math.max(0, commitAgeMs));
        return finding.withAdvice(
                        commitAgeMs < STALL_THRESHOLD_MS
                                ? "check again later; if the lag grows, start more consumers (up to"
                                        + " one per partition) or speed up their processing"
                                : "check the members that own these partitions: they may be stuck,"
                                        + " failing repeatedly on a record, or not committing")
                .withCommand(
                        commitAgeMs < STALL_THRESHOLD_MS
                                ? ""
                                : DisplayText.command("weir group describe", facts.group().name()));
    }

    private static String lastCommit(long commitAgeMs) {
        return commitAgeMs < STALL_THRESHOLD_MS
                ? "; members are committing offsets"
                : "; the last commit was up to " + DisplayText.duration(commitAgeMs) + " ago";
    }

    private static String describeLag(List<PartitionLag> entries) {
        entries.sort(BY_LAG_DESCENDING);
        long sum = totalLag(entries);
        return "the group has a lag of "
                + DisplayText.records(sum)
                + " in "
                + DisplayText.abbreviatedList(
                        entries.stream().map(PartitionLag::nameWithLag).toList());
    }

    private static String partitionsPhrase(List<PartitionLag> entries) {
        return entries.size() == 1 ? "this partition" : "these partitions";
    }

    private static long totalLag(List<PartitionLag> entries) {
        return entries.stream().mapToLong(PartitionLag::lag).sum();
    }

    private String explainCommand(String subcommand, TopicIdPartition partition) {
        var topic = facts.image().topics().topic(partition.topicId()).orElseThrow();
        return DisplayText.command("weir explain " + subcommand, topic.name())
                + " "
                + partition.partition();
    }
}
