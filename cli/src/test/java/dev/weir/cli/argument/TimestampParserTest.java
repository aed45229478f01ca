// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.cli.command.CommandFailedException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Instant;

/// Tests the timestamp formats that CLI options accept, and the errors for common mistakes.
class TimestampParserTest {

    private static final long NOW_MS = Instant.parse("2026-12-20T10:00:00Z").toEpochMilli();

    @ParameterizedTest
    @CsvSource({
        "1797760800000, 2026-12-20T10:00:00Z",
        "0, 1970-01-01T00:00:00Z",
        "2026-12-20T09:59Z, 2026-12-20T09:59:00Z",
        "2026-12-20T09:59:01.5Z, 2026-12-20T09:59:01.500Z",
        "2026-12-20T19:00+09:00, 2026-12-20T10:00:00Z",
        "2026-12-20 10:00:00+00:00, 2026-12-20T10:00:00Z",
        "1970-01-21T00:00Z, 1970-01-21T00:00:00Z",
        "-90s, 2026-12-20T09:58:30Z",
        "-1h, 2026-12-20T09:00:00Z",
        "-30d, 2026-11-20T10:00:00Z"
    })
    void parsesEpochMillisIso8601AndRelativeTimes(String text, String time) {
        assertThat(TimestampParser.format(TimestampParser.parse("--timestamp", text, NOW_MS)))
                .isEqualTo(time);
    }

    @ParameterizedTest
    @CsvSource({
        "1797760800, seconds",
        "1797760800000000, microseconds",
        "1797760800000000000, nanoseconds"
    })
    void detectsWrongUnitAndSuggestsMillis(String text, String unit) {
        assertThatThrownBy(() -> TimestampParser.parse("--timestamp", text, NOW_MS))
                .hasMessageContaining("looks like " + unit)
                .hasMessageContaining("did you mean 1797760800000, 2026-12-20T10:00:00Z?");
    }

    /// As the upper bound of a deletion, a future time would delete all records.
    @ParameterizedTest
    @CsvSource({"2062-12-20T10:00Z", "1797847200000", "9223372036854775807"})
    void rejectsFutureTime(String text) {
        assertThatThrownBy(() -> TimestampParser.parse("--before-timestamp", text, NOW_MS))
                .hasMessageContaining("is in the future: the current time is 2026-12-20T10:00:00Z");
    }

    @ParameterizedTest
    @CsvSource({
        "20261229, would mean 1970",
        "202612291300, would mean 1976",
        "1969-12-31T23:59:59.999Z, before 1970",
        "-99999d, before 1970",
        "2026-29-12T13:00Z, not a valid time",
        "2026-02-30T13:00Z, not a valid time"
    })
    void rejectsImpossibleAndImplausibleTimes(String text, String message) {
        assertThatThrownBy(() -> TimestampParser.parse("--timestamp", text, NOW_MS))
                .hasMessageContaining(message);
    }

    @Test
    void rejectsTimeWithoutZoneWithSuggestion() {
        assertThatThrownBy(() -> TimestampParser.parse("--timestamp", "2026-12-20", NOW_MS))
                .hasMessageContaining("use 2026-12-20T00:00Z for UTC");
    }

    @ParameterizedTest
    @CsvSource({"yesterday", "''", "-1", "99999999999999999999"})
    void rejectsInvalidTimeAndShowsFormats(String text) {
        assertThatThrownBy(() -> TimestampParser.parse("--timestamp", text, NOW_MS))
                .isInstanceOf(CommandFailedException.class)
                .hasMessageContaining("2026-01-31T12:00Z");
    }
}
