// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.MatrixCell.Result;
import dev.weir.it.MatrixCell.Role;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/// Writes the results of [ClientMatrixIT] into `docs/reference/client-compatibility.md`.
record MatrixPage(MatrixRun weir, MatrixRun kafka) {
    static final Path FILE = Path.of("../docs/reference/client-compatibility.md");

    private static final int MAX_DETAIL_LENGTH = 120;

    /// Returns the page with new tables for the events of `cells`. The other events keep theirs.
    String render(List<MatrixCell> cells) throws IOException {
        var page = new StringBuilder(Files.readString(FILE));
        cells.stream()
                .collect(Collectors.groupingBy(MatrixCell::event))
                .forEach(
                        (event, ofEvent) -> {
                            var marker = "<!-- generated: " + event + " -->\n";
                            assertThat(page).contains(marker);
                            int start = page.indexOf(marker) + marker.length();
                            page.replace(
                                    start,
                                    page.indexOf("<!-- end -->", start),
                                    table(ofEvent) + details(ofEvent));
                        });
        return page.toString();
    }

    private String table(List<MatrixCell> cells) {
        var table =
                new StringBuilder(
                        "\n"
                            + "| Client | Version | Plain | Idempotent | Transactional | Consumer"
                            + " |\n"
                            + "|---|---|---|---|---|---|\n");
        for (var client : cells.stream().map(MatrixCell::client).distinct().toList()) {
            var row = new StringJoiner(" | ", "| ", " |\n").add(client).add(weir.version(client));
            for (var role : Role.values()) {
                var cell = new MatrixCell(cells.getFirst().event(), client, role);
                var onWeir = outcomes(weir.results(cell));
                var onKafka = outcomes(kafka.results(cell));
                row.add(
                        onWeir.equals(onKafka)
                                ? onWeir
                                : "Weir: " + onWeir + "; Kafka: " + onKafka);
            }
            table.append(row);
        }
        return table + "\n";
    }

    private static String outcomes(List<Result> results) {
        var outcomes = results.stream().map(Result::outcome).sorted().toList();
        return outcomes.stream()
                .distinct()
                .map(
                        each ->
                                each.label()
                                        + (results.size() == 1
                                                ? ""
                                                : " ("
                                                        + Collections.frequency(outcomes, each)
                                                        + ")"))
                .collect(Collectors.joining(", "));
    }

    private String details(List<MatrixCell> cells) {
        var rows = new StringBuilder();
        for (var cell : cells) {
            var onWeir = detail(weir.results(cell));
            var onKafka = detail(kafka.results(cell));
            if (!onWeir.isEmpty() || !onKafka.isEmpty()) {
                rows.append(
                        "| %s, %s | %s | %s |\n"
                                .formatted(
                                        cell.client(),
                                        cell.role().name().toLowerCase(Locale.ROOT),
                                        onWeir,
                                        onWeir.equals(onKafka) ? "The same" : onKafka));
            }
        }
        return rows.isEmpty()
                ? ""
                : "| Cell | First error on Weir | First error on Kafka |\n|---|---|---|\n"
                        + rows
                        + "\n";
    }

    private static String detail(List<Result> results) {
        var text =
                Collections.max(results, Comparator.comparing(Result::outcome))
                        .detail()
                        .replaceAll("127\\.0\\.0\\.1:\\d+", "ADDRESS")
                        .replaceAll("[|`]", " ");
        if (text.length() > MAX_DETAIL_LENGTH) {
            text = text.substring(0, MAX_DETAIL_LENGTH) + "...";
        }
        return text.isEmpty() ? "" : "`" + text + "`";
    }
}
