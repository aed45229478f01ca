// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.text.DisplayText;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ReplicasChanged;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Summarizes the leader and ISR changes in one metadata batch as a single sentence for the
/// metadata history, regardless of the number of partitions.
final class PartitionChangeSummary {

    private static final int MAX_NAMES_IN_TEXT = 2;
    private static final int MAX_NAMES_IN_DETAIL = 50;

    private final List<String> isrShrunk = new ArrayList<>();
    private final List<String> isrExpanded = new ArrayList<>();
    private final List<String> leaderChanged = new ArrayList<>();
    private final List<String> leaderless = new ArrayList<>();
    private final TreeSet<String> topics = new TreeSet<>();
    private final TreeSet<Integer> removedReplicas = new TreeSet<>();
    private final TreeSet<Integer> addedReplicas = new TreeSet<>();
    private final TreeSet<Integer> leaders = new TreeSet<>();

    private PartitionChangeSummary() {}

    static Optional<ChangeDescription> of(
            List<MetadataRecord> records, MetadataHistoryEntry change) {
        var summary = new PartitionChangeSummary();
        for (var record : records) {
            var id =
                    switch (record) {
                        case PartitionChanged changed ->
                                new TopicIdPartition(changed.topicId(), changed.partition());
                        case ReplicasChanged changed ->
                                new TopicIdPartition(changed.topicId(), changed.partition());
                        default -> null;
                    };
            if (id != null) {
                var name = ChangeDescription.name(id.topicId(), change);
                var before = change.before().topics().partition(id);
                var after = change.after().topics().partition(id);
                if (name.isPresent() && before.isPresent() && after.isPresent()) {
                    summary.add(
                            name.get(),
                            name.get() + "-" + id.partition(),
                            before.get(),
                            after.get());
                }
            }
        }
        return summary.text()
                .map(
                        text ->
                                new ChangeDescription(
                                        text,
                                        summary.detail(),
                                        List.copyOf(summary.topics),
                                        summary.nodes()));
    }

    private void add(String topic, String name, PartitionState before, PartitionState after) {
        boolean isRelevant = false;
        if (!before.leader().equals(after.leader())) {
            isRelevant = true;
            if (after.leader().isPresent()) {
                leaderChanged.add(name);
                leaders.add(after.leader().getAsInt());
            } else {
                leaderless.add(name);
            }
        }
        // ISR changes of internal topics would only clutter the history, and so would those
        // that are normal steps of a reassignment.
        boolean isInternal = TopicNameValidator.isInternal(topic);
        for (int node : before.isr()) {
            if (!isInternal && !after.isr().contains(node) && after.replicas().contains(node)) {
                isrShrunk.add(name);
                removedReplicas.add(node);
                isRelevant = true;
            }
        }
        for (int node : after.isr()) {
            if (!isInternal
                    && !before.isr().contains(node)
                    && !after.addedReplicas().contains(node)) {
                isrExpanded.add(name);
                addedReplicas.add(node);
                isRelevant = true;
            }
        }
        if (isRelevant) {
            topics.add(topic);
        }
    }

    /// Names the partitions, if the text has only their number.
    private String detail() {
        var names =
                Stream.of(leaderless, leaderChanged, isrShrunk, isrExpanded)
                        .flatMap(List::stream)
                        .distinct()
                        .toList();
        if (names.size() <= MAX_NAMES_IN_TEXT) {
            return "";
        }
        int unlisted = names.size() - MAX_NAMES_IN_DETAIL;
        return names.stream()
                .limit(MAX_NAMES_IN_DETAIL)
                .collect(
                        Collectors.joining(
                                ", ", "", unlisted > 0 ? " and " + unlisted + " more" : ""));
    }

    private List<Integer> nodes() {
        var nodes = new TreeSet<>(removedReplicas);
        nodes.addAll(addedReplicas);
        nodes.addAll(leaders);
        return List.copyOf(nodes);
    }

    private Optional<String> text() {
        if (!leaderless.isEmpty()) {
            return Optional.of(partitions(leaderless) + " went offline (no leader)");
        }
        if (!leaderChanged.isEmpty()) {
            return Optional.of(
                    DisplayText.capitalize(DisplayText.nodes(leaders))
                            + (leaders.size() == 1 ? " now leads " : " now lead ")
                            + partitions(leaderChanged));
        }
        if (!isrShrunk.isEmpty()) {
            return Optional.of(
                    DisplayText.capitalize(DisplayText.nodes(removedReplicas))
                            + " left the ISR of "
                            + partitions(isrShrunk));
        }
        if (!isrExpanded.isEmpty()) {
            return Optional.of(
                    DisplayText.capitalize(DisplayText.nodes(addedReplicas))
                            + " joined the ISR of "
                            + partitions(isrExpanded));
        }
        return Optional.empty();
    }

    private static String partitions(List<String> names) {
        return names.size() <= MAX_NAMES_IN_TEXT
                ? String.join(" and ", names)
                : DisplayText.partitions((int) names.stream().distinct().count());
    }
}
