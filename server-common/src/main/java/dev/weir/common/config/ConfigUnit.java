// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import static java.util.Objects.requireNonNullElse;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/// Parses and formats numeric settings with unit suffixes, such as `7d` or `10GiB`. Each constant
/// is a base unit in which values are stored.
///
/// Suffixes are case-sensitive and follow a whole number directly. Suffixes that have more than one
/// common meaning (`M`, `GB`, `y`) are rejected. Rates are an exception: they accept `kB` (or
/// `KB`), `MB` and `GB`, which are powers of 1000 as is usual for transfer rates, and the word
/// `unlimited`. A rate can also be written as it is displayed, such as `1.5 MB/s`, and is rounded
/// down to whole bytes. The console's `parseRate` applies the same rules. Thread-safe.
public enum ConfigUnit {
    MILLISECONDS,
    SECONDS,
    BYTES,
    BYTES_PER_SECOND;

    private record Suffix(String text, long factor) {}

    /// Largest first; factors are in milliseconds.
    private static final List<Suffix> DURATIONS =
            List.of(
                    new Suffix("d", 86_400_000),
                    new Suffix("h", 3_600_000),
                    new Suffix("m", 60_000),
                    new Suffix("s", 1_000),
                    new Suffix("ms", 1));

    /// Largest first; factors are in bytes.
    private static final List<Suffix> SIZES =
            List.of(
                    new Suffix("TiB", 1L << 40),
                    new Suffix("GiB", 1L << 30),
                    new Suffix("MiB", 1L << 20),
                    new Suffix("KiB", 1L << 10),
                    new Suffix("B", 1));

    /// Largest first; factors are in bytes per second.
    private static final List<Suffix> RATES =
            List.of(
                    new Suffix("TiB", 1L << 40),
                    new Suffix("GiB", 1L << 30),
                    new Suffix("GB", 1_000_000_000),
                    new Suffix("MiB", 1L << 20),
                    new Suffix("MB", 1_000_000),
                    new Suffix("KiB", 1L << 10),
                    new Suffix("kB", 1_000),
                    // Only parsed: formatting takes the first suffix that fits.
                    new Suffix("KB", 1_000),
                    new Suffix("B", 1));

    private static final String UNLIMITED = "unlimited";

    private static final Pattern PLAIN = Pattern.compile("[-+]?\\d+");
    private static final Pattern WITH_SUFFIX = Pattern.compile("(\\d+)([A-Za-z]+)");

    /// Commas must separate thousands, so that the decimal number `1,5` is not read as 15.
    private static final Pattern RATE =
            Pattern.compile(
                    "(?=\\.?\\d)(?<whole>\\d{1,30}|[1-9]\\d{0,2}(?:,\\d{3}){1,9})?"
                            + "(?<fraction>\\.\\d{1,30})?(?: ?(?<suffix>[A-Za-z]+)(?:/s)?)?");

    /// Returns the unit that the name of a configuration key ends in, or empty if it has none.
    public static Optional<ConfigUnit> ofKey(String name) {
        if (name.endsWith(".ms")) {
            return Optional.of(MILLISECONDS);
        }
        if (name.endsWith(".seconds")) {
            return Optional.of(SECONDS);
        }
        if (name.endsWith(".bytes.per.second") || name.endsWith(".throttled.rate")) {
            return Optional.of(BYTES_PER_SECOND);
        }
        return name.endsWith(".bytes") ? Optional.of(BYTES) : Optional.empty();
    }

    /// Returns the value of a configuration key in its base unit. Plain numbers, and the values of
    /// keys without a unit, are returned unchanged.
    ///
    /// @throws IllegalArgumentException as [#parse]
    public static String normalize(String key, String value) {
        return ofKey(key)
                .filter(_ -> !PLAIN.matcher(value).matches())
                .map(unit -> Long.toString(unit.parse(value)))
                .orElse(value);
    }

    /// Returns the value of a configuration key with its readable form, such as `604800000 = 7d`,
    /// or only the value if that form would add nothing.
    public static String describe(String key, String value) {
        var unit = ofKey(key);
        if (unit.isEmpty()) {
            return value;
        }
        long number;
        try {
            number = Long.parseLong(value);
        } catch (NumberFormatException _) {
            return value;
        }
        if (key.equals(ConfigKeys.REPLICA_REASSIGNMENT_MIN_FREE_BYTES.name()) && number == -1) {
            return value + " = automatic";
        }
        if (key.startsWith("local.retention.") && number == TieringConfigKeys.SAME_AS_TOTAL) {
            return value + " = same as " + key.substring("local.".length());
        }
        if (number == -1 || number == Long.MAX_VALUE) {
            return value + " = " + UNLIMITED;
        }
        var text = number > 0 ? unit.get().format(number) : value;
        return text.startsWith(value) ? value : value + " = " + text;
    }

    /// Parses a number in this unit, which may be negative, or a non-negative number with a suffix.
    ///
    /// @throws IllegalArgumentException if the text is malformed or ambiguous, overflows a `long`,
    ///   or is not a whole number in this unit; the message does not repeat the text
    public long parse(String text) {
        if (this == BYTES_PER_SECOND && text.equals(UNLIMITED)) {
            return Long.MAX_VALUE;
        }
        try {
            if (PLAIN.matcher(text).matches()) {
                return Long.parseLong(text);
            }
            return this == BYTES_PER_SECOND ? parseRate(text) : parseWithSuffix(text);
        } catch (NumberFormatException | ArithmeticException e) {
            throw new IllegalArgumentException(
                    "it is too large for a 64-bit number of " + label(), e);
        }
    }

    private static long parseRate(String text) {
        var parts = RATE.matcher(text);
        if (parts.matches()) {
            var unit = requireNonNullElse(parts.group("suffix"), "B");
            var whole = requireNonNullElse(parts.group("whole"), "0").replace(",", "");
            var fraction = requireNonNullElse(parts.group("fraction"), "");
            for (var suffix : RATES) {
                // A fraction of a byte is probably meant in another unit.
                if (suffix.text().equals(unit) && (fraction.isEmpty() || suffix.factor() > 1)) {
                    return Math.addExact(
                            Math.multiplyExact(Long.parseLong(whole), suffix.factor()),
                            fractionOf(suffix.factor(), fraction));
                }
            }
        }
        throw new IllegalArgumentException(
                "it is not a whole number of bytes per second, or a number followed by kB, MB, GB,"
                        + " KiB, MiB or GiB");
    }

    /// Multiplies by a fraction such as `.25`, and rounds down. A double would be inexact.
    private static long fractionOf(long factor, String fraction) {
        long product = 0;
        for (int i = fraction.length() - 1; i > 0; i--) {
            product = ((fraction.charAt(i) - '0') * factor + product) / 10;
        }
        return product;
    }

    private long parseWithSuffix(String text) {
        var parts = WITH_SUFFIX.matcher(text);
        if (parts.matches()) {
            for (var suffix : suffixes()) {
                if (suffix.text().equals(parts.group(2))) {
                    return scale(Long.parseLong(parts.group(1)), suffix);
                }
            }
        }
        throw new IllegalArgumentException(
                "it is not a whole number of %s, or a whole number followed by %s"
                        .formatted(
                                label(),
                                this == BYTES
                                        ? "B, KiB, MiB, GiB or TiB"
                                        : "ms, s, m (minutes), h or d"));
    }

    private long scale(long number, Suffix suffix) {
        long smallest = Math.multiplyExact(number, suffix.factor());
        if (smallest % factor() != 0) {
            throw new IllegalArgumentException("it is not a whole number of " + label());
        }
        return smallest / factor();
    }

    /// Formats a non-negative value with the largest suffix that fits: exactly if possible (`36h`),
    /// otherwise rounded to one decimal (`~1.5GiB`).
    public String format(long value) {
        double smallest = (double) value * factor();
        for (var suffix : suffixes()) {
            long step = suffix.factor() / factor();
            if (step > 0 && value >= step && value % step == 0 && value / step < 1024) {
                return value / step + suffix.text();
            }
        }
        for (var suffix : suffixes()) {
            if (smallest >= suffix.factor()) {
                var amount = smallest / suffix.factor();
                return amount == Math.rint(amount)
                        ? (long) amount + suffix.text()
                        : String.format(Locale.ROOT, "~%.1f%s", amount, suffix.text());
            }
        }
        return this == BYTES ? value + "B" : Long.toString(value);
    }

    private List<Suffix> suffixes() {
        return switch (this) {
            case BYTES -> SIZES;
            case BYTES_PER_SECOND -> RATES;
            case MILLISECONDS, SECONDS -> DURATIONS;
        };
    }

    private long factor() {
        return this == SECONDS ? 1_000 : 1;
    }

    private String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
