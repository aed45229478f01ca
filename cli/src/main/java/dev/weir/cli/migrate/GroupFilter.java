// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The groups that the option `--group` selects. In a pattern, `*` matches any characters, and
/// every other character matches itself.
///
/// @param patterns empty selects all groups
record GroupFilter(List<String> patterns) implements Predicate<String> {

    static final GroupFilter ALL = new GroupFilter(List.of());

    @Override
    public boolean test(String group) {
        return patterns.isEmpty() || patterns.stream().anyMatch(each -> matches(each, group));
    }

    /// Returns the patterns other than `*` that match none of `groups`.
    List<String> unmatched(Collection<String> groups) {
        return patterns.stream()
                .filter(each -> !each.equals("*"))
                .filter(each -> groups.stream().noneMatch(group -> matches(each, group)))
                .toList();
    }

    private static boolean matches(String pattern, String group) {
        var regex =
                Arrays.stream(pattern.split("\\*+", -1))
                        .map(Pattern::quote)
                        .collect(Collectors.joining(".*"));
        return Pattern.compile(regex, Pattern.DOTALL).matcher(group).matches();
    }
}
