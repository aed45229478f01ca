// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.MatrixCell.Event;
import dev.weir.it.MatrixCell.Outcome;
import dev.weir.it.MatrixCell.Result;
import dev.weir.it.MatrixCell.Role;
import dev.weir.it.MatrixHistory.Status;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests the checks of the client compatibility test, [ClientMatrixIT]. They must fail if a log has
/// the wrong records, or if a client gets a worse result with Weir than with Kafka.
class MatrixChecksTest {

    @ParameterizedTest
    @CsvSource({
        "0:1 0:4,",
        "0:1 0:3 1:3 0:4,",
        "0:1, an acknowledged record is missing",
        "0:1 0:1 0:4, a record is stored twice",
        "0:4 0:1, a record is skipped or out of order",
        "0:1 0:2 0:4, an aborted record is visible",
        "0:1 0:3 0:4, only a part of a transaction is visible",
        "0:1 0:4 0:5, a record that nobody wrote is visible"
    })
    void findsViolationInLog(String log, String violation) {
        var history = new MatrixHistory();
        history.put(List.of("0:1"), Status.ACKNOWLEDGED);
        history.put(List.of("0:2"), Status.ABORTED);
        history.put(List.of("0:3", "1:3"), Status.UNKNOWN);
        history.put(List.of("0:4"), Status.ACKNOWLEDGED);

        assertThat(history.checkLog(List.of(log.split(" ")), false))
                .isEqualTo(Optional.ofNullable(violation));
    }

    @ParameterizedTest
    @CsvSource({
        "IDLE, RECOVERS, OK, true",
        "KILL, RECOVERS, OK, false",
        "KILL, STOPS STOPS OK STOPS, OK RECOVERS OK OK, true",
        "KILL, STOPS STOPS OK STOPS, OK STOPS OK OK, false",
        "KILL, STOPS OK OK OK, OK OK OK OK, false",
        "KILL, WRONG_DATA OK OK OK, STOPS OK OK OK, true"
    })
    void failsCellThatIsWorseOnWeir(Event event, String weir, String kafka, boolean fails) {
        var cell = new MatrixCell(event, "client", Role.PLAIN);

        assertThat(cell.failsOnlyOnWeir(results(weir), results(kafka))).isEqualTo(fails);
    }

    @ParameterizedTest
    @CsvSource({
        "platformatic, STOPS, poll: Cannot find broker with node id 2, false",
        "platformatic, STOPS, poll: The fetch session epoch is invalid, true",
        "platformatic, WRONG_DATA, poll: Cannot find broker with node id 2, true",
        "librdkafka, STOPS, poll: Cannot find broker with node id 2, true"
    })
    void acceptsOnlyTheStopThatIsKnownFromKafka(
            String client, Outcome outcome, String detail, boolean fails) {
        var cell = new MatrixCell(Event.ROLLING_RESTART, client, Role.CONSUMER);

        assertThat(cell.failsOnlyOnWeir(List.of(new Result(outcome, detail)), results("OK")))
                .isEqualTo(fails);
    }

    private static List<Result> results(String outcomes) {
        return Stream.of(outcomes.split(" "))
                .map(name -> new Result(Outcome.valueOf(name), ""))
                .toList();
    }
}
