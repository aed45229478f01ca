// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static dev.weir.schema.json.TestSchemas.budget;
import static dev.weir.schema.json.TestSchemas.parse;
import static dev.weir.schema.json.TestSchemas.validate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.regex.BoundedRegex;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;

/// Tests the meaning of patterns, and the limits on their work.
class EcmaPatternTest {

    private static boolean find(String pattern, String text) {
        return EcmaPattern.compile(pattern, budget())
                .isFoundIn(text, WorkBudget.forData(text.length()));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    ^(?=.*\\d)(?!.*\\s).{4,}$ ; abc1 ; abcd
                    (?<!a{1,2})b+ ; cb ; ab
                    ^(?<the_first>.)\\k<the_first>\\1$ ; aaa ; aab
                    ^[\\w-.]+$ ; a-b.c ; a,b
                    ^[[a&&b]+$ ; [&a ; c
                    ^[^]{}$ ; x{} ; x
                    ^\\u00e9\\ud83d\\ude00\\u{41}$ ; é😀A ; eA
                    ^\\p{Letter}[^\\S]\\p{Lu}$ ; é A ; é a
                    (?i)^(?P<x>ab)$ ; AB ; abc
                    """)
    void followsEcmaSyntax(String pattern, String matching, String other) {
        assertThat(find(pattern, matching)).isTrue();
        assertThat(find(pattern, other)).isFalse();
    }

    /// Validators often lack these escapes: https://github.com/zaggino/z-schema/issues/298
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    Regional_Indicator ; 🇩 ; D
                    RI ; 🇩 ; 😀
                    ExtPict ; 😀 ; 1
                    Uppercase_Letter ; É ; é
                    General_Category=Decimal_Number ; ٣ ; a
                    Initial_Punctuation ; « ; »
                    Script=Greek ; α ; a
                    Hex_Digit ; f ; ٣
                    ASCII ; a ; é
                    ID_Start ; é ; 1
                    XID_Continue ; 1 ; ゛
                    Dash ; − ; _
                    """)
    void knowsUnicodePropertiesOfEcma(String property, String member, String other) {
        for (String form : List.of("\\p{%s}", "[!\\p{%s}]", "[^\\P{%s}]", "(?!\\P{%s}).")) {
            String pattern = "^" + form.formatted(property) + "$";

            assertThat(find(pattern, member)).as(pattern).isTrue();
            assertThat(find(pattern, other)).as(pattern).isFalse();
        }
    }

    @Test
    void matchesEmojiAsZodDoes() {
        String pattern =
                "^(?=[\\s\\S]*[\\p{Extended_Pictographic}\\p{Regional_Indicator}\\u20E3])"
                        + "[\\p{Extended_Pictographic}\\p{Emoji_Component}]+$";

        assertThat(List.of("😀", "🇩🇪", "😀🇩🇪".repeat(1_000)))
                .allMatch(text -> find(pattern, text));
        assertThat(List.of("", "1", "😀a")).noneMatch(text -> find(pattern, text));
    }

    @Test
    void decidesPatternsWithoutLookaroundInLinearTime() {
        assertThat(find("^(.*a){12}$", "a".repeat(200) + "b")).isFalse();
        assertThat(find("^(a|bc)*$", "abc".repeat(5_000))).isTrue();
        assertThat(find("^.{1,1000}$", "a".repeat(1_000))).isTrue();
    }

    @Test
    void countsBacktrackingThatReadsNoCharacter() {
        for (String pattern :
                List.of("(|)".repeat(60) + "(?!)", "(?=)(?:(?:){99999999}){99999999}")) {
            assertThatThrownBy(() -> find(pattern, ""))
                    .isInstanceOf(WorkBudget.ExceededException.class);
        }
    }

    @Test
    void unsupportedPatternFailsOnlyWhenUsed() throws Exception {
        var schema = parse("{not:{type:'string',pattern:'(?<=a+b+)d'}}");

        validate(schema, "1");
        assertThatThrownBy(() -> validate(schema, "'d'"))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining("cannot evaluate the pattern");
    }

    @Test
    void bothEnginesAgreeOnRandomPatterns() {
        var tokens =
                List.of(
                        "a b . ( ) (?: | * + ? {2} {1,} { [ [^ ] - ^ $ \\ \\s \\S \\w \\b \\1 &&"
                                .split(" ", -1));
        var random = new SplittableRandom(1);
        int compared = 0;
        for (int i = 0; i < 1_000; i++) {
            String source =
                    random.ints(random.nextInt(1, 7), 0, tokens.size())
                            .mapToObj(tokens::get)
                            .collect(Collectors.joining());
            try {
                var translation = PatternTranslator.translate(source);
                var backtracking = new BacktrackingRegex(translation);
                if (BoundedRegex.compile(translation.plain()) instanceof BoundedRegex linear) {
                    compared++;
                    for (String text : List.of("", "a", "ab\n", "b a", "aa-&", "\r")) {
                        assertThat(backtracking.isFoundIn(text, Long.MAX_VALUE, budget()))
                                .as("%s in %s", source, text)
                                .isEqualTo(linear.isFoundIn(text));
                    }
                }
            } catch (PatternSyntaxException | LimitException _) {
                // Many random patterns are malformed.
            }
        }
        assertThat(compared).isGreaterThan(200);
    }
}
