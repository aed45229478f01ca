// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import dev.weir.broker.foundation.metrics.ResourceMetric;
import dev.weir.broker.foundation.metrics.ScrapeRequest;
import dev.weir.broker.foundation.metrics.ScrapeSeries;
import dev.weir.broker.foundation.metrics.SeriesWriter;
import dev.weir.broker.operations.diagnostics.status.GroupCoverage;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/// Selects the topics and groups of one scrape: those that the scraper may describe, as far as they
/// fit into the limit.
///
/// Topics are ranked by size and groups by lag. They are added in turns, so that many groups cannot
/// displace all topics. Not thread-safe.
final class ResourceSeries {

    private final ScrapeSeries series;
    private final ClusterImage image;
    private final ClusterStatus status;
    private final GroupCoverage coverage;
    private final Map<UUID, String> topicNames = new HashMap<>();
    private final Set<UUID> hiddenTopics = new HashSet<>();
    private final List<TopicSeries> topics = new ArrayList<>();
    private final List<GroupSeries> groups;
    private final Set<String> exportedGroups = new HashSet<>();

    ResourceSeries(
            ScrapeSeries series, ClusterStatus status, ClusterImage image, ScrapeRequest request) {
        this.series = series;
        this.status = status;
        this.image = image;
        coverage = GroupCoverage.of(status, image);
        for (var topic : image.topics().all()) {
            if (request.topics().test(topic.name())) {
                topicNames.put(topic.topicId(), topic.name());
                topics.add(TopicSeries.of(topic, status, coverage));
            } else {
                hiddenTopics.add(topic.topicId());
            }
        }
        topics.sort(TopicSeries.LARGEST_FIRST);
        groups =
                status.groups().values().stream()
                        .filter(group -> request.groups().test(group.summary().group()))
                        .map(this::visiblePart)
                        .sorted(GroupSeries.LARGEST_FIRST)
                        .toList();
    }

    private GroupSeries visiblePart(GroupLag group) {
        return new GroupSeries(
                group.restrictedTo(topicNames.keySet()),
                group.partitions().stream()
                        .anyMatch(each -> hiddenTopics.contains(each.id().topicId())));
    }

    /// Adds the totals of each topic and group, and the series that tell what is missing. Blocks
    /// while it asks for the counts of the queues that fit.
    void addTotals(QueueCountReader reader, int nodeId) {
        var queues = new ArrayList<GroupSeries>();
        addInTurns(
                group -> {
                    if (series.tryAdd(group::write)) {
                        exportedGroups.add(group.name());
                        if (group.needsCounts()) {
                            queues.add(group);
                        }
                    }
                },
                topic -> series.tryAdd(topic::write));
        var counts = reader.read(queues, status, nodeId);
        for (var queue : queues) {
            var found = counts.get(queue.name());
            if (found == null) {
                series.omit(GroupSeries.COUNT_SERIES);
            } else {
                series.add(writer -> queue.writeCounts(writer, found));
            }
        }
        series.add(this::writeGaps);
    }

    /// Returns whether [#addTotals] has added a group.
    boolean hasGroup(String name) {
        return exportedGroups.contains(name);
    }

    void addKafkaExporter() {
        var exporter = new KafkaExporterSeries(status, topicNames);
        series.add(writer -> KafkaExporterSeries.writeBrokers(writer, image));
        addInTurns(
                group -> series.tryAdd(writer -> exporter.writeGroup(writer, group.lag())),
                topic -> series.tryAdd(writer -> exporter.writeTopic(writer, topic.topic())));
    }

    private void writeGaps(SeriesWriter writer) {
        int allGroups = status.groups().size();
        boolean isComplete = coverage.isComplete() && exportedGroups.size() == allGroups;
        writer.row().add(ResourceMetric.GROUPS_COMPLETE, isComplete ? 1 : 0);
        writer.row("kind", "group").add(ResourceMetric.HIDDEN_NAMES, allGroups - groups.size());
        writer.row("kind", "topic").add(ResourceMetric.HIDDEN_NAMES, hiddenTopics.size());
    }

    private void addInTurns(Consumer<GroupSeries> addGroup, Consumer<TopicSeries> addTopic) {
        for (int rank = 0; rank < Math.max(groups.size(), topics.size()); rank++) {
            if (rank < groups.size()) {
                addGroup.accept(groups.get(rank));
            }
            if (rank < topics.size()) {
                addTopic.accept(topics.get(rank));
            }
        }
    }
}
