// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.PatternSyntaxException;

/// The topics that the options `--topic` and `--exclude` select. In a pattern, `*` matches any
/// characters.
///
/// @param included the patterns of `--topic`; empty selects all topics
/// @param excluded the patterns of `--exclude`
public record TopicFilter(List<String> included, List<String> excluded)
        implements Predicate<String> {

    @Override
    public boolean test(String topic) {
        return (included.isEmpty() || included.stream().anyMatch(each -> matches(each, topic)))
                && excluded.stream().noneMatch(each -> matches(each, topic));
    }

    /// Returns the first pattern of `--topic` that matches none of `topics`.
    public Optional<String> firstUnmatched(Collection<String> topics) {
        return included.stream()
                .filter(each -> topics.stream().noneMatch(topic -> matches(each, topic)))
                .findFirst();
    }

    private static boolean matches(String pattern, String topic) {
        try {
            return FileSystems.getDefault()
                    .getPathMatcher("glob:" + pattern)
                    .matches(Path.of(topic));
        } catch (PatternSyntaxException _) {
            // Topic names contain no brackets or backslashes, so a malformed pattern names no
            // topic.
            return false;
        }
    }
}
