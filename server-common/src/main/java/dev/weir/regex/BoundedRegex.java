// SPDX-License-Identifier: Apache-2.0
package dev.weir.regex;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;

/// A regular expression from a client, in RE2 syntax, whose compilation and matching have bounded
/// cost. All patterns from clients must be compiled with [#compile]. Thread-safe.
///
/// RE2/J matches in time linear in the text, but does not limit the pattern: it expands nested
/// repetitions (30 characters can need gigabytes) and recurses over the compiled program.
/// [RegexSizeEstimator] rejects such patterns before RE2/J sees them.
public final class BoundedRegex implements PatternCompileResult {

    /// An instruction, and its entries in the matcher that RE2/J keeps between calls.
    private static final long INSTRUCTION_BYTES = 200;

    /// That matcher has up to two states per instruction, each with two positions per group.
    private static final long GROUP_BYTES_PER_INSTRUCTION = 16;

    /// The table of ranges for a class such as `\pL`.
    private static final long UNICODE_CLASS_BYTES = 12 << 10;

    private final Pattern pattern;

    private BoundedRegex(Pattern pattern) {
        this.pattern = pattern;
    }

    /// Compiles `expression`, or rejects it if it is invalid or exceeds a limit of
    /// [RegexSizeEstimator].
    public static PatternCompileResult compile(String expression) {
        try {
            var _ = RegexSizeEstimator.checkedSize(expression);
            return new BoundedRegex(Pattern.compile(expression));
        } catch (RegexSizeEstimator.LimitException e) {
            return new Rejected(String.valueOf(e.getMessage()));
        } catch (PatternSyntaxException e) {
            return new Rejected("is not a valid RE2 expression: " + e.getDescription());
        }
    }

    /// Returns the number of instructions in the compiled program. Matching takes at most this many
    /// steps per character, so callers with long texts must limit the product.
    public int programSize() {
        return pattern.programSize();
    }

    /// Returns a high estimate of the heap that the pattern retains if one thread at a time uses
    /// it.
    public long memoryBytes() {
        int unicodeClasses = pattern.pattern().split("\\\\[pP]", -1).length - 1;
        return programSize()
                        * (INSTRUCTION_BYTES + GROUP_BYTES_PER_INSTRUCTION * pattern.groupCount())
                + unicodeClasses * UNICODE_CLASS_BYTES;
    }

    /// Returns whether the whole of `text` matches.
    public boolean matches(String text) {
        return pattern.matches(text);
    }

    /// Returns whether any part of `text` matches.
    public boolean isFoundIn(String text) {
        return pattern.matcher(text).find();
    }
}
