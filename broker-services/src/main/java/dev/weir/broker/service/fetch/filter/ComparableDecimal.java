// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/// A decimal number of any length that is parsed and compared in linear time. `BigDecimal` takes
/// quadratic time to parse, which is minutes for a record full of digits.
///
/// @param signum -1, 0 or 1
/// @param digits the significant digits, without leading or trailing zeros; empty for zero
/// @param exponent the value is `0.digits` times ten to this power
record ComparableDecimal(int signum, String digits, long exponent)
        implements Comparable<ComparableDecimal> {

    /// All quantifiers are possessive, so matching never backtracks.
    private static final Pattern SYNTAX =
            Pattern.compile("([+-]?+)(?=\\.?\\d)(\\d*+)(?:\\.(\\d*+))?+(?:[eE]([+-]?+)(\\d++))?+");

    /// Written exponents are capped at this magnitude.
    private static final long MAX_EXPONENT = 100_000_000_000_000_000L;

    /// Parses a decimal number, or returns empty if `text` is not one.
    static Optional<ComparableDecimal> parse(String text) {
        var parts = SYNTAX.matcher(text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        var digits = parts.group(2) + Objects.requireNonNullElse(parts.group(3), "");
        int first = 0;
        int end = digits.length();
        while (first < end && digits.charAt(first) == '0') {
            first++;
        }
        while (first < end && digits.charAt(end - 1) == '0') {
            end--;
        }
        if (first == end) {
            return Optional.of(new ComparableDecimal(0, "", 0));
        }
        long written = 0;
        for (int i = parts.start(5); i < parts.end(5); i++) {
            written = Math.min(written * 10 + text.charAt(i) - '0', MAX_EXPONENT);
        }
        long exponent =
                ("-".equals(parts.group(4)) ? -written : written) + parts.group(2).length() - first;
        int signum = parts.group(1).equals("-") ? -1 : 1;
        return Optional.of(new ComparableDecimal(signum, digits.substring(first, end), exponent));
    }

    @Override
    public int compareTo(ComparableDecimal other) {
        if (signum != other.signum) {
            return Integer.compare(signum, other.signum);
        }
        return signum
                * (exponent == other.exponent
                        ? digits.compareTo(other.digits)
                        : Long.compare(exponent, other.exponent));
    }
}
