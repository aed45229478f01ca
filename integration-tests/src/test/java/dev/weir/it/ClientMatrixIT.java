// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.MatrixCell.Event;
import dev.weir.it.MatrixCell.Outcome;
import dev.weir.it.MatrixCell.Role;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Compares how Kafka's client libraries behave on Weir and on Apache Kafka. Each library runs as
/// four kinds of application (*roles*) through six disruptions (*events*), such as a killed node.
///
/// Each system has three nodes. Each cell is one client instance with a topic of its own, which has
/// two partitions and three replicas. The application makes one call at a time through a TCP proxy.
/// After an error, it aborts its transaction if it has one, and continues with the same instance.
///
/// A producer passes if every acknowledged record is stored in order, and with idempotence only
/// once. No aborted or partial transaction may be visible. A consumer must receive every committed
/// record at least once and in order. The outcome is *ok* without errors, *recovers* if the
/// instance continued after a failed call, *stops* after 30 s without progress, and *wrong data* if
/// a check failed.
///
/// The test writes all results to `target/client-matrix.md`. With `-Dmatrix.update=true`, it also
/// updates the summary in `docs/reference/kafka-compatibility.md`, so use that with all clients.
/// `-Dmatrix.events=KILL,IDLE` and `-Dmatrix.clients=kafkajs,java-3` select cells.
///
/// Share consumers are not in the matrix, and no build runs other libraries' tests of them. Those
/// of librdkafka 2.15.0 (the 196 cases of tests 0170 to 0181, 0184 and 0185 that use a broker) and
/// three of franz-go passed in a manual run on three nodes, without a gateway or node failures. The
/// cases of librdkafka had doubled timeouts, some were repeated under less load, and most of test
/// 0174 wrote a tenth of its usual records.
@Tag("client-matrix")
class ClientMatrixIT {
    private static final int REPETITIONS = 3;

    @TempDir private Path directory;

    private final MatrixRun weir = new MatrixRun(MatrixWeirCluster::new);
    private final MatrixRun kafka = new MatrixRun(MatrixKafkaCluster::new);

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void noCellFailsOnWeirAndPassesOnKafka() throws Exception {
        var cells = selectedCells();
        runOnBoth("", cells);
        var repeated =
                cells.stream()
                        .filter(this::failsOnlyOnWeir)
                        .flatMap(cell -> Collections.nCopies(REPETITIONS, cell).stream())
                        .toList();
        if (!repeated.isEmpty()) {
            runOnBoth("-repeated", repeated);
        }

        var page = new MatrixPage(weir, kafka);
        var report = Path.of("target/client-matrix.md");
        Files.writeString(report, page.report(cells));
        var updated = page.render(cells);
        if (Boolean.getBoolean("matrix.update")) {
            Files.writeString(MatrixPage.FILE, updated);
        }

        assertThat(cells.stream().filter(this::failsOnlyOnWeir))
                .as("cells that fail only on Weir; see %s and %s", report, directory)
                .isEmpty();
        // A fault in the test itself would fail cells on both systems.
        assertThat(cells)
                .filteredOn(
                        cell -> cell.client().equals("java-4") && cell.event() != Event.RECREATE)
                .allSatisfy(
                        cell ->
                                assertThat(weir.results(cell))
                                        .allMatch(
                                                result ->
                                                        result.outcome().compareTo(Outcome.RECOVERS)
                                                                <= 0));
    }

    private boolean failsOnlyOnWeir(MatrixCell cell) {
        return cell.failsOnlyOnWeir(weir.results(cell), kafka.results(cell));
    }

    /// Runs both systems at the same time, because a run mostly waits.
    private void runOnBoth(String suffix, List<MatrixCell> cells) throws Exception {
        try (var threads = Executors.newCachedThreadPool()) {
            var runs = Map.of("weir", weir, "kafka", kafka);
            MatrixRun.forAll(
                    threads,
                    List.copyOf(runs.keySet()),
                    name -> runs.get(name).run(directory.resolve(name + suffix), cells));
        }
    }

    private static List<MatrixCell> selectedCells() {
        var cells = new ArrayList<MatrixCell>();
        for (var event :
                select("matrix.events", Stream.of(Event.values()).map(Event::name).toList())) {
            for (var client :
                    select("matrix.clients", List.copyOf(MatrixDriver.commands().keySet()))) {
                for (var role : Role.values()) {
                    cells.add(new MatrixCell(Event.valueOf(event), client, role));
                }
            }
        }
        return cells;
    }

    private static List<String> select(String property, List<String> all) {
        var selected = List.of(System.getProperty(property, String.join(",", all)).split(","));
        assertThat(selected).as(property).isSubsetOf(all);
        return selected;
    }
}
