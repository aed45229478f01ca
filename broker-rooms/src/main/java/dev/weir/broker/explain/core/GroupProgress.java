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
final class GroupProgress {

    /// Clients commit every few seconds while they read: who has not for so long is stuck.
    static final long STUCK_MS = 60_000;

    private static final Comparator<Place> MOST_UNREAD =
            Comparator.comparingLong(Place::unread).reversed().thenComparing(Place::name);

    private final GroupFacts facts;
    private final List<Place> silent = new ArrayList<>();
    private final List<Place> cutOff = new ArrayList<>();
    private final List<Place> unowned = new ArrayList<>();
    private final List<Place> behind = new ArrayList<>();

    /// A partition.
    ///
    /// @param unread records, at most: offsets may be missing between them
    /// @param removed records that the log lost before the group read them, at most
    private record Place(
            TopicIdPartition partition,
            String name,
            @Nullable CommittedOffset committed,
            long unread,
            long removed) {

        String withUnread() {
            return name + " (" + unread + ")";
        }
    }

    private GroupProgress(GroupFacts facts) {
        this.facts = facts;
    }

    static GroupProgress of(GroupFacts facts) {
        var progress = new GroupProgress(facts);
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
            silent.add(new Place(partition, name, committed, 0, 0));
            return;
        }
        if (committed == null) {
            // The lag is unknown: members may have started at the end of the log.
            return;
        }
        long removed = bounds.logStartOffset() - committed.offset();
        var place = new Place(partition, name, committed, bounds.lag(committed.offset()), removed);
        if (place.removed > 0) {
            cutOff.add(place);
        }
        if (place.unread > 0) {
            (isOwned ? behind : unowned).add(place);
        }
    }

    List<Finding> findings() {
        var findings = new ArrayList<Finding>();
        if (!silent.isEmpty()) {
            findings.add(ofSilent());
        }
        if (!cutOff.isEmpty()) {
            findings.add(ofCutOff());
        }
        if (!unowned.isEmpty()) {
            findings.add(ofUnowned());
        }
        if (!behind.isEmpty()) {
            findings.add(ofBehind());
        }
        return findings;
    }

    private Finding ofSilent() {
        silent.sort(Comparator.comparing(Place::name));
        return Finding.of(
                        FindingCode.GROUP_PARTITIONS_UNAVAILABLE,
                        List.of(),
                        "nobody says what can be read of "
                                + Words.some(silent.stream().map(Place::name).toList())
                                + ": there is no leader, or it does not know its high watermark"
                                + " yet")
                .advising("this says why")
                .commanding(explain("partition", silent.getFirst().partition));
    }

    private Finding ofCutOff() {
        var first = cutOff.getFirst();
        long offset = first.committed == null ? 0 : first.committed.offset();
        return Finding.of(
                        FindingCode.GROUP_RECORDS_REMOVED,
                        List.of(),
                        "records were removed before the group read them: "
                                + Words.some(
                                        cutOff.stream()
                                                .map(p -> p.name + " (up to " + p.removed + ")")
                                                .toList()))
                .advising(
                        "let the topic keep its records for longer than the group may be behind;"
                                + " this says what removed them")
                .commanding(explain("record", first.partition) + " " + offset)
                .measuring(Measure.RECORDS, cutOff.stream().mapToLong(Place::removed).sum());
    }

    private Finding ofUnowned() {
        var finding =
                Finding.of(
                                FindingCode.GROUP_LAG_WITHOUT_CONSUMER,
                                List.of(),
                                unread(unowned) + "; no member has " + themOf(unowned))
                        .measuring(Measure.RECORDS, sum(unowned));
        if (facts.group().members().isEmpty()) {
            return finding.advising("start a member");
        }
        boolean isWanted =
                unowned.stream()
                        .anyMatch(place -> facts.group().subscribed().contains(place.partition));
        return finding.advising(
                isWanted
                        ? "ask again: members are being given partitions"
                        : "no member subscribes to the topic any more; have one do so, if it is"
                                + " still to be read");
    }

    private Finding ofBehind() {
        long nowMs = facts.now().wallMs();
        long quietMs =
                behind.stream()
                        .mapToLong(
                                p -> p.committed == null ? 0 : nowMs - p.committed.committedAtMs())
                        .max()
                        .orElse(0);
        var finding =
                Finding.of(FindingCode.GROUP_LAG, List.of(), unread(behind) + lastCommit(quietMs))
                        .measuring(Measure.RECORDS, sum(behind))
                        .measuring(Measure.DURATION_MS, Math.max(0, quietMs));
        return finding.advising(
                        quietMs < STUCK_MS
                                ? "ask again: if it grows, start more members, up to one a"
                                        + " partition, or have them handle records faster"
                                : "look at the members that have them: they hang, fail at a record"
                                        + " again and again, or do not commit; this shows who they"
                                        + " are")
                .commanding(
                        quietMs < STUCK_MS
                                ? ""
                                : "weir group describe " + Words.argument(facts.group().name()));
    }

    private static String lastCommit(long quietMs) {
        return quietMs < STUCK_MS
                ? "; members commit as they read"
                : "; the last commit there is up to " + Words.time(quietMs) + " old";
    }

    private static String unread(List<Place> places) {
        places.sort(MOST_UNREAD);
        long sum = sum(places);
        return Words.records(sum)
                + (sum == 1 ? " is" : " are")
                + " unread in "
                + Words.some(places.stream().map(Place::withUnread).toList());
    }

    private static String themOf(List<Place> places) {
        return places.size() == 1 ? "this partition" : "these partitions";
    }

    private static long sum(List<Place> places) {
        return places.stream().mapToLong(Place::unread).sum();
    }

    private String explain(String what, TopicIdPartition partition) {
        var topic = facts.image().topics().topic(partition.topicId()).orElseThrow();
        return "weir explain " + what + " " + topic.name() + " " + partition.partition();
    }
}
