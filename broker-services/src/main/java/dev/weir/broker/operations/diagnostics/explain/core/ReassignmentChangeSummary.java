// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ReplicasChanged;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Describes partition reassignments for the metadata history, the list of cluster changes that
/// operators can read. The [ReplicasChanged] records of one metadata batch become one sentence.
///
/// Balancing a cluster can produce thousands of batches, which would flood the history. A batch is
/// therefore described only if it starts or cancels a reassignment, finishes a topic's last
/// reassignment, or changes a leader.
final class ReassignmentChangeSummary {

    private record Change(
            TopicImage topic, int partition, PartitionState before, PartitionState after) {

        String name() {
            return topic.name() + "-" + partition;
        }

        boolean hasNewTarget() {
            return !after.finalReplicas().equals(before.finalReplicas());
        }

        /// A cancel makes the original replicas the target.
        boolean isCancel() {
            return after.finalReplicas().equals(before.originalReplicas());
        }

        String replicasText() {
            return "from " + ids(before.originalReplicas()) + " to " + ids(after.finalReplicas());
        }
    }

    private ReassignmentChangeSummary() {}

    static Optional<ChangeDescription> of(String actor, MetadataHistoryEntry entry) {
        var changes = changes(entry);
        var requested = changes.stream().filter(Change::hasNewTarget).toList();
        if (!requested.isEmpty()) {
            return Optional.of(request(actor, requested));
        }
        var completed =
                changes.stream()
                        .filter(change -> !change.after.isReassigning() && !change.isCancel())
                        .toList();
        var finishedTopics =
                topics(completed).stream()
                        .filter(
                                name ->
                                        entry
                                                .after()
                                                .topics()
                                                .topic(name)
                                                .orElseThrow()
                                                .partitions()
                                                .stream()
                                                .noneMatch(PartitionState::isReassigning))
                        .toList();
        var leaders = PartitionChangeSummary.of(entry.batch().records(), entry);
        if (finishedTopics.isEmpty()) {
            return leaders;
        }
        return Optional.of(
                new ChangeDescription(
                        "The reassignment of "
                                + (finishedTopics.size() == 1 ? "topic " : "topics ")
                                + DisplayText.abbreviatedList(finishedTopics)
                                + " finished",
                        leaders.map(each -> DisplayText.sentence(each.text())).orElse(""),
                        finishedTopics,
                        nodes(completed)));
    }

    private static List<Change> changes(MetadataHistoryEntry entry) {
        var changes = new ArrayList<Change>();
        for (var record : entry.batch().records()) {
            if (record instanceof ReplicasChanged(var topicId, int partition, var after)) {
                var topic = entry.before().topics().topic(topicId);
                if (topic.isPresent()) {
                    var before = topic.get().partitions().get(partition);
                    changes.add(new Change(topic.get(), partition, before, after));
                }
            }
        }
        return changes;
    }

    private static ChangeDescription request(String actor, List<Change> changes) {
        var topics = topics(changes);
        var partitions =
                changes.size() == 1
                        ? changes.getFirst().name()
                        : DisplayText.partitions(changes.size())
                                + " of "
                                + (topics.size() == 1
                                        ? topics.getFirst()
                                        : topics.size() + " topics");
        if (changes.stream().allMatch(Change::isCancel)) {
            return new ChangeDescription(
                    actor + " cancelled the reassignment of " + partitions,
                    "",
                    topics,
                    nodes(changes));
        }
        var text =
                actor
                        + (changes.stream().anyMatch(change -> change.after.isReassigning())
                                ? " started reassigning "
                                : " reassigned ")
                        + partitions;
        if (changes.size() == 1) {
            return new ChangeDescription(
                    text + " " + changes.getFirst().replicasText(), "", topics, nodes(changes));
        }
        var examples =
                changes.stream()
                        .map(change -> change.name() + " " + change.replicasText())
                        .toList();
        return new ChangeDescription(
                text, DisplayText.abbreviatedList(examples) + ".", topics, nodes(changes));
    }

    private static List<String> topics(List<Change> changes) {
        return changes.stream().map(change -> change.topic.name()).distinct().sorted().toList();
    }

    private static List<Integer> nodes(List<Change> changes) {
        var nodes = new TreeSet<Integer>();
        for (var change : changes) {
            nodes.addAll(change.before.replicas());
            nodes.addAll(change.after.finalReplicas());
        }
        return List.copyOf(nodes);
    }

    private static String ids(List<Integer> nodes) {
        return nodes.stream().map(String::valueOf).collect(Collectors.joining(",", "[", "]"));
    }
}
