// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag;
import dev.weir.broker.operations.diagnostics.status.core.LagTrend;
import dev.weir.broker.operations.diagnostics.status.core.Measurement;
import dev.weir.common.StableConstants;
import dev.weir.metadata.image.ClusterImage;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/// Filters, sorts and paginates the groups in a [ClusterStatus], with their lag. Stateless.
public final class GroupSearch {

    private static final int MAX_TOPICS = 10;

    private GroupSearch() {}

    /// Selects the groups to return.
    @StableConstants(ordinals = true)
    public enum Filter {
        ALL,
        FALLING_BEHIND,
        EMPTY,
        UNKNOWN_PROGRESS,
        SHARE,
        SHARE_PROBLEM
    }

    /// The sort key.
    @StableConstants(ordinals = true)
    public enum Order {
        /// By time lag, the age of the oldest unconsumed record. In descending order, groups
        /// without members come last.
        BEHIND,
        NAME,
        LAG;

        private Comparator<Row> comparator() {
            return switch (this) {
                case BEHIND ->
                        Comparator.comparing((Row row) -> row.lag.summary().members() > 0)
                                .thenComparingLong(row -> row.lag.lagMs())
                                .thenComparingLong(row -> row.lag.lag());
                case NAME -> Comparator.comparing(row -> row.lag.summary().group());
                case LAG -> Comparator.comparingLong(row -> row.lag.lag());
            };
        }
    }

    /// One group in a search result.
    ///
    /// @param topicNames the names of the existing topics in `lag`, by id
    public record Row(GroupLag lag, Map<UUID, String> topicNames, LagTrend trend) {
        /// Returns up to ten topics that the group consumes or has committed offsets for.
        public List<String> topics() {
            return topicNames.values().stream().sorted().limit(MAX_TOPICS).toList();
        }

        /// Returns the row with the lag in one topic. The trend covers all topics and is omitted.
        Row restrictedTo(String topic) {
            var names = new HashMap<>(topicNames);
            names.values().removeIf(name -> !name.equals(topic));
            return new Row(lag.restrictedTo(names.keySet()), names, LagTrend.NONE);
        }
    }

    /// One page of a search.
    ///
    /// @param isComplete false if groups may be missing; see [GroupCoverage]
    public record Result(SearchQuery.Page<Row> page, boolean isComplete) {
        public Measurement matches() {
            return new Measurement(page.matches(), isComplete);
        }
    }

    /// Runs a search by the names of the groups and of their topics.
    static SearchQuery.Page<Row> run(SearchQuery<Filter, Order> query, List<Row> rows) {
        return query.run(
                rows, GroupSearch::names, GroupSearch::matchesFilter, query.order().comparator());
    }

    private static List<String> names(Row row) {
        return Stream.concat(Stream.of(row.lag.summary().group()), row.topics().stream()).toList();
    }

    /// Builds the result row for one group, without its hidden topics. A group with such topics has
    /// no trend, because the samples include them.
    static Row row(GroupLag lag, ClusterImage image, LagTrend trend, Visibility visibility) {
        var names = new HashMap<UUID, String>();
        for (var partition : lag.partitions()) {
            var id = partition.id().topicId();
            image.topics().topic(id).ifPresent(topic -> names.put(id, topic.name()));
        }
        return names.values().removeIf(visibility.topics().negate())
                ? new Row(lag.restrictedTo(names.keySet()), names, LagTrend.NONE)
                : new Row(lag, names, trend);
    }

    private static boolean matchesFilter(Filter filter, Row row) {
        return switch (filter) {
            case ALL -> true;
            case FALLING_BEHIND -> row.trend.isFallingBehind() || row.lag.isLagging();
            case EMPTY -> row.lag.summary().members() == 0;
            case SHARE -> row.lag.share().isPresent();
            case SHARE_PROBLEM -> !row.lag.shareProblemCodes().isEmpty();
            case UNKNOWN_PROGRESS ->
                    row.lag.summary().members() > 0
                            && !matchesFilter(Filter.FALLING_BEHIND, row)
                            && row.lag.unknownLagPartitions() > 0;
        };
    }
}
