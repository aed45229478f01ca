// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import java.util.ArrayList;
import java.util.List;

/// Compares two texts line by line, by their longest common subsequence.
final class LineDiff {
    /// Bounds time and memory. A larger changed part is shown as removed and added as a whole.
    private static final long MAX_CELLS = 10_000_000;

    private LineDiff() {}

    /// Returns all lines, each after `-` if it was removed, `+` if it was added, or a space.
    static List<String> of(List<String> before, List<String> after) {
        int shorter = Math.min(before.size(), after.size());
        int prefix = 0;
        while (prefix < shorter && before.get(prefix).equals(after.get(prefix))) {
            prefix++;
        }
        int suffix = 0;
        while (prefix + suffix < shorter
                && before.reversed().get(suffix).equals(after.reversed().get(suffix))) {
            suffix++;
        }
        var lines = new ArrayList<String>();
        before.subList(0, prefix).forEach(line -> lines.add(" " + line));
        compare(
                before.subList(prefix, before.size() - suffix),
                after.subList(prefix, after.size() - suffix),
                lines);
        before.subList(before.size() - suffix, before.size())
                .forEach(line -> lines.add(" " + line));
        return lines;
    }

    private static void compare(List<String> before, List<String> after, List<String> lines) {
        int i = 0;
        int j = 0;
        if ((long) before.size() * after.size() <= MAX_CELLS) {
            var common = commonLengths(before, after);
            while (i < before.size() && j < after.size()) {
                if (before.get(i).equals(after.get(j))) {
                    lines.add(" " + before.get(i++));
                    j++;
                } else if (common[i + 1][j] >= common[i][j + 1]) {
                    lines.add("-" + before.get(i++));
                } else {
                    lines.add("+" + after.get(j++));
                }
            }
        }
        before.subList(i, before.size()).forEach(line -> lines.add("-" + line));
        after.subList(j, after.size()).forEach(line -> lines.add("+" + line));
    }

    /// Returns the length of the longest common subsequence for each pair of start positions.
    private static int[][] commonLengths(List<String> before, List<String> after) {
        var common = new int[before.size() + 1][after.size() + 1];
        for (int i = before.size() - 1; i >= 0; i--) {
            for (int j = after.size() - 1; j >= 0; j--) {
                common[i][j] =
                        before.get(i).equals(after.get(j))
                                ? common[i + 1][j + 1] + 1
                                : Math.max(common[i + 1][j], common[i][j + 1]);
            }
        }
        return common;
    }
}
