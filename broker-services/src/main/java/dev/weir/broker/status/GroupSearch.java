// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import dev.weir.broker.security.core.Visibility;
import dev.weir.broker.status.core.ClusterStatus;
import dev.weir.broker.status.core.GroupLag;
import dev.weir.broker.status.core.LagTrend;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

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
    /// @param topicNames the names of the existing topics in `lag`, by id
    public record Row(GroupLag lag, Map<UUID, String> topicNames, LagTrend trend) {
        /// Returns up to ten topics that the group consumes or has committed offsets for.
        public List<String> topics() {
            return topicNames.values().stream().sorted().limit(MAX_TOPICS).toList();
        }
    }

    /// One page of a search.
    ///
    /// @param matches the number of matching groups on all pages
    /// @param countsByFilter the number of groups that match the search text, for each filter
    public record Result(List<Row> rows, int matches, Map<Filter, Integer> countsByFilter) {}

    /// Runs a search.
    ///
    /// @param trends returns a group's lag trend by name

    public static Result run(
            Query query,
            ClusterImage image,
            ClusterStatus clusterStatus,
            Function<String, LagTrend> trends,
            Visibility visibility) {
        var substring = SearchTextValidator.lowerCase("name_contains", query.nameContains);
        var found = new ArrayList<Row>();
        var countsByFilter = new EnumMap<Filter, Integer>(Filter.class);
        for (var lag : clusterStatus.groups().values()) {
            var name = lag.summary().group();
            if (!visibility.groups().test(name)) {
                continue;
            }
            var row = row(lag, image, trends.apply(name), visibility);
            boolean nameMatches =
                    name.toLowerCase(Locale.ROOT).contains(substring)
                            || row.topics().stream()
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

    /// Builds the result row for one group, without its hidden topics. A group with such topics has
    /// no trend, because the samples include them.
    static Row row(GroupLag lag, ClusterImage image, LagTrend trend, Visibility visibility) {
        var names = new HashMap<UUID, String>();
        lag.partitions()
                .forEach(
                        each ->
                                image.topics()
                                        .topic(each.id().topicId())
                                        .ifPresent(
                                                topic -> names.put(topic.topicId(), topic.name())));
        return names.values().removeIf(visibility.topics().negate())
                ? new Row(lag.restrictedTo(names.keySet()), names, LagTrend.NONE)
                : new Row(lag, names, trend);
    }

    private static boolean matchesFilter(Filter filter, Row row) {
        return switch (filter) {
            case ALL -> true;
            case FALLING_BEHIND -> row.lag.summary().members() > 0 && row.trend.isFallingBehind();
            case EMPTY -> row.lag.summary().members() == 0;
        };
    }
}
