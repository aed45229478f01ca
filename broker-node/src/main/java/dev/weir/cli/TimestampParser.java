// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.regex.Pattern;

/// Times as people and scripts type them, and as they are shown. Stateless.
///
/// Taken are milliseconds since the Unix epoch, ISO-8601 with a time zone, and how long ago. What
/// looks like another unit is refused: as milliseconds, seconds are January 1970 and microseconds
/// are a time to come, so a command would take everything for older, or for younger.
final class TimestampParser {

    /// For the descriptions of options.
    static final String SYNTAX_HELP =
            "milliseconds since the Unix epoch, 2026-01-31T12:00Z, or how long ago: -90s, -15m,"
                    + " -1h, -7d.";

    private static final Pattern AGO = Pattern.compile("-(\\d{1,9})([smhd])");
    private static final Pattern WITHOUT_ZONE =
            Pattern.compile(
                    "(\\d{4}-\\d\\d-\\d\\d)(?:[T ](\\d\\d:\\d\\d(?::\\d\\d(?:\\.\\d+)?)?))?");

    /// Nobody's log is older than 1990; seconds until the year 2100 are below it as milliseconds.
    private static final long PLAUSIBLE_FROM_MS =
            Instant.parse("1990-01-01T00:00:00Z").toEpochMilli();

    /// Clocks differ a little.
    private static final long MAX_CLOCK_SKEW_MS = Duration.ofMinutes(1).toMillis();

    private TimestampParser() {}

    /// A time that has come, in milliseconds since the Unix epoch.
    ///
    /// @param option which it is the value of
    static long parse(String option, String text, long nowMs) {
        var ms = read(option, text, nowMs);
        if (ms > nowMs + MAX_CLOCK_SKEW_MS) {
            throw new CommandFailedException(
                    "%s %s is %s, which has not come yet: it is %s now"
                            .formatted(option, text, format(ms), format(nowMs)));
        }
        return ms;
    }

    /// A time for people: UTC, to the millisecond where it has any.
    static String format(long ms) {
        try {
            return Instant.ofEpochMilli(ms).toString();
        } catch (DateTimeException e) {
            return ms + " ms";
        }
    }

    private static long read(String option, String text, long nowMs) {
        if (!text.isEmpty() && text.chars().allMatch(c -> c >= '0' && c <= '9')) {
            return number(option, text, nowMs);
        }
        var ago = AGO.matcher(text);
        if (ago.matches()) {
            var unit =
                    switch (ago.group(2)) {
                        case "s" -> ChronoUnit.SECONDS;
                        case "m" -> ChronoUnit.MINUTES;
                        case "h" -> ChronoUnit.HOURS;
                        default -> ChronoUnit.DAYS;
                    };
            return nowMs - unit.getDuration().toMillis() * Long.parseLong(ago.group(1));
        }
        var zoneless = WITHOUT_ZONE.matcher(text);
        if (zoneless.matches()) {
            var time = zoneless.group(2) == null ? "00:00" : zoneless.group(2);
            throw new CommandFailedException(
                    "%s %s names no time zone: write %sT%sZ for UTC, or end it like +09:00"
                            .formatted(option, text, zoneless.group(1), time));
        }
        try {
            return OffsetDateTime.parse(text.replace(' ', 'T')).toInstant().toEpochMilli();
        } catch (DateTimeParseException | ArithmeticException e) {
            throw new CommandFailedException(
                    option + " '" + text + "' is no time: use " + SYNTAX_HELP, e);
        }
    }

    private static long number(String option, String text, long nowMs) {
        long number;
        try {
            number = Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new CommandFailedException(
                    option + " " + text + " is no time: use " + SYNTAX_HELP, e);
        }
        if (number > 0 && number < PLAUSIBLE_FROM_MS && isPlausible(number * 1000, nowMs)) {
            throw wrongUnitFailure(option, text, "seconds", number, number * 1000);
        }
        if (number > nowMs + MAX_CLOCK_SKEW_MS && isPlausible(number / 1000, nowMs)) {
            throw wrongUnitFailure(option, text, "microseconds", number, number / 1000);
        }
        if (number > nowMs + MAX_CLOCK_SKEW_MS && isPlausible(number / 1_000_000, nowMs)) {
            throw wrongUnitFailure(option, text, "nanoseconds", number, number / 1_000_000);
        }
        return number;
    }

    /// Whether it is a time that a log may have to do with: of the past decades, or the next.
    private static boolean isPlausible(long ms, long nowMs) {
        return ms >= PLAUSIBLE_FROM_MS && ms < nowMs + Duration.ofDays(3650).toMillis();
    }

    private static CommandFailedException wrongUnitFailure(
            String option, String text, String unit, long asMs, long meantMs) {
        return new CommandFailedException(
                "%s %s looks like %s, and is wanted in milliseconds, where it is %s: did you mean %d, %s?"
                        .formatted(option, text, unit, format(asMs), meantMs, format(meantMs)));
    }
}
