// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import com.google.re2j.Pattern;

import dev.weir.broker.service.fetch.filter.RecordMatcher.Evaluation;
import dev.weir.broker.service.fetch.filter.RecordMatcher.Result;
import dev.weir.broker.service.schema.decode.DecodedData;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.record.Record;
import dev.weir.regex.BoundedRegex;
import dev.weir.regex.PatternCompileResult;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/// Searches the key, value and headers of a record for words or a regular expression. Thread-safe.
///
/// Many JSON libraries store characters outside ASCII as escape sequences, but users search for the
/// characters. A JSON text is therefore searched both as it is stored and with its escapes decoded.
/// Likewise, data with a schema is searched both as it is stored and as JSON.
final class TextFilter {

    private static final int MAX_WORDS = 100;

    /// Matches one search term: a quoted phrase or a single word.
    private static final Pattern WORD = Pattern.compile("\"([^\"]+)\"|(\\S+)");

    /// The characters that may follow a backslash in JSON, and the characters they stand for.
    private static final String ESCAPE_LETTERS = "\"\\/bfnrt";

    private static final String ESCAPED_CHARACTERS = "\"\\/\b\f\n\r\t";

    private final Predicate<List<String>> predicate;
    private final int stepsPerByte;
    private final long patternBytes;

    private TextFilter(Predicate<List<String>> predicate, int stepsPerByte, long patternBytes) {
        this.predicate = predicate;
        this.stepsPerByte = stepsPerByte;
        this.patternBytes = patternBytes;
    }

    /// Returns a filter that requires every term to occur somewhere in the key, value or headers.
    static TextFilter ofWords(String text) {
        var words = new ArrayList<String>();
        var found = WORD.matcher(lowerCase(text));
        while (found.find()) {
            words.add(found.group(1) == null ? found.group(2) : found.group(1));
        }
        if (words.size() > MAX_WORDS) {
            throw RecordMatcher.invalid(
                    "has " + words.size() + " words; the limit is " + MAX_WORDS);
        }
        return new TextFilter(
                texts -> {
                    var missing = new ArrayList<>(words);
                    for (int i = 0; i < texts.size() && !missing.isEmpty(); i++) {
                        missing.removeIf(lowerCase(texts.get(i))::contains);
                    }
                    return missing.isEmpty();
                },
                words.size() + text.length() / StepCounter.CHARACTERS_PER_STEP,
                0);
    }

    /// Returns a filter that requires the pattern to occur in the key, the value or a header.
    static TextFilter ofRegex(String text) {
        return switch (BoundedRegex.compile(text)) {
            case BoundedRegex pattern ->
                    new TextFilter(
                            texts -> texts.stream().anyMatch(pattern::isFoundIn),
                            pattern.programSize(),
                            pattern.memoryBytes());
            case PatternCompileResult.Rejected(var reason) -> throw RecordMatcher.invalid(reason);
        };
    }

    long patternBytes() {
        return patternBytes;
    }

    Evaluation evaluate(Record record, DecodedParts decoded) {
        var texts = new ArrayList<String>();
        texts.add(text(record.key()));
        texts.add(text(record.value()));
        for (var header : record.headers()) {
            texts.add(header.key());
            texts.add(text(header.value()));
        }
        addJson(texts, decoded.key());
        addJson(texts, decoded.value());
        long sizeBytes = RecordMatcher.sizeBytes(record) + decoded.sizeBytes();
        int storedTexts = texts.size();
        for (int i = 0; i < storedTexts; i++) {
            if (hasJsonEscapes(texts.get(i))) {
                texts.add(unescape(texts.get(i)));
                sizeBytes += texts.getLast().length();
            }
        }
        long steps = sizeBytes * stepsPerByte;
        if (stepsPerByte > 1 && steps > RecordMatcher.MAX_STEPS_PER_RECORD) {
            return new Evaluation(Result.TOO_EXPENSIVE, sizeBytes);
        }
        return new Evaluation(predicate.test(texts) ? Result.MATCH : Result.NO_MATCH, steps);
    }

    private static void addJson(List<String> texts, @Nullable DecodedData decoded) {
        if (decoded != null && decoded.json() != null) {
            texts.add(decoded.json());
        }
    }

    /// Replaces the dotted capital I and the forms of sigma first: `String.toLowerCase` treats them
    /// specially, and takes quadratic time for a text full of them.
    private static String lowerCase(String text) {
        return text.replace('\u0130', 'i')
                .replace('\u03a3', '\u03c3')
                .replace('\u03c2', '\u03c3')
                .toLowerCase(Locale.ROOT);
    }

    private static String text(@Nullable ByteBuffer bytes) {
        return bytes == null ? "" : StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
    }

    /// The text only has to start like JSON, so that truncated documents are found too.
    private static boolean hasJsonEscapes(String text) {
        return text.indexOf('\\') >= 0 && "{[\"".indexOf(text.stripLeading().charAt(0)) >= 0;
    }

    /// Decodes the valid escape sequences, and keeps all other characters.
    private static String unescape(String json) {
        var text = new StringBuilder(json.length());
        int at = 0;
        while (at < json.length()) {
            char next = json.charAt(at++);
            if (next == '\\' && at < json.length()) {
                int letter = ESCAPE_LETTERS.indexOf(json.charAt(at));
                if (letter >= 0) {
                    next = ESCAPED_CHARACTERS.charAt(letter);
                    at++;
                } else if (json.charAt(at) == 'u' && hasFourHexDigits(json, at + 1)) {
                    next = (char) HexFormat.fromHexDigits(json, at + 1, at + 5);
                    at += 5;
                }
            }
            text.append(next);
        }
        return text.toString();
    }

    private static boolean hasFourHexDigits(String text, int from) {
        for (int at = from; at < from + 4; at++) {
            if (at >= text.length() || !HexFormat.isHexDigit(text.charAt(at))) {
                return false;
            }
        }
        return true;
    }
}
