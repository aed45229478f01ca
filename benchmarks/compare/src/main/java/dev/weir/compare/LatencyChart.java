// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.util.List;
import java.util.Locale;

/// Draws an SVG chart of the latencies that the `run everyday` benchmark measured for Weir and
/// Kafka ([EverydayResults]). Horizontal bars show p50 and p99 on a logarithmic axis.
final class LatencyChart {
    private static final List<String> COLORS = List.of("#0b6bcb", "#c2570c", "#6b7280", "#15803d");
    private static final int WIDTH = 760;
    private static final int TOP = 50;
    private static final int AXIS_X = 170;
    private static final int DECADE_WIDTH = 120;
    private static final int DECADES = 4;
    private static final int ROW_HEIGHT = 16;

    private final StringBuilder shapes = new StringBuilder();

    private LatencyChart() {}

    /// Returns an SVG document. Each bar is solid up to p50, and light up to p99.
    static String svg(EverydayResults results) {
        return new LatencyChart().draw(results);
    }

    private String draw(EverydayResults results) {
        int height = TOP + results.loads().size() * (results.targets().size() + 1) * ROW_HEIGHT;
        text(10, 20, "End-to-end latency in ms: p50 (solid) and p99 (light). Shorter is better.");
        for (int decade = 0; decade < DECADES; decade++) {
            int x = AXIS_X + decade * DECADE_WIDTH;
            rectangle(x, TOP - 4, 1, height - TOP, "#d1d5db", 1);
            text(x - 3, TOP - 8, "1" + "0".repeat(decade));
        }
        int y = TOP;
        for (var load : results.loads()) {
            text(10, y + 11, load);
            for (int i = 0; i < results.targets().size(); i++, y += ROW_HEIGHT) {
                var target = results.targets().get(i);
                double p50 = results.series(load, target, EverydayResults.P50).median();
                double p99 = results.series(load, target, EverydayResults.P99).median();
                text(90, y + 11, target);
                rectangle(AXIS_X, y, widthOf(p99), ROW_HEIGHT - 3, COLORS.get(i), 0.3);
                rectangle(AXIS_X, y, widthOf(p50), ROW_HEIGHT - 3, COLORS.get(i), 1);
                text(
                        AXIS_X + widthOf(p99) + 6,
                        y + 11,
                        String.format(Locale.ROOT, "%.1f / %.1f", p50, p99));
            }
            y += ROW_HEIGHT;
        }
        return """
        <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">
        <rect width="100%%" height="100%%" fill="white"/>
        %s</svg>
        """
                .formatted(WIDTH, height, shapes);
    }

    private static int widthOf(double latencyMs) {
        return (int) (Math.clamp(Math.log10(latencyMs), 0, DECADES) * DECADE_WIDTH);
    }

    private void text(int x, int y, String content) {
        shapes.append("<text x=\"%d\" y=\"%d\">%s</text>\n".formatted(x, y, content));
    }

    private void rectangle(int x, int y, int width, int height, String color, double opacity) {
        shapes.append(
                "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\" opacity=\"%s\"/>\n"
                        .formatted(x, y, width, height, color, opacity));
    }
}
