// SPDX-License-Identifier: Apache-2.0
package dev.weir.regex;

import java.util.ArrayDeque;

/// Computes an upper bound on the size of the program that RE2/J would compile from a pattern, in
/// one pass and without expanding repetitions. Not thread-safe.
///
/// The scanner tokenizes valid patterns exactly as RE2/J does. It does not report syntax errors:
/// RE2/J's parser does, before it expands anything.
final class RegexSizeEstimator {

    /// The maximum length of a pattern, in UTF-16 code units.
    static final int MAX_LENGTH = 4_096;

    /// The maximum nesting depth of groups.
    static final int MAX_DEPTH = 100;

    /// The maximum program size. A character or character class counts 1, and any other instruction
    /// counts [#CONTROL].
    static final int MAX_PROGRAM_SIZE = 4_096;

    /// The weight of an instruction that consumes no input: a branch, capture or anchor. RE2/J
    /// follows chains of them recursively, so this weight limits the stack depth.
    private static final int CONTROL = 2;

    /// RE2/J 1.8 never returns when it folds the case of one of these historic Cyrillic letters:
    /// the JDK's case mappings lead away from them and never back.
    private static final int UNFOLDABLE_FIRST = 0x1C80;

    private static final int UNFOLDABLE_LAST = 0x1C88;

    /// RE2/J folds a case-insensitive range one code point at a time, up to this one.
    private static final int FOLDED_LAST = 0x1044F;

    /// Folding this many code points counts as one instruction.
    private static final int FOLDS_PER_INSTRUCTION = 128;

    private final String pattern;

    /// For each open group, the value of [#size] where it began.
    private final ArrayDeque<Long> groupStarts = new ArrayDeque<>();

    private int position;
    private long size;

    /// The size of the operand that a repetition here would apply to; 0 if there is none.
    private long operandSize;

    /// Whether a flag group has mentioned `i`. Never reset, which errs on the safe side.
    private boolean mayIgnoreCase;

    /// A pattern exceeds a limit. The message is a [PatternCompileResult.Rejected#reason].
    static final class LimitException extends Exception {
        private static final long serialVersionUID = 1;

        LimitException(String reason) {
            super(reason);
        }
    }

    private RegexSizeEstimator(String pattern) {
        this.pattern = pattern;
    }

    /// Returns the weighted size of the program, at most [#MAX_PROGRAM_SIZE].
    static long checkedSize(String pattern) throws LimitException {
        if (pattern.length() > MAX_LENGTH) {
            throw new LimitException(
                    "has " + pattern.length() + " characters; the limit is " + MAX_LENGTH);
        }
        var scanner = new RegexSizeEstimator(pattern);
        while (scanner.hasMore()) {
            scanner.token();
        }
        scanner.endAlternative();
        return scanner.size;
    }

    private void token() throws LimitException {
        int c = next();
        switch (c) {
            case '(' -> openGroup();
            case ')' -> closeGroup();
            case '|' -> {
                endAlternative();
                grow(CONTROL);
                operandSize = 0;
            }
            case '?', '+' -> repeat(1, 1);
            case '*' -> repeat(1, 2);
            case '{' -> countedRepetition();
            case '^', '$' -> operand(CONTROL);
            case '[' -> characterClass();
            case '\\' -> escape();
            default -> literal(c);
        }
    }

    private void openGroup() throws LimitException {
        boolean captures = true;
        if (skip("?P<") || skip("?<")) {
            skipPast(">");
        } else if (skip("?")) {
            captures = false;
            while (hasMore() && !skip(":")) {
                if (skip(")")) {
                    // Flags only: a repetition after them applies to the operand before them.
                    return;
                }
                mayIgnoreCase |= next() == 'i';
            }
        }
        if (groupStarts.size() == MAX_DEPTH) {
            throw new LimitException("nests groups more than " + MAX_DEPTH + " deep");
        }
        groupStarts.push(size);
        grow(captures ? 2 * CONTROL : 0);
        operandSize = 0;
    }

    private void closeGroup() throws LimitException {
        endAlternative();
        if (!groupStarts.isEmpty()) {
            operandSize = size - groupStarts.pop();
        }
    }

    /// An empty alternative compiles to one instruction that does nothing.
    private void endAlternative() throws LimitException {
        grow(operandSize == 0 ? CONTROL : 0);
    }

    /// Reads `{n}`, `{n,}` or `{n,m}`. Any other brace is a literal.
    private void countedRepetition() throws LimitException {
        int start = position;
        int min = count();
        int max = min >= 0 && skip(",") ? count() : min;
        if (min < 0 || !skip("}")) {
            position = start;
            literal('{');
        } else if (max < 0) {
            repeat(Math.max(min, 1), 2);
        } else {
            repeat(Math.max(max, 1), max == 0 ? 1 : Math.max(0, max - min));
        }
    }

    /// Reads a decimal number without leading zeros, capped above [#MAX_PROGRAM_SIZE]; -1 if there
    /// is none.
    private int count() {
        if (skip("0")) {
            return 0;
        }
        int value = -1;
        while (isAtOneOf("0123456789")) {
            value = Math.min(Math.max(value, 0) * 10 + next() - '0', MAX_PROGRAM_SIZE + 1);
        }
        return value;
    }

    private void repeat(int copies, int branches) throws LimitException {
        long added = operandSize * (copies - 1) + (long) branches * CONTROL;
        grow(added);
        operandSize += added;
    }

    private void escape() throws LimitException {
        if (skip("Q")) {
            while (hasMore() && !skip("\\E")) {
                literal(next());
            }
        } else if (isAtOneOf("AbBz")) {
            position++;
            operand(CONTROL);
        } else if (skipClassEscape()) {
            operand(1);
        } else {
            literal(escapedCharacter());
        }
    }

    /// After a backslash, skips `d`, `pL`, `p{Greek}` and the like.
    private boolean skipClassEscape() {
        if (isAtOneOf("dDsSwW")) {
            position++;
            return true;
        }
        if (!skip("p") && !skip("P")) {
            return false;
        }
        if (next() == '{') {
            skipPast("}");
        }
        return true;
    }

    /// After a backslash, reads one character. The value is exact only above U+01FF.
    private int escapedCharacter() {
        int value = 0;
        if (skip("x{")) {
            while (hasMore() && !skip("}")) {
                value = Math.min(value * 16 + Character.digit(next(), 16), 0x110000);
            }
        } else if (skip("x")) {
            position += 2;
        } else if (isAtOneOf("01234567")) {
            for (int digits = 0; digits < 3 && isAtOneOf("01234567"); digits++) {
                position++;
            }
        } else {
            value = next();
        }
        return value;
    }

    private void characterClass() throws LimitException {
        var _ = skip("^");
        // A bracket in the first place is a literal.
        do {
            classMember();
        } while (hasMore() && !skip("]"));
        operand(1);
    }

    private void classMember() throws LimitException {
        if (pattern.startsWith("[:", position) && pattern.indexOf(":]", position) >= 0) {
            skipPast(":]");
            return;
        }
        boolean isEscape = skip("\\");
        if (isEscape && skipClassEscape()) {
            return;
        }
        int low = isEscape ? escapedCharacter() : next();
        int high = low;
        if (!pattern.startsWith("-]", position) && skip("-")) {
            high = skip("\\") ? escapedCharacter() : next();
        }
        fold(low, high);
    }

    private void literal(int c) throws LimitException {
        fold(c, c);
        operand(1);
    }

    private void fold(int low, int high) throws LimitException {
        if (!mayIgnoreCase) {
            return;
        }
        if (low <= UNFOLDABLE_LAST && high >= UNFOLDABLE_FIRST) {
            throw new LimitException(
                    "cannot ignore the case of U+1C80 to U+1C88; leave them out, or remove (?i)");
        }
        grow(Math.max(0, Math.min(high, FOLDED_LAST) - low) / FOLDS_PER_INSTRUCTION);
    }

    private void operand(int weight) throws LimitException {
        grow(weight);
        operandSize = weight;
    }

    private void grow(long added) throws LimitException {
        size += added;
        if (size > MAX_PROGRAM_SIZE) {
            throw new LimitException(
                    "is too complex: with its repetitions expanded, its size exceeds "
                            + MAX_PROGRAM_SIZE
                            + "; use smaller counts, or * and + instead of them");
        }
    }

    private boolean hasMore() {
        return position < pattern.length();
    }

    /// Reads one code point; 0 at the end.
    private int next() {
        int c = hasMore() ? pattern.codePointAt(position) : 0;
        position += Character.charCount(c);
        return c;
    }

    private boolean isAtOneOf(String characters) {
        return hasMore() && characters.indexOf(pattern.charAt(position)) >= 0;
    }

    private boolean skip(String text) {
        boolean matches = pattern.startsWith(text, position);
        position += matches ? text.length() : 0;
        return matches;
    }

    private void skipPast(String text) {
        int index = pattern.indexOf(text, position);
        position = index < 0 ? pattern.length() : index + text.length();
    }
}
