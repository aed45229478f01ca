// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import dev.weir.schema.WorkBudget;

import java.util.Set;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/// Runs `java.util.regex` with limits on its time, stack and memory. Thread-safe.
///
/// The input is wrapped in a `CharSequence` that counts the matcher's calls, and throws an
/// exception at a limit. Counting `charAt` is not enough, because `(|)(|)(|)...` backtracks without
/// reading. [PatternTranslator] therefore adds a [#PROBE] to every operator. The matcher then does
/// little work, and adds only a few stack frames, between two calls.
///
/// The limit on the stack allows a few hundred repetitions of a group of variable length. That
/// restricts the patterns with lookaround or backreferences, for which [EcmaPattern] has no other
/// engine.
final class BacktrackingRegex {

    /// An empty lookahead. It always matches, and with transparent bounds it calls `length`.
    static final String PROBE = "(?=)";

    private static final int CALLS_PER_STACK_CHECK = 512;
    private static final int MAX_STACK_FRAMES = 2_000;

    /// Limits memory, because the matcher remembers each position at which a group has failed.
    private static final int MAX_PROBES = 1_000_000;

    private static final StackWalker STACK =
            StackWalker.getInstance(
                    Set.of(
                            StackWalker.Option.RETAIN_CLASS_REFERENCE,
                            StackWalker.Option.DROP_METHOD_INFO));

    private final Pattern pattern;
    private final int stepsPerTwoCalls;

    /// @throws PatternSyntaxException if the pattern is malformed
    /// @throws LimitException if it uses a feature that Java lacks
    BacktrackingRegex(PatternTranslator.Translation translation) {
        this.stepsPerTwoCalls = 1 + translation.maxClassMembers() / 16;
        try {
            this.pattern =
                    Pattern.compile(
                            translation.instrumented(), Pattern.UNIX_LINES | Pattern.UNICODE_CASE);
        } catch (PatternSyntaxException e) {
            if (Stream.of("Look-behind", "Unknown character", "Unknown Unicode")
                    .anyMatch(e.getDescription()::startsWith)) {
                throw new LimitException(e.getDescription());
            }
            throw e;
        }
    }

    /// @throws LimitException if the match needs more than `maxSteps`, or too much stack or memory
    boolean isFoundIn(String text, long maxSteps, WorkBudget budget) {
        return pattern.matcher(new CountingText(text, maxSteps, budget))
                .useTransparentBounds(true)
                .find();
    }

    private final class CountingText implements CharSequence {
        private final String text;
        private final WorkBudget budget;
        private long stepsLeft;
        private long calls;
        private int probes;

        CountingText(String text, long maxSteps, WorkBudget budget) {
            this.text = text;
            this.stepsLeft = maxSteps;
            this.budget = budget;
        }

        @Override
        public int length() {
            probes++;
            count();
            return text.length();
        }

        @Override
        public char charAt(int index) {
            count();
            if (index < 0 || index >= text.length()) {
                // Java reads outside the text if the minimum length of a match overflows.
                throw new LimitException("its repetition counts are too large");
            }
            return text.charAt(index);
        }

        private void count() {
            calls++;
            if (calls % 2 == 0) {
                spend(stepsPerTwoCalls);
            }
            if (calls % CALLS_PER_STACK_CHECK == 0) {
                long frames =
                        STACK.walk(
                                stack ->
                                        stack.takeWhile(
                                                        frame ->
                                                                frame.getDeclaringClass()
                                                                        != BacktrackingRegex.class)
                                                .count());
                spend(frames);
                if (frames > MAX_STACK_FRAMES) {
                    throw new LimitException("it repeats a group too often");
                }
            }
        }

        private void spend(long steps) {
            budget.spend(steps);
            stepsLeft -= steps;
            if (stepsLeft < 0 || probes > MAX_PROBES) {
                throw new LimitException("it backtracks too often");
            }
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return text.subSequence(start, end);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
