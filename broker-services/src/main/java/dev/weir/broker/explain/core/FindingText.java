// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// Numbers and nodes as people say them. Stateless.
public final class FindingText {

    private static final long MINUTE_MS = 60_000;
    private static final long HOUR_MS = 60 * MINUTE_MS;
    private static final long DAY_MS = 24 * HOUR_MS;

    /// So that a line stays one, however many there are.
    private static final int MAX_LISTED_NAMES = 5;

    private static final String SHELL_SAFE_CHARS =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";

    private FindingText() {}

    /// `node 1`, `nodes 1 and 2`.
    public static String nodes(Collection<Integer> nodes) {
        return (nodes.size() == 1 ? "node " : "nodes ") + join(nodes, " and ");
    }

    /// `node 1`, `node 1 or 2`.
    static String anyOf(Collection<Integer> nodes) {
        return "node " + join(nodes, " or ");
    }

    /// `nodes 1 and 2` if all are meant, `node 1 or 2`, `2 of nodes 1 and 2 and 3`.
    static String someOf(int count, Collection<Integer> nodes) {
        if (count == nodes.size()) {
            return nodes(nodes);
        }
        return count == 1 ? anyOf(nodes) : count + " of " + nodes(nodes);
    }

    /// `1 record`, `2 records`.
    public static String records(long count) {
        return count == 1 ? "1 record" : count + " records";
    }

    /// `800 ms`, `2.5 s`, `17 min`, `5 h`, `6 days`.
    public static String duration(long ms) {
        if (ms < 1_000) {
            return ms + " ms";
        }
        if (ms < 2 * MINUTE_MS) {
            return String.format(Locale.ROOT, "%.1f s", ms / 1_000.0);
        }
        if (ms < 2 * HOUR_MS) {
            return ms / MINUTE_MS + " min";
        }
        // Nearly seven days are no six.
        return ms < 2 * DAY_MS ? ms / HOUR_MS + " h" : (ms + DAY_MS / 2) / DAY_MS + " days";
    }

    /// The same, with seconds rounded up to whole ones.
    public static String roundedDuration(long ms) {
        return ms < 2 * MINUTE_MS ? (ms + 999) / 1_000 + " s" : duration(ms);
    }

    /// As a shell takes it: whoever names things must not write commands.
    public static String shellQuote(String text) {
        boolean isPlain = text.chars().allMatch(c -> SHELL_SAFE_CHARS.indexOf(c) >= 0);
        return isPlain ? text : "'" + text.replace("'", "'\\''") + "'";
    }

    /// `1 partition`, `2,000 partitions`.
    public static String partitions(int count) {
        return count == 1 ? "1 partition" : count(count) + " partitions";
    }

    /// `1,468`.
    public static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    /// With a large first letter.
    public static String capitalize(String text) {
        return text.isEmpty() ? text : Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }

    /// The same with a full stop.
    public static String sentence(String text) {
        var start = capitalize(text);
        return start.isEmpty() || start.endsWith(".") ? start : start + ".";
    }

    /// `a, b and c`; of many only the first: `a, b, c and 17 more`.
    public static String abbreviatedList(List<String> names) {
        if (names.size() > MAX_LISTED_NAMES + 1) {
            return String.join(", ", names.subList(0, MAX_LISTED_NAMES))
                    + " and "
                    + (names.size() - MAX_LISTED_NAMES)
                    + " more";
        }
        int last = names.size() - 1;
        return last < 1
                ? String.join("", names)
                : String.join(", ", names.subList(0, last)) + " and " + names.get(last);
    }

    private static String join(Collection<Integer> nodes, String separator) {
        return nodes.stream().sorted().map(String::valueOf).collect(Collectors.joining(separator));
    }
}
