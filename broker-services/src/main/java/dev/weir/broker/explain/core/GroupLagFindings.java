// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.explain.core.Finding.Measure;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// How far a group got in its partitions, and what keeps it.
final class GroupLagFindings {

    /// Clients commit every few seconds while they read: who has not for so long is stuck.
    static final long STALL_THRESHOLD_MS = 60_000;

    private static final Comparator<PartitionLag> BY_LAG_DESCENDING =
            Comparator.comparingLong(PartitionLag::lag)
                    .reversed()
                    .thenComparing(PartitionLag::name);

    private final GroupFacts facts;
    private final List<PartitionLag> withoutBounds = new ArrayList<>();
    private final List<PartitionLag> outOfRange = new ArrayList<>();
    private final List<PartitionLag> unowned = new ArrayList<>();
    private final List<PartitionLag> lagging = new ArrayList<>();

    /// A partition.
    ///
    /// @param lag records, at most: offsets may be missing between them
    /// @param removed records that the log lost before the group read them, at most
    private record PartitionLag(
            TopicIdPartition partition,
            String name,
            @Nullable CommittedOffset committed,
            long lag,
            long removed) {

        String nameWithLag() {
            return name + " (" + lag + ")";
        }
    }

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

    /// `orders-3`; empty if the topic is deleted.
    static Optional<String> name(GroupFacts facts, TopicIdPartition partition) {
        return facts.image()
                .topics()
                .topic(partition.topicId())
                .map(topic -> topic.name() + "-" + partition.partition());
    }

    private void add(TopicIdPartition partition, String name, boolean isOwned) {
        var committed = facts.group().offsets().get(partition);
        var bounds = facts.bounds().get(partition);
        if (bounds == null) {
            withoutBounds.add(new PartitionLag(partition, name, committed, 0, 0));
            return;
        }
        if (committed == null) {
            // The lag is unknown: members may have started at the end of the log.
            return;
        }
        long removed = bounds.logStartOffset() - committed.offset();
        var entry =
                new PartitionLag(
                        partition, name, committed, bounds.lag(committed.offset()), removed);
        if (entry.removed > 0) {
            outOfRange.add(entry);
        }
        if (entry.lag > 0) {
            (isOwned ? lagging : unowned).add(entry);
        }
    }

    List<Finding> findings() {
        var findings = new ArrayList<Finding>();
        if (!withoutBounds.isEmpty()) {
            findings.add(unknownBoundsFinding());
        }
        if (!outOfRange.isEmpty()) {
            findings.add(outOfRangeFinding());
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
                        FindingCode.GROUP_PARTITIONS_UNAVAILABLE,
                        List.of(),
                        "nobody says what can be read of "
                                + FindingText.abbreviatedList(
                                        withoutBounds.stream().map(PartitionLag::name).toList())
                                + ": there is no leader, or it does not know its high watermark"
                                + " yet")
                .withAdvice("this says why")
                .withCommand(explainCommand("partition", withoutBounds.getFirst().partition));
    }

    private Finding outOfRangeFinding() {
        var first = outOfRange.getFirst();
        long offset = first.committed == null ? 0 : first.committed.offset();
        return Finding.of(
                        FindingCode.GROUP_RECORDS_REMOVED,
                        List.of(),
                        "records were removed before the group read them: "
                                + FindingText.abbreviatedList(
                                        outOfRange.stream()
                                                .map(p -> p.name + " (up to " + p.removed + ")")
                                                .toList()))
                .withAdvice(
                        "let the topic keep its records for longer than the group may be behind;"
                                + " this says what removed them")
                .withCommand(explainCommand("record", first.partition) + " " + offset)
                .withMeasure(
                        Measure.RECORDS,
                        outOfRange.stream().mapToLong(PartitionLag::removed).sum());
    }

    private Finding unownedFinding() {
        var finding =
                Finding.of(
                                FindingCode.GROUP_LAG_WITHOUT_CONSUMER,
                                List.of(),
                                describeLag(unowned)
                                        + "; no member has "
                                        + partitionsPhrase(unowned))
                        .withMeasure(Measure.RECORDS, totalLag(unowned));
        if (facts.group().members().isEmpty()) {
            return finding.withAdvice("start a member");
        }
        boolean isSubscribed =
                unowned.stream()
                        .anyMatch(entry -> facts.group().subscribed().contains(entry.partition));
        return finding.withAdvice(
                isSubscribed
                        ? "ask again: members are being given partitions"
                        : "no member subscribes to the topic any more; have one do so, if it is"
                                + " still to be read");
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
                                FindingCode.GROUP_LAG,
                                List.of(),
                                describeLag(lagging) + lastCommit(commitAgeMs))
                        .withMeasure(Measure.RECORDS, totalLag(lagging))
                        .withMeasure(Measure.DURATION_MS, Math.max(0, commitAgeMs));
        return finding.withAdvice(
                        commitAgeMs < STALL_THRESHOLD_MS
                                ? "ask again: if it grows, start more members, up to one a"
                                        + " partition, or have them handle records faster"
                                : "look at the members that have them: they hang, fail at a record"
                                        + " again and again, or do not commit; this shows who they"
                                        + " are")
                .withCommand(
                        commitAgeMs < STALL_THRESHOLD_MS
                                ? ""
                                : "weir group describe "
                                        + FindingText.shellQuote(facts.group().name()));
    }

    private static String lastCommit(long commitAgeMs) {
        return commitAgeMs < STALL_THRESHOLD_MS
                ? "; members commit as they read"
                : "; the last commit there is up to " + FindingText.duration(commitAgeMs) + " old";
    }

    private static String describeLag(List<PartitionLag> entries) {
        entries.sort(BY_LAG_DESCENDING);
        long sum = totalLag(entries);
        return FindingText.records(sum)
                + (sum == 1 ? " is" : " are")
                + " unread in "
                + FindingText.abbreviatedList(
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
        return "weir explain " + subcommand + " " + topic.name() + " " + partition.partition();
    }
}
