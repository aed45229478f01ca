// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import static dev.weir.broker.service.fetch.filter.FilterSpec.Mode.EXPRESSION;
import static dev.weir.broker.service.fetch.filter.FilterSpec.Mode.REGEX;
import static dev.weir.broker.service.fetch.filter.FilterSpec.Mode.WORDS;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.fetch.filter.RecordMatcher.Result;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests the syntax and matching of all kinds of filters, and their limits on expensive filters and
/// records.
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RecordMatcherTest {

    private static final String ORDER =
            """
            {"status":"refused","total":812.40,"id":9007199254740993,"hash":18446744073709551615,
             "items":[{"sku":"LAMP"},{"price":5}],"zip":"100","coupon":null,"zero":-0.0,"gift":true,
             "name":"M\\u00fcller","city":"\\uc11c\\uc6b8","url":"a\\/b\\u0026c","path":"c:\\\\u0041x",
             "mood":"\\ud83d\\ude00","twice":1,"twice":2}
            """;

    private static ByteBuffer bytes(String text) {
        return text == null ? null : ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    private static RecordMatcher compile(FilterSpec.Mode mode, String filter) {
        return RecordMatcher.compile(new FilterSpec(mode, filter));
    }

    private static Record record(String value) {
        var headers =
                List.of(
                        new RecordHeader("hop", bytes("first")),
                        new RecordHeader("hop", bytes("second")),
                        new RecordHeader("retry-count", bytes("3")),
                        new RecordHeader("flag", null));
        return new Record(7, 1, bytes("Cust-7"), bytes(value), headers);
    }

    private static Result test(FilterSpec.Mode mode, String filter, String value) {
        return compile(mode, filter).test(record(value));
    }

    private static String array(String element, int count) {
        return "[" + String.join(",", Collections.nCopies(count, element)) + "]";
    }

    private static void assertRejected(
            FilterSpec.Mode mode, String filter, String... messageParts) {
        assertThatThrownBy(() -> compile(mode, filter))
                .isInstanceOfSatisfying(
                        ApiException.class,
                        e -> assertThat(e.error().reason()).isEqualTo(ErrorReason.INVALID_REQUEST))
                .hasMessageContainingAll(messageParts);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            textBlock =
                    """
                    WORDS; ``; MATCH
                    WORDS; REFUSED; MATCH
                    WORDS; refused cust-7 second; MATCH
                    WORDS; refused paid; NO_MATCH
                    WORDS; status refused; MATCH
                    WORDS; "status refused"; NO_MATCH
                    WORDS; value.total > 100; NO_MATCH
                    WORDS; /ref.+d/; NO_MATCH
                    WORDS; MÜLLER 서울 a/b&c 😀; MATCH
                    WORDS; M\\u00fcller; MATCH
                    WORDS; Ax; NO_MATCH
                    REGEX; ref.+d; MATCH
                    REGEX; ^refused$; NO_MATCH
                    REGEX; M.ller; MATCH
                    REGEX; ^second$; MATCH
                    """)
    void searchesStoredAndUnescapedText(FilterSpec.Mode mode, String filter, Result expected) {
        assertThat(test(mode, filter, ORDER)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            textBlock =
                    """
                            value.status != "paid" && value.total > 100; MATCH
                            value.status != "paid" && value.total > 900; NO_MATCH
                            value.status in ["paid", "refused"]; MATCH
                            value.total > 812.4; NO_MATCH
                            value.total >= 812.4; MATCH
                            value.id == 9007199254740993; MATCH
                            value.id == 9007199254740992; NO_MATCH
                            value.hash > 18446744073709551614u; MATCH
                            value.zero in [-1, 0]; MATCH
                            value.twice == 2; MATCH
                            value["total"] > 100 && value["twice"] < value["total"]; MATCH
                            size(value["items"]) == 2 && int(value["zip"]) == 100; MATCH
                            (offset < 0 ? 1 : value.total) > 100 && -value.total < 0; MATCH
                            (offset > 0 ? value.total : 1) > 100; MATCH
                            value.gift; MATCH
                            value.status; INAPPLICABLE
                            value.zip > 5; INAPPLICABLE
                            value.zip == 100; NO_MATCH
                            int(value.zip) > 5; MATCH
                            value.coupon > 5 || value.gift > 5 || value.items > 5; INAPPLICABLE
                            value.none != 1; INAPPLICABLE
                            value.none == 1 || value.gift; MATCH
                            !has(value.none); MATCH
                            type(value.zip) == string; MATCH
                            value.items[0].sku == "LAMP"; MATCH
                            value.items[2].sku == "LAMP"; INAPPLICABLE
                            value.items.exists(i, i.price < value.total); MATCH
                            value.items.exists_one(i, has(i.sku)); MATCH
                            value.items.all(i, size(i) == 1); MATCH
                            double(value.total) * 2.0 > 1600 && value.id % 2 == 1; MATCH
                            value.name.matches("^Mü") && matches(key, "t-[0-9]"); MATCH
                            value.total.matches("8"); INAPPLICABLE
                            value_text.contains("812.40"); MATCH
                            key == "Cust-7" && key.startsWith("C") && key != null; MATCH
                            offset == 7 && timestamp_ms == 1; MATCH
                            header.hop == "first" && "second" == header.hop; MATCH
                            header.hop != "second"; NO_MATCH
                            ["x", "second"].exists(h, header.hop == h); MATCH
                    header.hop[0] == "second"; NO_MATCH
                            header["retry-count"] == "3"; MATCH
                            header["retry-count"].exists(h, int(h) > 2); MATCH
                            header.none != "x"; INAPPLICABLE
                            has(header.none) == false; MATCH
                    """)
    void evaluatesExpression(String filter, Result expected) {
        assertThat(test(EXPRESSION, filter, ORDER)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            textBlock =
                    """
                            value.a = 1; 9; Compare with ==
                            value.a === 1; 11; Compare with ==
                            value.a > 1 and value.b > 1; 13; with &&
                            value.a == "x; 12; Close the string
                            value.items.0.sku == 1; 12; value.items[0]
                            value.total >; 14; Write a condition
                            value.status == refused; 17; Put text in quotes
                            key == 5; 5; operands of one type
                            header.hop > 5; 12; list of strings
                            header.hop != 5; 12; list of strings
                    header.hop == 5; 12; list of strings
                            offset; 1; not true or false
                            key + key == "a"; 1; concatenation
                            value["a"] * 2 > 1; 6; double(value.total)
                            value.a * 2 > 1; 6; double(value.total)
                            value.map(x, x) == []; 10; no function map
                            duration("1s") > duration("2s"); 9; no function duration
                            key.matches(key); 13; not a string literal
                            key.contains(key); 14; not a string literal
                            key.matches("(a{100}){100}"); 13; simplify the pattern
                            [value, value] == []; 2; only literals
                            value == {"a": 1}; 10; cannot create objects
                            value.all(key, true); 10; another name
                    """)
    void rejectsExpressionWithPositionAndHint(String filter, int column, String hint) {
        assertRejected(EXPRESSION, filter, "column " + column + ":", hint);
    }

    /// Covers the parser's error paths, where any other exception would be an internal error.
    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void compilesOrRejectsRandomTokens() {
        var tokens =
                "value header key .a . ( ) [ ] { } == != ! - ? : , && 1 1e999 'a' ' \\ ` in has( .all(x, x .matches( \n // 😀"
                        .split(" ");
        var random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            var filter =
                    random.ints(1 + random.nextInt(6), 0, tokens.length)
                            .mapToObj(at -> tokens[at])
                            .collect(Collectors.joining());
            try {
                assertThat(test(EXPRESSION, filter, ORDER))
                        .as(filter)
                        .isNotEqualTo(Result.TOO_EXPENSIVE);
            } catch (RuntimeException e) {
                assertThat(e)
                        .as(filter)
                        .isInstanceOf(ApiException.class)
                        .hasMessageContaining("column");
            }
        }
    }

    /// A filter that compares a field with `null` finds nothing:
    /// <https://github.com/kafbat/kafka-ui/issues/630>
    @Test
    void distinguishesNullFromMissingField() {
        assertThat(test(EXPRESSION, "value.a == null", "{\"a\":null}")).isEqualTo(Result.MATCH);
        assertThat(test(EXPRESSION, "value.a == null", "{\"a\":\"null\"}"))
                .isEqualTo(Result.NO_MATCH);
        assertThat(test(EXPRESSION, "value.a == null", "{}")).isEqualTo(Result.INAPPLICABLE);
        assertThat(test(EXPRESSION, "value.a == null", null)).isEqualTo(Result.INAPPLICABLE);
        assertThat(test(EXPRESSION, "value_text == null", null)).isEqualTo(Result.MATCH);
    }

    /// A header without a value causes an exception, or is hidden:
    /// <https://github.com/tchiotludo/akhq/issues/56>
    @Test
    void findsHeaderWithoutValue() {
        assertThat(test(EXPRESSION, "header.flag == null && header.flag != ''", ORDER))
                .isEqualTo(Result.MATCH);
        assertThat(test(WORDS, "flag", ORDER)).isEqualTo(Result.MATCH);
    }

    @Test
    void recordIsUndecodableOnlyIfTheResultNeedsTheMalformedPart() {
        for (var value :
                List.of(
                        "",
                        "word",
                        "{a:1}",
                        "{\"a\":1,",
                        "{\"a\":1} 2",
                        "NaN",
                        "[".repeat(100_000))) {
            assertThat(test(EXPRESSION, "value.a == 1", value)).isEqualTo(Result.UNDECODABLE);
            assertThat(test(EXPRESSION, "!has(value.a)", value)).isEqualTo(Result.UNDECODABLE);
            assertThat(test(EXPRESSION, "value.a == 1 || offset == 7", value))
                    .isEqualTo(Result.MATCH);
            assertThat(test(EXPRESSION, "value.a == 1 && offset == 8", value))
                    .isEqualTo(Result.NO_MATCH);
        }
        var binaryKey = new Record(0, 0, ByteBuffer.wrap(new byte[] {-1}), null, List.of());
        assertThat(compile(EXPRESSION, "key != 'a'").test(binaryKey)).isEqualTo(Result.UNDECODABLE);
    }

    @Test
    void missingFieldDoesNotHideUndecodablePart() {
        assertThat(test(EXPRESSION, "header.none == 'a' || value.a == 1", "word"))
                .isEqualTo(Result.UNDECODABLE);
    }

    @Test
    void hugeNumbersAreComparedOrUndecodable() {
        assertThat(test(EXPRESSION, "value > 5", "7".repeat(1_000))).isEqualTo(Result.MATCH);
        assertThat(test(EXPRESSION, "value > 5", "1e" + "9".repeat(1_000))).isEqualTo(Result.MATCH);
        assertThat(test(EXPRESSION, "value > 5", "7".repeat(900_000)))
                .isEqualTo(Result.UNDECODABLE);
    }

    /// A backtracking matcher would never finish, and exceed the timeout of the class.
    @Test
    void patternMatchesInLinearTime() {
        assertThat(test(REGEX, "(a+)+$", "a".repeat(50_000) + "!")).isEqualTo(Result.NO_MATCH);
    }

    @Test
    void rejectsInvalidPatternsAndOversizedFilters() {
        assertRejected(WORDS, "word ".repeat(20_000), "characters");
        assertRejected(WORDS, "w ".repeat(101), "101 words");
        for (var pattern :
                List.of(
                        "(",
                        "a{1000000}",
                        "(".repeat(2_000) + ")".repeat(2_000),
                        "(((a{100}){100}){100}){100}")) {
            assertRejected(REGEX, pattern, "filter");
        }
        assertRejected(EXPRESSION, "value.n > " + "7".repeat(900_000), "characters");
        assertRejected(EXPRESSION, "!(".repeat(1_300) + "true" + ")".repeat(1_300), "column");
        assertRejected(EXPRESSION, "value" + ".a".repeat(2_000), "column");
        assertRejected(EXPRESSION, "1+".repeat(2_000) + "1 > 0", "column");
        assertRejected(
                EXPRESSION,
                IntStream.range(0, 11)
                        .mapToObj("key.matches('%d')"::formatted)
                        .collect(Collectors.joining("||")),
                "10 patterns");
    }

    @Test
    void recordThatIsTooLargeForThePatternIsTooExpensive() {
        var value = "a".repeat(900_000);

        assertThat(test(REGEX, "a{0,1000}b", value)).isEqualTo(Result.TOO_EXPENSIVE);
        assertThat(test(REGEX, "a{0,1000}b", "aab")).isEqualTo(Result.MATCH);
        assertThat(test(REGEX, "[0-9a-f]{32}-", value + "-")).isEqualTo(Result.MATCH);
    }

    /// The limit depends on CEL reporting the value of each kind of subexpression.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "value_text.%s",
                "value.a[0].%s",
                "value.b.%s",
                "value['b'].%s",
                "string(value.b).%s",
                "(offset > 0 ? value.b : key).%s",
                "value.a.exists(x, x.%s)",
                "value.b.%s || true"
            })
    void countsEveryStringThatIsSearched(String template) {
        var value = "{\"a\":[\"%1$s\"],\"b\":\"%1$s\"}".formatted("b".repeat(100_000));

        assertThat(test(EXPRESSION, template.formatted("matches('a{0,1000}b')"), value))
                .isEqualTo(Result.TOO_EXPENSIVE);
    }

    @Test
    void limitsLoopsAndDecodedValues() {
        var cubic = "value.all(a, value.all(b, value.all(c, c == 0)))";

        assertThat(test(EXPRESSION, cubic, array("0", 10))).isEqualTo(Result.MATCH);
        assertThat(test(EXPRESSION, cubic, array("0", 100))).isEqualTo(Result.TOO_EXPENSIVE);
        assertThat(test(EXPRESSION, "value.all(a, a == 0)", array("0", 40_000)))
                .isEqualTo(Result.MATCH);
        assertThat(test(EXPRESSION, "value.exists(a, a.b)", array("0", 5_000)))
                .isEqualTo(Result.INAPPLICABLE);
        assertThat(test(EXPRESSION, "value.exists(a, 'x' in value)", array("0", 10_000)))
                .isEqualTo(Result.TOO_EXPENSIVE);
        assertThat(test(EXPRESSION, "size(value) > 0", array("{}", 50_000)))
                .isEqualTo(Result.TOO_EXPENSIVE);
    }

    @Test
    void ignoresCaseInLinearTime() {
        assertThat(test(WORDS, "needle", "İ".repeat(450_000) + "NEEDLE")).isEqualTo(Result.MATCH);
        assertThat(test(WORDS, "οδός", "Σ".repeat(450_000) + " ΟΔΌΣ")).isEqualTo(Result.MATCH);
    }
}
