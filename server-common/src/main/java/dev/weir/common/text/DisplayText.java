// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.text;

import java.util.Collection;
import java.util.List;
import java.util.Locale;

/// Formats node lists, counts and durations for human-readable diagnostic messages. Stateless.
public final class DisplayText {

    private static final long MINUTE_MS = 60_000;
    private static final long HOUR_MS = 60 * MINUTE_MS;
    private static final long DAY_MS = 24 * HOUR_MS;

    /// Limits the length of a line, regardless of the number of names.
    private static final int MAX_LISTED_NAMES = 5;

    private static final String SHELL_SAFE_CHARS =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";

    private DisplayText() {}

    /// Formats node IDs as `node 1` or `nodes 1 and 2`.
    public static String nodes(Collection<Integer> nodes) {
        return (nodes.size() == 1 ? "node " : "nodes ") + join(nodes, " and ");
    }

    /// Formats node IDs as `node 1` or `node 1 or 2`.
    public static String anyOf(Collection<Integer> nodes) {
        return "node " + join(nodes, " or ");
    }

    /// Formats a choice of `count` nodes: `nodes 1 and 2` for all, `node 1 or 2` for one, otherwise
    /// `2 of nodes 1, 2 and 3`.
    public static String someOf(int count, Collection<Integer> nodes) {
        if (count == nodes.size()) {
            return nodes(nodes);
        }
        return count == 1 ? anyOf(nodes) : count + " of " + nodes(nodes);
    }

    /// Formats a count as `1 record` or `2 records`.
    public static String records(long count) {
        return count == 1 ? "1 record" : count + " records";
    }

    /// Formats a size in decimal units, such as `512 B`, `1.5 MB` or `33 GB`.
    public static String bytes(long bytes) {
        var units = List.of("B", "kB", "MB", "GB", "TB", "PB");
        double value = (double) bytes;
        int unit = 0;
        while (value >= 999.5 && unit < units.size() - 1) {
            value /= 1_000;
            unit++;
        }
        return unit > 0 && value < 9.95
                ? String.format(Locale.ROOT, "%.1f %s", value, units.get(unit))
                : Math.round(value) + " " + units.get(unit);
    }

    /// Formats a duration, such as `800 ms`, `2.5 s`, `17 min`, `5 h` or `6 days`.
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
        // Round days to the nearest, so that almost seven days is not shown as six.
        return ms < 2 * DAY_MS ? ms / HOUR_MS + " h" : (ms + DAY_MS / 2) / DAY_MS + " days";
    }

    /// Like [#duration], but rounds a duration below two minutes up to whole seconds.
    public static String roundedDuration(long ms) {
        return ms < 2 * MINUTE_MS ? (ms + 999) / 1_000 + " s" : duration(ms);
    }

    /// Quotes text for a POSIX shell, so that a user-chosen name cannot inject commands into a
    /// suggested command line.
    public static String shellQuote(String text) {
        boolean isPlain =
                !text.isEmpty() && text.chars().allMatch(c -> SHELL_SAFE_CHARS.indexOf(c) >= 0);
        return isPlain ? text : "'" + text.replace("'", "'\\''") + "'";
    }

    /// Formats a `weir` command whose first parameter is a user-chosen name, so that the name is
    /// not read as an option or an argument file. Further parameters may be appended if there are
    /// no `options`, which must already be quoted.
    public static String command(String command, String name, String... options) {
        var parameter = shellQuote(name.startsWith("@") ? "@" + name : name);
        var optionText = options.length == 0 ? "" : " " + String.join(" ", options);
        return name.startsWith("-")
                ? command + optionText + " -- " + parameter
                : command + " " + parameter + optionText;
    }

    /// Formats an option of a `weir` command with a user-chosen value.
    public static String option(String option, String value) {
        boolean mustAttach = value.startsWith("-") || value.startsWith("@");
        return option + (mustAttach ? "=" : " ") + shellQuote(value);
    }

    /// Formats a count as `1 partition` or `2,000 partitions`.
    public static String partitions(int count) {
        return count == 1 ? "1 partition" : count(count) + " partitions";
    }

    /// Formats a number with thousands separators, such as `1,468`.
    public static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    /// Converts the first character to upper case.
    public static String capitalize(String text) {
        return text.isEmpty() ? text : Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }

    /// Capitalizes text and ends it with a full stop.
    public static String sentence(String text) {
        var start = capitalize(text);
        return start.isEmpty() || start.endsWith(".") ? start : start + ".";
    }

    /// Joins names as `a, b and c`. A long list is cut to its first five names, followed by a count
    /// such as `and 17 more`.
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

    /// Joins the IDs with commas, and the last two with `conjunction`.
    private static String join(Collection<Integer> nodes, String conjunction) {
        var ids = nodes.stream().sorted().map(String::valueOf).toList();
        return ids.size() < 2
                ? String.join("", ids)
                : String.join(", ", ids.subList(0, ids.size() - 1)) + conjunction + ids.getLast();
    }
}
