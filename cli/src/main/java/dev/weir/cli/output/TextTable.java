// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.output;

import dev.weir.common.text.TextEscaper;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;

/// A plain-text table for CLI output. Columns are sized to their contents, and numeric columns are
/// right-aligned.
public final class TextTable {

    /// The placeholder for an unknown or empty value.
    private static final String NONE = "-";

    private final List<List<String>> rows = new ArrayList<>();
    private final boolean[] isNumeric;

    public TextTable(String... titles) {
        rows.add(List.of(titles));
        isNumeric = new boolean[titles.length];
    }

    /// Adds a row.
    ///
    /// @param cells one per column: text, a number, or an [OptionalLong]
    public void add(Object... cells) {
        var row = new ArrayList<String>();
        for (var cell : cells) {
            isNumeric[row.size()] |= cell instanceof Number || cell instanceof OptionalLong;
            row.add(text(cell));
        }
        rows.add(row);
    }

    private static String text(Object cell) {
        var text =
                cell instanceof OptionalLong number
                        ? number.isPresent() ? String.valueOf(number.getAsLong()) : ""
                        : cell.toString();
        return text.isEmpty() ? NONE : TextEscaper.controls(text);
    }

    public void print(PrintWriter out) {
        var widths = new int[isNumeric.length];
        for (var row : rows) {
            Arrays.setAll(widths, i -> Math.max(widths[i], row.get(i).length()));
        }
        for (var row : rows) {
            var line = new StringBuilder();
            for (var i = 0; i < widths.length; i++) {
                var padding = " ".repeat(widths[i] - row.get(i).length());
                line.append(isNumeric[i] ? padding + row.get(i) : row.get(i) + padding);
                line.append("  ");
            }
            out.println(line.toString().stripTrailing());
        }
    }
}
