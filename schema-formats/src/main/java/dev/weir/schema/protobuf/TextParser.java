// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import java.math.BigInteger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;

/// Parses `.proto` text with the Wire library, after a pass that limits Wire's recursion and
/// charges for its work.
///
/// The pass also rewrites the input that Wire handles differently from protoc. It removes comments,
/// which Wire joins in quadratic time, converts integers to decimal, and encodes string literals in
/// UTF-8. In the result, each character of a string literal is therefore one byte: see [Literals].
final class TextParser {
    static final int MAX_WORD_CHARS = 1024;
    private static final Pattern OCTAL_OR_HEX =
            Pattern.compile("-?0([0-7]{1,22}|[xX]\\p{XDigit}{1,16})");

    private final String text;
    private final WorkBudget budget;
    private final StringBuilder out = new StringBuilder();
    private final Deque<Integer> outerDepths = new ArrayDeque<>();
    private int position;
    private int depth;
    // Wire nests an option's value once for each dot in its name.
    private int dots;
    private int longestWordChars;
    private int topLevelBlocks;
    private boolean inExtend;
    private int extendDepth;
    private final List<String> statementWords = new ArrayList<>();

    private TextParser(String text, WorkBudget budget) {
        this.text = text;
        this.budget = budget;
    }

    static ProtoFileElement parse(String text, WorkBudget budget) throws InvalidSchemaException {
        budget.spend(text.length() / 2);
        String withoutByteOrderMark = text.startsWith("\ufeff") ? text.substring(1) : text;
        String prepared =
                new TextParser(Literals.toByteChars(withoutByteOrderMark), budget).prepare();
        try {
            return ProtoParser.Companion.parse(Location.get("schema"), prepared);
        } catch (RuntimeException e) {
            throw new InvalidSchemaException("cannot parse the Protobuf schema: " + e.getMessage());
        }
    }

    private String prepare() throws InvalidSchemaException {
        while (position < text.length()) {
            char c = text.charAt(position);
            if (c == '/') {
                comment();
            } else if (c == '"' || c == '\'') {
                string(c);
            } else if (isWordChar(c)) {
                word();
            } else {
                punctuation(c);
            }
            if (depth + dots > SchemaLimits.MAX_DEPTH) {
                throw error("the nesting is deeper than " + SchemaLimits.MAX_DEPTH + " levels");
            }
        }
        return out.append('\n').toString();
    }

    private void comment() throws InvalidSchemaException {
        int end;
        if (text.startsWith("//", position)) {
            int lineEnd = text.indexOf('\n', position);
            end = lineEnd < 0 ? text.length() : lineEnd;
        } else {
            int close = text.startsWith("/*", position) ? text.indexOf("*/", position + 2) : -1;
            if (close < 0) {
                throw error("'/' does not start a complete comment");
            }
            end = close + 2;
        }
        while (position < end) {
            out.append(text.charAt(position++) == '\n' ? '\n' : ' ');
        }
    }

    private void string(char quote) throws InvalidSchemaException {
        budget.spend(8);
        out.append(text.charAt(position++));
        while (position < text.length()) {
            if (atUnicodeEscape()) {
                unicodeEscapes();
                continue;
            }
            char c = text.charAt(position++);
            out.append(c);
            if (c == quote) {
                return;
            }
            if (c == '\\' && position < text.length()) {
                out.append(text.charAt(position++));
            }
        }
    }

    private boolean atUnicodeEscape() {
        return text.startsWith("\\u", position) || text.startsWith("\\U", position);
    }

    /// Converts adjacent escapes together, because two of them can be a surrogate pair.
    private void unicodeEscapes() throws InvalidSchemaException {
        var decoded = new StringBuilder();
        while (atUnicodeEscape()) {
            int end = position + (text.charAt(position + 1) == 'u' ? 6 : 10);
            try {
                decoded.appendCodePoint(Integer.parseInt(text, position + 2, end, 16));
            } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
                throw error("a Unicode escape is invalid");
            }
            position = end;
        }
        out.append(TextFormat.escapeBytes(ByteString.copyFromUtf8(decoded.toString())));
    }

    private void word() throws InvalidSchemaException {
        budget.spend(8);
        int start = position;
        while (position < text.length() && isWordChar(text.charAt(position))) {
            position++;
        }
        if (position - start > MAX_WORD_CHARS) {
            throw error("a name or number is longer than " + MAX_WORD_CHARS + " characters");
        }
        String word = text.substring(start, position);
        longestWordChars = Math.max(longestWordChars, word.length());
        statementWords.add(word);
        for (int at = word.indexOf('.'); at >= 0; at = word.indexOf('.', at + 1)) {
            dots++;
        }
        if (word.charAt(0) <= '0' && OCTAL_OR_HEX.matcher(word).matches()) {
            String digits = word.replace("x", "").replace("X", "");
            out.append(new BigInteger(digits, digits.equals(word) ? 8 : 16));
        } else {
            out.append(word.replace("e+", "e").replace("E+", "e"));
        }
    }

    private void punctuation(char c) throws InvalidSchemaException {
        if (c == '{') {
            block();
        }
        if (c == '{' || c == '[' || c == '<') {
            budget.spend(16);
            outerDepths.push(depth);
            depth += 1 + dots;
        } else if ((c == '}' || c == ']' || c == '>') && !outerDepths.isEmpty()) {
            // Square brackets can be part of an option's name, so the dots before them still count.
            dots = depth - outerDepths.element() - 1;
            depth = outerDepths.pop();
        }
        if (c == '}' && inExtend && depth <= extendDepth) {
            inExtend = false;
        }
        if ("{[<};,".indexOf(c) >= 0) {
            dots = 0;
            statementWords.clear();
        }
        out.append(c);
        position++;
    }

    private void block() throws InvalidSchemaException {
        // Wire copies the enclosing names, and compares a top-level name with all earlier ones.
        budget.spend((long) depth * longestWordChars / 64);
        if (depth == 0) {
            budget.spend(topLevelBlocks++ * (1L + longestWordChars / 128) / 16);
        }
        int words = statementWords.size();
        if (inExtend && words >= 3 && statementWords.get(words - 3).equals("group")) {
            throw error("a group in an extend block is not supported; use a message field");
        }
        if (words == 2 && statementWords.getFirst().equals("extend")) {
            inExtend = true;
            extendDepth = depth;
        }
    }

    private static boolean isWordChar(char c) {
        return (c < 128 && Character.isLetterOrDigit(c)) || "_.-+".indexOf(c) >= 0;
    }

    private InvalidSchemaException error(String reason) {
        long line = 1 + text.chars().limit(position).filter(c -> c == '\n').count();
        return new InvalidSchemaException(
                "cannot parse line " + line + " of the Protobuf schema: " + reason);
    }
}
