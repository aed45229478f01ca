// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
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

    /// Returns a warning for each pattern of `--exclude` that matches none of `topics`.
    public List<String> exclusionWarnings(Collection<String> topics) {
        return excluded.stream()
                .filter(each -> topics.stream().noneMatch(topic -> matches(each, topic)))
                .map(each -> "--exclude " + each + " matches no topic: check its spelling")
                .toList();
    }

    /// Returns `pattern` if it is well-formed.
    ///
    /// @throws IllegalArgumentException otherwise
    public static String requireValid(String pattern) {
        try {
            var _ = matcher(pattern);
            return pattern;
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(
                    "'%s' is not a valid pattern (%s): use a topic name, in which * matches any characters"
                            .formatted(pattern, e.getDescription()),
                    e);
        }
    }

    private static boolean matches(String pattern, String topic) {
        return matcher(pattern).matches(Path.of(topic));
    }

    private static PathMatcher matcher(String pattern) {
        return FileSystems.getDefault().getPathMatcher("glob:" + pattern);
    }
}
