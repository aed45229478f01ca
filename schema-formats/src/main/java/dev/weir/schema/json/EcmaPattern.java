// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import dev.weir.regex.BoundedRegex;
import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A regular expression of a schema, in ECMA-262 syntax, that matches within a budget. Thread-safe.
///
/// Two engines are used. [BacktrackingRegex] runs first, because it spends only the steps that it
/// takes. If it needs more than a few steps per character, [BoundedRegex] takes over, unless the
/// pattern has lookaround or backreferences. That engine takes linear time, but its worst case must
/// be spent in advance, which for `^.{1,255}$` exceeds the budget of an ordinary record.
final class EcmaPattern {

    private static final int BACKTRACKING_STEPS_PER_CHAR = 6;
    private static final int INSTRUCTIONS_PER_STEP = 3;
    private static final Pattern LITERAL_PREFIX = Pattern.compile("\\^([\\w-]{1,32})(?![?*{])");

    private final String source;
    private final @Nullable BacktrackingRegex backtracking;
    private final @Nullable BoundedRegex linear;
    private final String unsupportedReason;

    /// A text that every matching string starts with.
    private final String prefix;

    private EcmaPattern(
            String source,
            @Nullable BacktrackingRegex backtracking,
            @Nullable BoundedRegex linear,
            String unsupportedReason) {
        this.source = source;
        this.backtracking = backtracking;
        this.linear = linear;
        this.unsupportedReason = unsupportedReason;
        Matcher literal = LITERAL_PREFIX.matcher(source);
        this.prefix =
                !source.contains("|") && !source.contains("\\Q") && literal.lookingAt()
                        ? literal.group(1)
                        : "";
    }

    /// Compiles a pattern. One that is too large or unsupported fails only when it is used, so that
    /// its schema can be registered.
    ///
    /// @throws PatternSyntaxException if the pattern is malformed
    static EcmaPattern compile(String source, WorkBudget budget) {
        budget.spend(100L + source.length());
        try {
            var translation = PatternTranslator.translate(source);
            budget.spend(4L * translation.instrumented().length());
            var backtracking = new BacktrackingRegex(translation);
            // The parser of RE2/J copies the rest of the pattern at many of its tokens.
            long chars = translation.plain().length();
            budget.spend(chars * chars / 256);
            if (BoundedRegex.compile(translation.plain()) instanceof BoundedRegex linear) {
                budget.spend(linear.memoryBytes() / 8);
                return new EcmaPattern(source, backtracking, linear, "");
            }
            // It may have built the table of every Unicode class before it gave up.
            budget.spend(1_000L * (source.split("\\\\[pP]", -1).length - 1));
            return new EcmaPattern(source, backtracking, null, "");
        } catch (LimitException e) {
            return new EcmaPattern(source, null, null, String.valueOf(e.getMessage()));
        }
    }

    String source() {
        return source;
    }

    /// Returns false only if no string matches both patterns.
    boolean mayOverlap(EcmaPattern other) {
        return prefix.startsWith(other.prefix) || other.prefix.startsWith(prefix);
    }

    /// Returns whether any part of `text` matches.
    ///
    /// @throws LimitException if that cannot be determined
    boolean isFoundIn(String text, WorkBudget budget) {
        if (backtracking == null) {
            throw cannotEvaluate(unsupportedReason);
        }
        budget.spend(2 + JsonValues.steps(source));
        long chars = text.length() + 1L;
        try {
            return backtracking.isFoundIn(
                    text,
                    linear == null
                            ? Long.MAX_VALUE
                            : source.length() + BACKTRACKING_STEPS_PER_CHAR * chars,
                    budget);
        } catch (LimitException e) {
            if (linear == null) {
                throw cannotEvaluate(
                        e.getMessage() + " for a string of " + text.length() + " characters");
            }
            budget.spend(20 + chars * linear.programSize() / INSTRUCTIONS_PER_STEP);
            return linear.isFoundIn(text);
        }
    }

    private LimitException cannotEvaluate(String reason) {
        return new LimitException(
                "cannot evaluate the pattern \""
                        + source
                        + "\": "
                        + reason
                        + "; simplify the pattern");
    }
}
