// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.MatrixCell.Event;
import dev.weir.it.MatrixCell.Outcome;
import dev.weir.it.MatrixCell.Result;
import dev.weir.it.MatrixCell.Role;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Formats the results of [ClientMatrixIT], as a summary in `docs/reference/kafka-compatibility.md`
/// and as a report with every cell.
record MatrixPage(MatrixRun weir, MatrixRun kafka) {
    static final Path FILE = Path.of("../docs/reference/kafka-compatibility.md");

    private static final String VERSIONS = "<!-- generated: versions -->\n";
    private static final int MAX_DETAIL_LENGTH = 120;

    /// Returns the page with the versions of the clients of `cells`, and new rows for their events.
    /// The other events keep theirs.
    String render(List<MatrixCell> cells) throws IOException {
        var page = new StringBuilder(Files.readString(FILE));
        assertThat(page).contains(VERSIONS);
        int versionsStart = page.indexOf(VERSIONS) + VERSIONS.length();
        page.replace(versionsStart, page.indexOf("<!-- end -->", versionsStart), versions(cells));
        byEvent(cells)
                .forEach(
                        (event, ofEvent) -> {
                            var firstCell = "| " + title(event) + " | ";
                            assertThat(page).contains(firstCell);
                            int start = page.indexOf(firstCell) + firstCell.length();
                            page.replace(start, page.indexOf("\n", start), summary(ofEvent));
                        });
        return page.toString();
    }

    /// Returns the outcome and the first error of every cell, in Markdown.
    String report(List<MatrixCell> cells) {
        var report = new StringBuilder();
        byEvent(cells)
                .forEach(
                        (event, ofEvent) ->
                                report.append("## " + title(event) + "\n")
                                        .append(table(ofEvent))
                                        .append(details(ofEvent)));
        return report.toString();
    }

    private static Map<Event, List<MatrixCell>> byEvent(List<MatrixCell> cells) {
        return new TreeMap<>(cells.stream().collect(Collectors.groupingBy(MatrixCell::event)));
    }

    private static String title(Event event) {
        return switch (event) {
            case RECONNECT -> "Closed connections";
            case RECREATE -> "Re-created topic";
            case ADD_PARTITIONS -> "Added partitions";
            case KILL -> "Killed node";
            case ROLLING_RESTART -> "Rolling restart";
            case IDLE -> "Long idle time";
        };
    }

    private String versions(List<MatrixCell> cells) {
        return cells.stream()
                .map(MatrixCell::client)
                .distinct()
                .map(client -> "| " + client + " | " + weir.version(client) + " |\n")
                .collect(Collectors.joining("", "\n| Client | Version |\n|---|---|\n", "\n"));
    }

    private String summary(List<MatrixCell> cells) {
        var onWeir = failures(weir, cells);
        var onKafka = failures(kafka, cells);
        return onWeir + " | " + (onWeir.equals(onKafka) ? "The same" : onKafka) + " |";
    }

    /// Lists the cells that stopped or had wrong data in at least one run.
    private static String failures(MatrixRun run, List<MatrixCell> cells) {
        var failures = new StringJoiner(", ").setEmptyValue("None");
        for (var cell : cells) {
            var worst = Collections.max(run.results(cell).stream().map(Result::outcome).toList());
            if (worst.compareTo(Outcome.STOPS) >= 0) {
                var role = cell.role().name().toLowerCase(Locale.ROOT);
                var note = worst == Outcome.WRONG_DATA ? ": " + worst.label() : "";
                failures.add(cell.client() + " (" + role + note + ")");
            }
        }
        return failures.toString();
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
