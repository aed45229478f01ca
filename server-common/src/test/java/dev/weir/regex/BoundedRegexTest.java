// SPDX-License-Identifier: Apache-2.0
package dev.weir.regex;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests that [BoundedRegex] accepts ordinary regular expressions and rejects those that would need
/// too much time, memory or stack.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BoundedRegexTest {

    private static BoundedRegex compiled(String expression) {
        var result = BoundedRegex.compile(expression);
        assertThat(result).as(expression).isInstanceOf(BoundedRegex.class);
        return (BoundedRegex) result;
    }

    private static String rejection(String expression) {
        var result = BoundedRegex.compile(expression);
        assertThat(result).isInstanceOf(PatternCompileResult.Rejected.class);
        return ((PatternCompileResult.Rejected) result).reason();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "(((a{100}){100}){100}){100}",
                "(?:(?:a{1,1000}){1,1000}){1000,}",
                "(?P<a>(?<b>a{1000}){1000}){1000}",
                "a{1000}(?i){1000}(?s){1000}",
                "a{1000}\\Q\\E{1000}\\Q\\E{1000}",
                "((a{1000}[)]){1000}\\)){1000}",
                "[+-[:]((a{1000}){1000}){1000}:]",
                "(^){1000}(^){1000}",
                "a{99999999999999999999}"
            })
    void rejectsPatternsThatExpandToLargePrograms(String expression) {
        assertThat(rejection(expression)).contains("too complex");
    }

    /// A pattern of 10,000 alternatives overflows RE2/J's stack (google/re2j 77).
    @Test
    void rejectsLongAndDeeplyNestedPatterns() {
        assertThat(rejection(".*abcd$|".repeat(10_000))).contains("80000 characters");
        assertThat(rejection("(?:".repeat(101) + "a" + ")".repeat(101))).contains("100 deep");
        assertThat(rejection("(?i)[" + "\u1d00-\uffff".repeat(1_000) + "]")).contains("complex");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "(?i)\u1c80",
                "(?i)\\\u1c84",
                "(?i)\\Q\u1c88",
                "(?si:\\x{1c80})",
                "(?i)[\\x{100}-\\x{ffff}]",
                "(?i)[^\\t-\uffff]"
            })
    void rejectsCaseFoldingThatWouldNeverEnd(String expression) {
        assertThat(rejection(expression)).contains("U+1C80");
    }

    @ParameterizedTest
    @ValueSource(strings = {"(", ")", "[", "[a-", "\\", "\\x", "\\x{", "\\p", "(?", "(?P<", "*"})
    void rejectsInvalidSyntax(String expression) {
        assertThat(rejection(expression)).contains("not a valid RE2 expression");
    }

    /// A limit on nested repetition rejects the harmless `(?:a (?:b{0,99}|c{0,9})){0,5}`
    /// (eaftan/safere 135).
    @Test
    void acceptsOrdinaryPatterns() {
        var topics =
                IntStream.range(0, 100)
                        .mapToObj(i -> "production\\.orders\\.region-" + i)
                        .collect(Collectors.joining("|"));

        assertThat(compiled(topics).matches("production.orders.region-99")).isTrue();
        assertThat(compiled("[a-zA-Z0-9._-]{1,249}").matches("orders")).isTrue();
        assertThat(compiled("(?:a (?:b{0,99}|c{0,9})){0,5}").matches("a bba c")).isTrue();
        assertThat(compiled("(\\d{1,3}\\.){3}\\d{1,3}").isFoundIn("at 10.0.0.1:80")).isTrue();
        assertThat(compiled("(?i)[가-힣]+ ВЕС").isFoundIn("\u1c80 \u1c81 노트 вес")).isTrue();
        assertThat(compiled("(?i)\\p{Cyrillic}\\W\\pL[^a]").isFoundIn("\u1c80 Ж ж.")).isTrue();
        assertThat(compiled("\\Q(a{1000}){1000}\\E").matches("(a{1000}){1000}")).isTrue();
        assertThat(compiled("").matches("")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "(?:^){1000}(?:^){1000}",
                "a{0,1000}",
                "(?:a??){800}",
                "(){680}",
                "(|){400}"
            })
    void largestAcceptedPatternsRunOnHalfTheStackOfANode(String expression) throws Exception {
        var task = new FutureTask<>(() -> compiled(expression).isFoundIn("aaab"));

        Thread.ofPlatform().stackSize(nodeStackBytes() / 2).start(task);

        assertThat(task.get()).isTrue();
    }

    /// Returns the thread stack size that the launcher gives to a node.
    private static long nodeStackBytes() throws IOException {
        var options = Path.of("../broker-node/src/main/resources/dev/weir/cli/server.jvm");
        return Files.readAllLines(options).stream()
                .filter(line -> line.matches("-Xss\\d+m"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 20)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void estimateIsAnUpperBoundForRandomPatterns() throws RegexSizeEstimator.LimitException {
        var tokens =
                List.of(
                        ("a b ab . ( ( ) ) ) (?: (?i) (?P<n> | * + ? {9} {9} {0} {2,7} {3,} {0,}"
                                        + " {01} {,2} { } [ [^ ] ] - [: :] [:alpha:] \\ \\Q \\E \\d"
                                        + " \\pL \\p{Greek} \\x{29} \\x5d \\051 \\b ^ $ 😀")
                                .split(" "));
        var random = new SplittableRandom(34);
        int valid = 0;
        for (int i = 0; i < 50_000; i++) {
            var expression =
                    random.ints(random.nextInt(1, 12), 0, tokens.size())
                            .mapToObj(tokens::get)
                            .collect(Collectors.joining());
            if (BoundedRegex.compile(expression) instanceof BoundedRegex pattern) {
                valid++;
                // Every program also has one instruction that fails and one that matches.
                assertThat(pattern.programSize() - 2L)
                        .as(expression)
                        .isLessThanOrEqualTo(RegexSizeEstimator.checkedSize(expression));
            }
        }

        assertThat(valid).isGreaterThan(5_000);
    }
}
