// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.common.StableConstants;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Filters, sorts and paginates the cluster's topics, with their size, throughput and health.
/// Internal topics are excluded. Stateless.
public final class TopicSearch {

    private static final long IDLE_MS = TimeUnit.DAYS.toMillis(30);

    private TopicSearch() {}

    /// Selects the topics to return. `IDLE` means no write for 30 days.
    @StableConstants(ordinals = true)
    public enum Filter {
        ALL,
        UNHEALTHY,
        NO_CONSUMERS,
        IDLE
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
                case SIZE -> Comparator.comparingLong(row -> row.sizeBytes.orElse(-1));
                case NAME -> Comparator.comparing(row -> row.name);
                case PARTITIONS -> Comparator.comparingInt(row -> row.partitions);
                case WRITTEN -> Comparator.comparingLong(row -> row.bytesPerSecond);
                case GROUPS -> Comparator.comparingInt(row -> row.groups);
                case LAST_WRITE -> Comparator.comparingLong(row -> row.lastWriteMs.orElse(0));
            };
        }
    }

    /// One topic in a search result.
    ///
    /// @param leaderless the number of offline partitions
    /// @param notInSync the number of offline or under-replicated partitions
    /// @param reassigning the number of partitions that are being reassigned
    /// @param sizeBytes the size without replication; empty if none of the topic's logs has been
    ///   opened since its leader started
    /// @param groups the number of groups that consume the topic
    public record Row(
            String name,
            int partitions,
            int replicationFactor,
            int leaderless,
            int notInSync,
            int reassigning,
            OptionalLong sizeBytes,
            long bytesPerSecond,
            OptionalLong lastWriteMs,
            int groups) {}

    /// One page of a search, with totals over all visible topics.
    ///
    /// @param totalTopics the number of visible topics, excluding internal ones
    public record Result(
            SearchQuery.Page<Row> page, int totalTopics, int totalPartitions, long totalBytes) {}

    /// Runs a search.
    ///
    /// @param isVisible whether the caller may describe a topic
    static Result run(
            SearchQuery<Filter, Order> query,
            ClusterImage image,
            ClusterStatus clusterStatus,
            Predicate<String> isVisible) {
        var rows =
                image.topics().all().stream()
                        .filter(topic -> !TopicNameValidator.isInternal(topic.name()))
                        .filter(topic -> isVisible.test(topic.name()))
                        .map(topic -> row(topic, clusterStatus))
                        .toList();
        return new Result(
                query.run(
                        rows,
                        row -> List.of(row.name),
                        (filter, row) -> matchesFilter(filter, row, clusterStatus.atMs()),
                        query.order().comparator()),
                rows.size(),
                rows.stream().mapToInt(Row::partitions).sum(),
                rows.stream().mapToLong(row -> row.sizeBytes.orElse(0)).sum());
    }

    private static boolean matchesFilter(Filter filter, Row row, long nowMs) {
        return switch (filter) {
            case ALL -> true;
            case UNHEALTHY -> row.notInSync > 0;
            case NO_CONSUMERS -> row.groups == 0;
            case IDLE ->
                    row.lastWriteMs.isPresent() && nowMs - row.lastWriteMs.getAsLong() > IDLE_MS;
        };
    }

    private static Row row(TopicImage topic, ClusterStatus clusterStatus) {
        int leaderless = 0;
        int notInSync = 0;
        int reassigning = 0;
        long sizeBytes = -1;
        long bytesPerSecond = 0;
        long lastWriteMs = 0;
        for (int i = 0; i < topic.partitions().size(); i++) {
            var state = topic.partitions().get(i);
            leaderless += state.leader().isEmpty() ? 1 : 0;
            notInSync += state.leader().isEmpty() || state.isUnderReplicated() ? 1 : 0;
            reassigning += state.isReassigning() ? 1 : 0;
            var led = clusterStatus.partitions().get(new TopicIdPartition(topic.topicId(), i));
            if (led != null) {
                sizeBytes = Math.max(0, sizeBytes) + led.sizeBytes();
                bytesPerSecond += led.bytesPerSecond();
                lastWriteMs = Math.max(lastWriteMs, led.lastWriteMs().orElse(0));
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
                sizeBytes < 0 ? OptionalLong.empty() : OptionalLong.of(sizeBytes),
                bytesPerSecond,
                lastWriteMs == 0 ? OptionalLong.empty() : OptionalLong.of(lastWriteMs),
                clusterStatus.groupsByTopic().getOrDefault(topic.topicId(), List.of()).size());
    }
}
