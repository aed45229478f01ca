// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import dev.weir.cli.command.CommandFailedException;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.regex.Pattern;

/// Parses and formats the timestamps in command-line options. Stateless.
///
/// It accepts milliseconds since the Unix epoch, ISO-8601 with a time zone, and relative times such
/// as `-15m`. A number that appears to be in another unit is rejected: read as milliseconds,
/// seconds fall in January 1970 and microseconds in the far future, so a command would select all
/// records or none. The console's `parseTime` applies the same rules.
public final class TimestampParser {

    /// The accepted formats, for help and error texts.
    public static final String SYNTAX_HELP =
            "milliseconds since the Unix epoch, a time such as 2026-01-31T12:00Z, or a relative"
                    + " time such as -90s, -15m, -1h or -7d.";

    private static final Pattern AGO = Pattern.compile("-(\\d{1,9})([smhd])");
    private static final Pattern WITHOUT_ZONE =
            Pattern.compile(
                    "(\\d{4}-\\d\\d-\\d\\d)(?:[T ](\\d\\d:\\d\\d(?::\\d\\d(?:\\.\\d+)?)?))?");

    /// The earliest plausible record timestamp. Any time until 2100 that is given in seconds is
    /// below this value.
    private static final long PLAUSIBLE_FROM_MS =
            Instant.parse("1990-01-01T00:00:00Z").toEpochMilli();

    /// How far in the future a timestamp may be, to allow for clock skew.
    private static final long MAX_CLOCK_SKEW_MS = Duration.ofMinutes(1).toMillis();

    private TimestampParser() {}

    /// Parses a time that is neither before 1970 nor in the future, and returns it in milliseconds
    /// since the Unix epoch.
    ///
    /// @param option the option's name, for error messages
    public static long parse(String option, String text, long nowMs) {
        var ms = read(option, text, nowMs);
        if (ms < 0) {
            throw new CommandFailedException(
                    "%s %s is %s, which is before 1970: use 0 for the earliest time"
                            .formatted(option, text, format(ms)));
        }
        if (ms > nowMs + MAX_CLOCK_SKEW_MS) {
            throw new CommandFailedException(
                    "%s %s is %s, which is in the future: the current time is %s"
                            .formatted(option, text, format(ms), format(nowMs)));
        }
        return ms;
    }

    /// Formats a time as ISO-8601 in UTC, with milliseconds if they are not zero.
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
                    "%s %s has no time zone: use %sT%sZ for UTC, or append an offset such as +09:00"
                            .formatted(option, text, zoneless.group(1), time));
        }
        try {
            return OffsetDateTime.parse(text.replace(' ', 'T')).toInstant().toEpochMilli();
        } catch (DateTimeParseException | ArithmeticException e) {
            throw new CommandFailedException(
                    option + " '" + text + "' is not a valid time: use " + SYNTAX_HELP, e);
        }
    }

    private static long number(String option, String text, long nowMs) {
        long number;
        try {
            number = Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new CommandFailedException(
                    option + " " + text + " is not a valid time: use " + SYNTAX_HELP, e);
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
        if (number > 0 && number < PLAUSIBLE_FROM_MS) {
            throw new CommandFailedException(
                    "%s %s would mean %s as milliseconds since the Unix epoch: write a date as 2026-01-31T12:00Z"
                            .formatted(option, text, format(number)));
        }
        return number;
    }

    /// Returns whether `ms` is between 1990 and ten years from now.
    private static boolean isPlausible(long ms, long nowMs) {
        return ms >= PLAUSIBLE_FROM_MS && ms < nowMs + Duration.ofDays(3650).toMillis();
    }

    private static CommandFailedException wrongUnitFailure(
            String option, String text, String unit, long asMs, long meantMs) {
        return new CommandFailedException(
                "%s %s looks like %s, but milliseconds are expected, so it would mean %s: did you mean %d, %s?"
                        .formatted(option, text, unit, format(asMs), meantMs, format(meantMs)));
    }
}
