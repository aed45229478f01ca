// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import com.google.re2j.Pattern;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.core.BoundedRegex;
import dev.weir.broker.foundation.limits.core.PatternCompileResult;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/// A filter for record searches that matches records by words, a regular expression or a field
/// comparison. Thread-safe.
///
/// The cost of testing a record is known beforehand, in *steps*: the record's size in bytes times a
/// factor that depends on the filter. A step takes at most some tens of nanoseconds. A record that
/// would take more than [#MAX_STEPS_PER_RECORD] is not tested.
public final class RecordSearchFilter {

    /// The cost limit for one record. It allows any regular expression of up to about 90
    /// instructions on a record of 1 MiB.
    public static final long MAX_STEPS_PER_RECORD = 100_000_000;

    /// The maximum length of a filter, in UTF-16 code units.
    private static final int MAX_LENGTH = 4_096;

    private static final int MAX_WORDS = 100;

    /// A substring search compares about this many characters in one step.
    private static final int CHARACTERS_PER_STEP = 32;

    /// The fixed cost of a record and of each of its headers, expressed as bytes.
    private static final int OVERHEAD_BYTES = 8;

    private static final Pattern COMPARISON =
            Pattern.compile(
                    "\\s*(key|value|header)((?:\\.[^\\s.=!<>]+)*)\\s*(==|!=|<=|>=|<|>)\\s*(.+?)\\s*");

    /// Matches a comparison that lacks its right-hand operand.
    private static final Pattern INCOMPLETE_COMPARISON =
            Pattern.compile("\\s*(key|value|header)(\\.[^\\s.=!<>]+)*\\s*[=!<>]=?\\s*");

    /// Matches one search term: a quoted phrase or a single word.
    private static final Pattern WORD = Pattern.compile("\"([^\"]+)\"|(\\S+)");

    private final Predicate<Record> predicate;
    private final int stepsPerByte;

    /// The outcome of testing one record.
    public enum Result {
        MATCH,
        NO_MATCH,
        /// The record is too large for this filter and was not tested.
        SKIPPED
    }

    private RecordSearchFilter(Predicate<Record> predicate, int stepsPerByte) {
        this.predicate = predicate;
        this.stepsPerByte = stepsPerByte;
    }

    /// Tests `record`, unless that would take more than [#MAX_STEPS_PER_RECORD] steps.
    public Result test(Record record) {
        if (stepsPerByte > 1 && sizeBytes(record) * stepsPerByte > MAX_STEPS_PER_RECORD) {
            return Result.SKIPPED;
        }
        return predicate.test(record) ? Result.MATCH : Result.NO_MATCH;
    }

    /// Returns an upper bound on the steps that decoding and testing `record` take.
    public long steps(Record record) {
        long sizeBytes = sizeBytes(record);
        return sizeBytes * stepsPerByte > MAX_STEPS_PER_RECORD
                ? sizeBytes
                : sizeBytes * stepsPerByte;
    }

    /// Returns the size of the key, value and headers of `record`, plus a small fixed overhead.
    public static long sizeBytes(Record record) {
        long bytes = OVERHEAD_BYTES + length(record.key()) + length(record.value());
        for (var header : record.headers()) {
            bytes += OVERHEAD_BYTES + header.key().length() + length(header.value());
        }
        return bytes;
    }

    private static long length(@Nullable ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }

    /// Parses a filter. A blank one matches every record.
    ///
    /// @throws ApiException `INVALID_REQUEST` if it is malformed, too long or too complex
    public static RecordSearchFilter of(String text) {
        if (text.length() > MAX_LENGTH) {
            throw invalid("has " + text.length() + " characters; the limit is " + MAX_LENGTH);
        }
        if (text.isBlank()) {
            return new RecordSearchFilter(_ -> true, 1);
        }
        if (text.length() > 2 && text.startsWith("/") && text.endsWith("/")) {
            return matching(text.substring(1, text.length() - 1));
        }
        var comparison = COMPARISON.matcher(text);
        if (comparison.matches()) {
            var predicate =
                    comparing(
                            comparison.group(1),
                            List.of(comparison.group(2).replaceFirst("^\\.", "").split("\\.", -1)),
                            comparison.group(3),
                            literal(comparison.group(4)));
            return new RecordSearchFilter(predicate, 1);
        }
        if (INCOMPLETE_COMPARISON.matches(text)) {
            throw invalid("is incomplete: add a value after the comparison operator");
        }
        return words(lowerCase(text));
    }

    private static ApiException invalid(String reason) {
        return new ApiException(ApiError.badField("filter", reason));
    }

    /// Returns a filter that requires every term to occur somewhere in the key, value or headers.
    private static RecordSearchFilter words(String text) {
        var words = new ArrayList<String>();
        var found = WORD.matcher(text);
        while (found.find()) {
            words.add(found.group(1) == null ? found.group(2) : found.group(1));
        }
        if (words.size() > MAX_WORDS) {
            throw invalid("has " + words.size() + " words; the limit is " + MAX_WORDS);
        }
        return new RecordSearchFilter(
                record -> {
                    var missing = new ArrayList<>(words);
                    return anyText(
                            record,
                            each -> {
                                missing.removeIf(lowerCase(each)::contains);
                                return missing.isEmpty();
                            });
                },
                words.size() + text.length() / CHARACTERS_PER_STEP);
    }

    /// Replaces the dotted capital I and the forms of sigma first: `String.toLowerCase` treats them
    /// specially, and takes quadratic time for a text full of them.
    private static String lowerCase(String text) {
        return text.replace('\u0130', 'i')
                .replace('\u03a3', '\u03c3')
                .replace('\u03c2', '\u03c3')
                .toLowerCase(Locale.ROOT);
    }

    private static RecordSearchFilter matching(String expression) {
        return switch (BoundedRegex.compile(expression)) {
            case BoundedRegex pattern ->
                    new RecordSearchFilter(
                            record -> anyText(record, pattern::isFoundIn), pattern.programSize());
            case PatternCompileResult.Rejected(var reason) -> throw invalid(reason);
        };
    }

    private static boolean anyText(Record record, Predicate<String> test) {
        if (test.test(text(record.key())) || test.test(text(record.value()))) {
            return true;
        }
        return record.headers().stream()
                .anyMatch(header -> test.test(header.key()) || test.test(text(header.value())));
    }

    private static String text(@Nullable ByteBuffer bytes) {
        return bytes == null ? "" : StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
    }

    private static String literal(String text) {
        boolean isQuoted =
                text.length() > 1
                        && (text.startsWith("\"") || text.startsWith("'"))
                        && text.charAt(text.length() - 1) == text.charAt(0);
        return isQuoted ? text.substring(1, text.length() - 1) : text;
    }

    private static Predicate<Record> comparing(
            String target, List<String> path, String operator, String expected) {
        var number = ComparableDecimal.parse(expected);
        return record -> {
            var found =
                    switch (target) {
                        case "key" -> record.key() == null ? null : text(record.key());
                        case "header" ->
                                record.headers().stream()
                                        .filter(each -> each.key().equals(path.getFirst()))
                                        .map(each -> text(each.value()))
                                        .findFirst()
                                        .orElse(null);
                        default -> field(text(record.value()), path);
                    };
            if (found == null) {
                return false;
            }
            // Compare numerically if both sides are numbers, otherwise as text.
            int order =
                    number.flatMap(
                                    right ->
                                            ComparableDecimal.parse(found)
                                                    .map(left -> left.compareTo(right)))
                            .orElseGet(() -> found.compareTo(expected));
            return holds(operator, order);
        };
    }

    /// Returns a JSON field as text, or null if the field is missing or `json` is not JSON. An
    /// empty path selects the whole text.
    private static @Nullable String field(String json, List<String> path) {
        return path.getFirst().isEmpty() ? json : JsonFieldExtractor.find(json, path);
    }

    private static boolean holds(String operator, int order) {
        return switch (operator) {
            case "==" -> order == 0;
            case "!=" -> order != 0;
            case "<" -> order < 0;
            case "<=" -> order <= 0;
            case ">" -> order > 0;
            default -> order >= 0;
        };
    }
}
