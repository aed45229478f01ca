// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import dev.weir.broker.status.core.ClusterStatus;
import dev.weir.broker.status.core.GroupLag;
import dev.weir.broker.status.core.LagTrend;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/// Filters, sorts and paginates the consumer groups in a [ClusterStatus], with their lag.
/// Stateless.
public final class GroupSearch {

    private static final int MAX_TOPICS = 10;

    private GroupSearch() {}

    /// Selects the groups to return.
    public enum Filter {
        ALL,
        FALLING_BEHIND,
        EMPTY
    }

    /// The sort key.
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

    public record Query(
            String nameContains,
            Filter filter,
            Order order,
            boolean ascending,
            int skip,
            int limit) {}

    /// One group in a search result.
    ///
    /// @param topics up to ten topics that the group consumes or has committed offsets for
    public record Row(GroupLag lag, List<String> topics, LagTrend trend) {}

    /// One page of a search.
    ///
    /// @param matches the number of matching groups on all pages
    /// @param countsByFilter the number of groups that match the search text, for each filter
    public record Result(List<Row> rows, int matches, Map<Filter, Integer> countsByFilter) {}

    /// Runs a search.
    ///
    /// @param trends returns a group's lag trend by name
    /// @param isVisible whether the caller may describe a group
    public static Result run(
            Query query,
            ClusterImage image,
            ClusterStatus clusterStatus,
            Function<String, LagTrend> trends,
            Predicate<String> isVisible) {
        var substring = SearchTextValidator.lowerCase("name_contains", query.nameContains);
        var found = new ArrayList<Row>();
        var countsByFilter = new EnumMap<Filter, Integer>(Filter.class);
        for (var lag : clusterStatus.groups().values()) {
            var name = lag.summary().group();
            if (!isVisible.test(name)) {
                continue;
            }
            var row = row(lag, image, trends.apply(name));
            boolean nameMatches =
                    name.toLowerCase(Locale.ROOT).contains(substring)
                            || row.topics.stream()
                                    .anyMatch(
                                            each ->
                                                    each.toLowerCase(Locale.ROOT)
                                                            .contains(substring));
            if (!nameMatches) {
                continue;
            }
            for (var filter : Filter.values()) {
                if (matchesFilter(filter, row)) {
                    countsByFilter.merge(filter, 1, Integer::sum);
                }
            }
            if (matchesFilter(query.filter, row)) {
                found.add(row);
            }
        }
        var order = query.order.comparator();
        found.sort(
                (query.ascending ? order : order.reversed())
                        .thenComparing(row -> row.lag.summary().group()));
        return new Result(
                found.stream().skip(query.skip).limit(query.limit).toList(),
                found.size(),
                countsByFilter);
    }

    /// Builds the result row for one group.
    public static Row row(GroupLag lag, ClusterImage image, LagTrend trend) {
        var topics =
                lag.partitions().stream()
                        .map(partition -> partition.id().topicId())
                        .distinct()
                        .flatMap(id -> image.topics().topic(id).stream())
                        .map(TopicImage::name)
                        .sorted()
                        .limit(MAX_TOPICS)
                        .toList();
        return new Row(lag, topics, trend);
    }

    private static boolean matchesFilter(Filter filter, Row row) {
        return switch (filter) {
            case ALL -> true;
            case FALLING_BEHIND -> row.lag.summary().members() > 0 && row.trend.isFallingBehind();
            case EMPTY -> row.lag.summary().members() == 0;
        };
    }
}
