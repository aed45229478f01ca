// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

/// A record filter as the user wrote it. [RecordMatcher#compile] validates it. The mode is always
/// explicit, so that a mistyped expression is rejected instead of being searched for as words.
///
/// @param text the words, pattern or expression
public record FilterSpec(Mode mode, String text) {

    /// Matches every record.
    public static final FilterSpec NONE = new FilterSpec(Mode.WORDS, "");

    /// The language of a filter's text.
    public enum Mode {
        /// Words and quoted phrases that must all occur, in upper or lower case.
        WORDS,
        /// A regular expression in RE2 syntax.
        REGEX,
        /// A condition in the Common Expression Language (CEL).
        EXPRESSION
    }

    /// Returns whether the text has no condition, so that every record matches. Whitespace is a
    /// condition only in a regular expression.
    public boolean isNone() {
        return mode == Mode.REGEX ? text.isEmpty() : text.isBlank();
    }
}
