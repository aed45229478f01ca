// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.Measurement;
import dev.weir.common.StableConstants;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Filters, sorts and paginates the cluster's topics, with their size, throughput and health. Only
/// [Filter#INTERNAL] selects internal topics, and the totals exclude them. Stateless.
public final class TopicSearch {

    private static final long IDLE_MS = TimeUnit.DAYS.toMillis(30);

    private TopicSearch() {}

    /// Selects the topics to return. `IDLE` means no write for 30 days.
    @StableConstants(ordinals = true)
    public enum Filter {
        ALL,
        UNHEALTHY,
        NO_CONSUMERS,
        IDLE,
        INTERNAL
    }

    /// The sort key. `WRITTEN` is the current write rate.
    @StableConstants(ordinals = true)
    public enum Order {
        SIZE,
        NAME,
        PARTITIONS,
        WRITTEN,
        GROUPS,
        LAST_WRITE;

        private Comparator<Row> comparator() {
            return switch (this) {
                case SIZE -> Comparator.comparingLong(row -> row.sizeBytes.value());
                case NAME -> Comparator.comparing(row -> row.name);
                case PARTITIONS -> Comparator.comparingInt(row -> row.partitions);
                case WRITTEN -> Comparator.comparingLong(row -> row.bytesPerSecond.value());
                case GROUPS -> Comparator.comparingLong(row -> row.groups.value());
                case LAST_WRITE -> Comparator.comparingLong(row -> row.lastWriteMs.value());
            };
        }
    }

    /// One topic in a search result.
    ///
    /// @param leaderless the number of offline partitions
    /// @param notInSync the number of offline or under-replicated partitions
    /// @param reassigning the number of partitions that are being reassigned
    /// @param unconfirmed the number of partitions with an in-sync replica whose node did not
    ///   respond
    /// @param sizeBytes the size without replication; lacks the logs that have not been opened
    ///   since their leader started
    /// @param lastWriteMs in epoch milliseconds; 0 if there are no records
    /// @param groups the number of groups that consume the topic
    public record Row(
            String name,
            int partitions,
            int replicationFactor,
            int leaderless,
            int notInSync,
            int reassigning,
            int unconfirmed,
            Measurement sizeBytes,
            Measurement bytesPerSecond,
            Measurement lastWriteMs,
            Measurement groups) {}

    /// One page of a search, with totals over all visible topics.
    ///
    /// @param totalTopics the number of visible topics, excluding internal ones
    /// @param incompleteFilters the filters for which it is unknown whether some topic matches
    public record Result(
            SearchQuery.Page<Row> page,
            int totalTopics,
            int totalPartitions,
            Measurement totalBytes,
            List<Filter> incompleteFilters) {}

    /// Runs a search.
    ///
    /// @param isVisible whether the caller may describe a topic
    static Result run(
            SearchQuery<Filter, Order> query,
            ClusterImage image,
            ClusterStatus clusterStatus,
            Predicate<String> isVisible) {
        var coverage = GroupCoverage.of(clusterStatus, image);
        var visible =
                image.topics().all().stream()
                        .filter(topic -> isVisible.test(topic.name()))
                        .map(topic -> row(topic, clusterStatus, coverage))
                        .toList();
        var rows =
                visible.stream().filter(row -> !TopicNameValidator.isInternal(row.name)).toList();
        return new Result(
                query.run(
                        visible,
                        row -> List.of(row.name),
                        (filter, row) -> matchesFilter(filter, row, clusterStatus.atMs()),
                        query.order().comparator()),
                rows.size(),
                rows.stream().mapToInt(Row::partitions).sum(),
                rows.stream().map(Row::sizeBytes).reduce(Measurement.ZERO, Measurement::plus),
                Stream.of(Filter.values())
                        .filter(
                                filter ->
                                        rows.stream()
                                                .anyMatch(
                                                        row ->
                                                                isUndecided(
                                                                        filter,
                                                                        row,
                                                                        clusterStatus.atMs())))
                        .toList());
    }

    private static boolean matchesFilter(Filter filter, Row row, long nowMs) {
        if (TopicNameValidator.isInternal(row.name)) {
            return filter == Filter.INTERNAL;
        }
        return switch (filter) {
            case ALL -> true;
            case INTERNAL -> false;
            case UNHEALTHY -> row.notInSync > 0 || row.unconfirmed > 0;
            case NO_CONSUMERS -> row.groups.equals(Measurement.ZERO);
            case IDLE ->
                    row.lastWriteMs.isExact()
                            && row.lastWriteMs.value() > 0
                            && nowMs - row.lastWriteMs.value() > IDLE_MS;
        };
    }

    private static boolean isUndecided(Filter filter, Row row, long nowMs) {
        return (filter == Filter.NO_CONSUMERS && row.groups.equals(Measurement.UNKNOWN))
                || (filter == Filter.IDLE
                        && !row.lastWriteMs.isExact()
                        && nowMs - row.lastWriteMs.value() > IDLE_MS);
    }

    /// Returns the totals of one topic.
    public static Row row(TopicImage topic, ClusterStatus clusterStatus, GroupCoverage coverage) {
        int leaderless = 0;
        int notInSync = 0;
        int reassigning = 0;
        int unconfirmed = 0;
        var sizeBytes = Measurement.ZERO;
        var bytesPerSecond = Measurement.ZERO;
        var lastWriteMs = Measurement.ZERO;
        for (int i = 0; i < topic.partitions().size(); i++) {
            var state = topic.partitions().get(i);
            leaderless += state.leader().isEmpty() ? 1 : 0;
            notInSync += state.leader().isEmpty() || state.isUnderReplicated() ? 1 : 0;
            reassigning += state.isReassigning() ? 1 : 0;
            unconfirmed += clusterStatus.nodes().keySet().containsAll(state.isr()) ? 0 : 1;
            var led = clusterStatus.partitions().get(new TopicIdPartition(topic.topicId(), i));
            if (led != null) {
                sizeBytes = sizeBytes.plus(Measurement.exact(led.sizeBytes()));
                bytesPerSecond = bytesPerSecond.plus(Measurement.exact(led.bytesPerSecond()));
                lastWriteMs = lastWriteMs.max(Measurement.exact(led.lastWriteMs().orElse(0)));
            } else {
                sizeBytes = sizeBytes.plus(Measurement.UNKNOWN);
                lastWriteMs = lastWriteMs.max(Measurement.UNKNOWN);
                // A complete report omits only logs that are not open, and those get no writes.
                var leader = clusterStatus.nodes().get(state.leader().orElse(-1));
                if (leader == null || !leader.isComplete()) {
                    bytesPerSecond = bytesPerSecond.plus(Measurement.UNKNOWN);
                }
            }
        }
        return new Row(
                topic.name(),
                topic.partitions().size(),
                topic.partitions().isEmpty()
                        ? 0
                        : topic.partitions().getFirst().replicationFactor(),
                leaderless,
                notInSync,
                reassigning,
                unconfirmed,
                sizeBytes,
                bytesPerSecond,
                lastWriteMs,
                new Measurement(
                        clusterStatus
                                .groupsByTopic()
                                .getOrDefault(topic.topicId(), List.of())
                                .size(),
                        coverage.isComplete()));
    }
}
