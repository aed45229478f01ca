// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import java.util.ArrayList;
import java.util.List;

/// Pads cells into columns: the first to the left, the others to the right. Stateless.
final class ResultTableFormatter {

    private static final String GAP = "   ";

    private ResultTableFormatter() {}

    /// @param rows all of the same length
    static List<String> lines(List<List<String>> rows) {
        var widths = new int[rows.getFirst().size()];
        for (var row : rows) {
            for (var column = 0; column < widths.length; column++) {
                widths[column] = Math.max(widths[column], row.get(column).length());
            }
        }
        var lines = new ArrayList<String>();
        for (var row : rows) {
            var line = new StringBuilder();
            for (var column = 0; column < widths.length; column++) {
                var cell = row.get(column);
                var padding = " ".repeat(widths[column] - cell.length());
                line.append(column == 0 ? cell + padding : GAP + padding + cell);
            }
            lines.add(line.toString());
        }
        return lines;
    }
}
