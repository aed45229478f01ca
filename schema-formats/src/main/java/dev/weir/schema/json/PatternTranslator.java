// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/// Rewrites an ECMA-262 regular expression in syntax that has the same meaning in Java and RE2.
/// Common extensions of Java and Python, such as `(?i)` and `(?P<name>`, are accepted as well.
///
/// Only known tokens are copied, and all punctuation in literals is escaped, so a pattern cannot
/// hide an operator from the probes of [BacktrackingRegex]. Not thread-safe.
final class PatternTranslator {

    private static final int MAX_CHARS = 16_384;

    // Both engines recurse over these parts of a pattern.
    private static final int MAX_OPERATORS = 1_000;
    private static final int MAX_GROUP_DEPTH = 50;
    private static final int MAX_CLASS_MEMBERS = 500;

    private static final String EVERY_CHARACTER = "\\x00-\\x{10ffff}";
    private static final String SPACE =
            "\\t-\\r \\xa0\\x{1680}\\x{2000}-\\x{200a}\\x{2028}\\x{2029}\\x{202f}"
                    + "\\x{205f}\\x{3000}\\x{feff}";
    private static final String NOT_SPACE =
            "!-\\x9f\\x00-\\x08\\x0e-\\x1f\\xa1-\\x{167f}\\x{1681}-\\x{1fff}"
                    + "\\x{200b}-\\x{2027}\\x{202a}-\\x{202e}\\x{2030}-\\x{205e}"
                    + "\\x{2060}-\\x{2fff}\\x{3001}-\\x{fefe}\\x{ff00}-\\x{10ffff}";

    private static final Pattern QUANTIFIER = Pattern.compile("(?:[*+?]|\\{\\d+(?:,\\d*)?})[?+]?");
    private static final Pattern SHORT_QUANTIFIER = Pattern.compile("\\?|\\{(?:\\d+,)?\\d{1,3}}");
    private static final Pattern GROUP =
            Pattern.compile("\\(\\?(?:[:=!>]|<[=!]|([imsu]*)(?:-[is]+)?[:)])");
    private static final Pattern CAPTURE = Pattern.compile("\\((?:\\?P?<([\\p{L}\\w$]+)>|(?!\\?))");
    private static final Pattern BACKREFERENCE =
            Pattern.compile("\\\\(?:([1-9]\\d{0,2})|k<([\\p{L}\\w$]+)>)");
    private static final Pattern ANCHOR = Pattern.compile("[$^]|\\\\[bBAzZ]");
    private static final Pattern QUOTE = Pattern.compile("(?s)\\\\Q(.*?)(?:\\\\E|\\z)");
    private static final Pattern CLASS_ESCAPE =
            Pattern.compile("\\\\(?:[dDwWsS]|([pP])(?:\\{([\\w=]+)}|[A-Z]))");
    private static final Pattern HEX =
            Pattern.compile("x\\p{XDigit}{2}|u\\p{XDigit}{4}|[xu]\\{\\p{XDigit}{1,6}}");
    private static final Pattern LOW_SURROGATE =
            Pattern.compile("\\\\u([dD][c-fC-F]\\p{XDigit}{2})");
    private static final Pattern OCTAL = Pattern.compile("[0-3][0-7]{0,2}|[4-7][0-7]?");

    /// @param plain the pattern without captures, for RE2, which rejects the features that it lacks
    /// @param instrumented the pattern with probes, for Java
    record Translation(String plain, String instrumented, int maxClassMembers) {}

    private final String source;
    private final Matcher token;
    private final StringBuilder plain = new StringBuilder();
    private final StringBuilder instrumented = new StringBuilder();
    private final Map<String, Integer> groupNumbers = new HashMap<>();
    private int position;
    private int groups;
    private int depth;

    /// The depth inside the outermost open lookbehind, or 0 if there is none.
    private int lookbehindDepth;

    private int operators;
    private int maxClassMembers;
    private boolean canRepeat;
    private boolean isMultiline;

    private PatternTranslator(String source) {
        this.source = source;
        this.token = QUANTIFIER.matcher(source);
    }

    /// @throws PatternSyntaxException if the pattern is malformed
    /// @throws LimitException if it is too large or unsupported
    static Translation translate(String source) {
        checkLimit(source.length(), MAX_CHARS, "characters");
        var translator = new PatternTranslator(source);
        if (!source.startsWith("^")) {
            // Java takes quadratic time to prepare the search for a leading literal.
            translator.operator("");
        }
        while (translator.position < source.length()) {
            translator.translateToken();
            checkLimit(translator.operators, MAX_OPERATORS, "operators");
            checkLimit(translator.depth, MAX_GROUP_DEPTH, "nested groups");
        }
        return new Translation(
                translator.plain.toString(),
                translator.instrumented.toString(),
                translator.maxClassMembers);
    }

    private void translateToken() {
        if (skip(QUANTIFIER)) {
            if (!canRepeat) {
                throw malformed("Nothing to repeat");
            }
            if (lookbehindDepth > 0 && !SHORT_QUANTIFIER.matcher(token.group()).lookingAt()) {
                // Java's computation of the length overflows, which gives wrong results.
                throw new LimitException("a lookbehind can repeat more than 999 times");
            }
            operator(token.group());
        } else if (skip(GROUP)) {
            if (lookbehindDepth == 0 && token.group().startsWith("(?<")) {
                lookbehindDepth = depth + 1;
            }
            isMultiline |= token.group().contains("m");
            depth += token.group().endsWith(")") ? 0 : 1;
            operator(token.group());
        } else if (skip(CAPTURE)) {
            depth++;
            groups++;
            if (token.group(1) != null) {
                groupNumbers.put(token.group(1), groups);
            }
            operator("(");
            plain.append("?:");
        } else if (skip("(")) {
            throw new LimitException("the group at index " + (position - 1) + " is not supported");
        } else if (skip(")")) {
            lookbehindDepth = lookbehindDepth == depth ? 0 : lookbehindDepth;
            depth--;
            operator("");
            atom(")");
        } else if (skip("|")) {
            // Alternatives do not add to the depth of the recursion.
            operators--;
            operator("|");
        } else if (skip(ANCHOR)) {
            boolean isEnd =
                    token.group().equals("\\Z") || (token.group().equals("$") && !isMultiline);
            operator(isEnd ? "\\z" : token.group());
        } else if (skip(BACKREFERENCE)) {
            backreference();
        } else if (skip(QUOTE)) {
            token.group(1).codePoints().forEach(c -> atom(literal(c)));
        } else if (skip("[")) {
            characterSet(characterClass());
        } else if (skip(CLASS_ESCAPE)) {
            characterSet("[" + classEscape() + "]");
        } else if (skip(".")) {
            characterSet(".");
        } else {
            atom(literal(character()));
        }
    }

    private void backreference() {
        Integer number =
                token.group(1) == null
                        ? groupNumbers.get(token.group(2))
                        : Integer.valueOf(token.group(1));
        if (number == null || number > groups) {
            throw new LimitException("a backreference precedes its group");
        }
        operator("(?:");
        instrumented.append('\\').append(number);
        // RE2 rejects this escape, whereas it would read two digits as an octal number.
        plain.append("\\k");
        atom(")");
    }

    private String characterClass() {
        boolean isNegated = skip("^");
        if (skip("]")) {
            return (isNegated ? "[" : "[^") + EVERY_CHARACTER + "]";
        }
        var text = new StringBuilder(isNegated ? "[^" : "[");
        int members = 0;
        while (!skip("]")) {
            if (skip(CLASS_ESCAPE)) {
                String escape = classEscape();
                members += escapeMembers(escape);
                text.append(escape);
            } else {
                members++;
                text.append(literal(character()));
                if (!source.startsWith("-]", position) && skip("-")) {
                    text.append(isAt(CLASS_ESCAPE) ? literal('-') : "-" + literal(character()));
                }
            }
        }
        checkLimit(members, MAX_CLASS_MEMBERS, "members in a character class");
        maxClassMembers = Math.max(maxClassMembers, members);
        return text.append(']').toString();
    }

    /// Counts the ranges and properties of a translated class escape.
    private static int escapeMembers(String escape) {
        return escape.split("(?<!-)\\\\", -1).length - 1;
    }

    /// Returns the class escape that was just read, in the form that it has inside brackets.
    private String classEscape() {
        String property = token.group(2);
        String defined = property == null ? null : UnicodeProperties.characterClass(property);
        if (defined != null) {
            // RE2 would misread a nested class, so it gets an escape that it rejects.
            plain.append("\\k");
            return token.group(1).equals("P") ? "[^" + defined + "]" : defined;
        }
        if (property != null && property.length() > 2 && !property.matches("(Is|In|.*=).*")) {
            return "\\" + token.group(1) + "{Is" + property + "}";
        }
        return switch (token.group()) {
            case "\\s" -> SPACE;
            case "\\S" -> NOT_SPACE;
            default -> token.group();
        };
    }

    private int character() {
        if (!skip("\\")) {
            return next();
        }
        if (skip(OCTAL)) {
            return Integer.parseInt(token.group(), 8);
        }
        if (skip(HEX)) {
            int c =
                    Integer.parseInt(
                            token.group().substring(1).replace("{", "").replace("}", ""), 16);
            return Character.isBmpCodePoint(c)
                            && Character.isHighSurrogate((char) c)
                            && skip(LOW_SURROGATE)
                    ? Character.toCodePoint((char) c, (char) Integer.parseInt(token.group(1), 16))
                    : c;
        }
        int c = next();
        return switch (c) {
            case 'b' -> '\b';
            case 't' -> '\t';
            case 'n' -> '\n';
            case 'v' -> 0x0B;
            case 'f' -> '\f';
            case 'r' -> '\r';
            case 'c' -> next() % 32;
            default -> c;
        };
    }

    private static String literal(int c) {
        return Character.isLetterOrDigit(c)
                ? Character.toString(c)
                : "\\x{" + Integer.toHexString(c) + "}";
    }

    private void characterSet(String text) {
        operators++;
        atom(text);
    }

    private void atom(String text) {
        plain.append(text);
        instrumented.append(text);
        canRepeat = true;
    }

    private void operator(String text) {
        operators++;
        plain.append(text);
        instrumented.append(text).append(BacktrackingRegex.PROBE);
        canRepeat = false;
    }

    private int next() {
        if (position == source.length()) {
            throw malformed("Unexpected end of the pattern");
        }
        int c = source.codePointAt(position);
        position += Character.charCount(c);
        return c;
    }

    private boolean isAt(Pattern pattern) {
        return token.usePattern(pattern).region(position, source.length()).lookingAt();
    }

    private boolean skip(Pattern pattern) {
        boolean found = isAt(pattern);
        position = found ? token.end() : position;
        return found;
    }

    private boolean skip(String text) {
        boolean found = source.startsWith(text, position);
        position += found ? text.length() : 0;
        return found;
    }

    private PatternSyntaxException malformed(String reason) {
        return new PatternSyntaxException(reason, source, position);
    }

    private static void checkLimit(int count, int limit, String unit) {
        if (count > limit) {
            throw new LimitException("it has more than " + limit + " " + unit);
        }
    }
}
