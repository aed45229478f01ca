// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.survey;

import dev.weir.broker.survey.core.GroupLag;
import dev.weir.broker.survey.core.Survey;
import dev.weir.broker.survey.core.Trend;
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

/// Finds consumer groups among many, and says how far they are behind. Pure.
public final class GroupSearch {

    private static final int TOPICS_MAX = 10;

    private GroupSearch() {}

    /// Which groups.
    public enum Kind {
        ALL,
        FALLING_BEHIND,
        EMPTY
    }

    /// What they are sorted by.
    public enum Order {
        /// By the age of the oldest unread record; groups without members at the end.
        BEHIND,
        NAME,
        LAG;

        private Comparator<Row> comparator() {
            return switch (this) {
                case BEHIND ->
                        Comparator.comparing((Row row) -> row.lag.summary().members() > 0)
                                .thenComparingLong(row -> row.lag.behindMs())
                                .thenComparingLong(row -> row.lag.unread());
                case NAME -> Comparator.comparing(row -> row.lag.summary().group());
                case LAG -> Comparator.comparingLong(row -> row.lag.unread());
            };
        }
    }

    public record Question(
            String namePart, Kind kind, Order order, boolean ascending, int skip, int max) {}

    /// A group.
    ///
    /// @param topics that it reads or has a place in, at most ten
    public record Row(GroupLag lag, List<String> topics, Trend trend) {}

    /// @param matches rows of all pages
    /// @param ofKind how many such groups there are of each kind
    public record Answer(List<Row> rows, int matches, Map<Kind, Integer> ofKind) {}

    /// @param trends by name
    /// @param maySee whether the caller may know of a group
    public static Answer run(
            Question question,
            ClusterImage image,
            Survey survey,
            Function<String, Trend> trends,
            Predicate<String> maySee) {
        var part = SearchText.lowerCase("name_contains", question.namePart);
        var found = new ArrayList<Row>();
        var ofKind = new EnumMap<Kind, Integer>(Kind.class);
        for (var lag : survey.groups().values()) {
            var name = lag.summary().group();
            if (!maySee.test(name)) {
                continue;
            }
            var row = row(lag, image, trends.apply(name));
            boolean isMeant =
                    name.toLowerCase(Locale.ROOT).contains(part)
                            || row.topics.stream()
                                    .anyMatch(each -> each.toLowerCase(Locale.ROOT).contains(part));
            if (!isMeant) {
                continue;
            }
            for (var kind : Kind.values()) {
                if (is(kind, row)) {
                    ofKind.merge(kind, 1, Integer::sum);
                }
            }
            if (is(question.kind, row)) {
                found.add(row);
            }
        }
        var order = question.order.comparator();
        found.sort(
                (question.ascending ? order : order.reversed())
                        .thenComparing(row -> row.lag.summary().group()));
        return new Answer(
                found.stream().skip(question.skip).limit(question.max).toList(),
                found.size(),
                ofKind);
    }

    /// One group.
    public static Row row(GroupLag lag, ClusterImage image, Trend trend) {
        var topics =
                lag.partitions().stream()
                        .map(partition -> partition.id().topicId())
                        .distinct()
                        .flatMap(id -> image.topics().topic(id).stream())
                        .map(TopicImage::name)
                        .sorted()
                        .limit(TOPICS_MAX)
                        .toList();
        return new Row(lag, topics, trend);
    }

    private static boolean is(Kind kind, Row row) {
        return switch (kind) {
            case ALL -> true;
            case FALLING_BEHIND -> row.lag.summary().members() > 0 && row.trend.isFallingBehind();
            case EMPTY -> row.lag.summary().members() == 0;
        };
    }
}
