// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import com.google.re2j.Pattern;

import dev.cel.common.CelSource;
import dev.cel.common.CelSourceLocation;
import dev.cel.common.CelValidationException;
import dev.cel.common.ast.CelExpr;
import dev.weir.broker.foundation.error.ApiException;

import java.util.List;
import java.util.Map;

/// Creates the errors for invalid filter expressions. Each has the position of the mistake and a
/// hint, because CEL's own messages assume that the reader knows the language.
final class ExpressionErrors {

    /// CEL's messages can list many tokens or overloads, which would displace the hint.
    private static final int MAX_PROBLEM_LENGTH = 100;

    private static final Pattern STRING_LITERAL =
            Pattern.compile("\"(\\\\.|[^\"\\\\])*\"|'(\\\\.|[^'\\\\])*'");

    /// Hints for the syntax of other languages. The first one whose pattern occurs is used.
    private static final List<Map.Entry<String, String>> SYNTAX_HINTS =
            List.of(
                    Map.entry("[\"']", "Close the string with the quote that opens it"),
                    Map.entry("[=!]==|<>|[^=!<>]=([^=]|$)", "Compare with == or !="),
                    Map.entry(
                            "(?i)(^|[\\s()])(and|or|not)\\b|[^&]&[^&]|[^|]\\|[^|]",
                            "Combine conditions with &&, || and !"),
                    Map.entry("[a-zA-Z]\\.\\d", "Select an element as in value.items[0]"));

    static final String CONDITION_HINT = "Write a condition such as value.total > 100";

    private ExpressionErrors() {}

    /// Converts the first error of CEL's parser.
    static ApiException ofSyntax(String text, CelValidationException failure) {
        var issue = failure.getErrors().getFirst();
        var code = STRING_LITERAL.matcher(text).replaceAll("_");
        var hint =
                SYNTAX_HINTS.stream()
                        .filter(each -> Pattern.compile(each.getKey()).matcher(code).find())
                        .map(Map.Entry::getValue)
                        .findFirst()
                        .orElse(CONDITION_HINT);
        return at(issue.getSourceLocation(), issue.getMessage(), hint);
    }

    /// Converts the first error of CEL's type checker.
    static ApiException ofTypes(CelValidationException failure) {
        var issue = failure.getErrors().getFirst();
        var problem = issue.getMessage().replaceFirst(" \\((in container|candidates).*", "");
        String hint;
        if (problem.startsWith("undeclared reference")) {
            hint =
                    "Put text in quotes, and write fields as value.name or header[\"a-b\"]. The"
                        + " variables are key, value, value_text, header, offset and timestamp_ms";
        } else if (problem.contains("list(")) {
            hint =
                    "A header is a list of strings: write header.a == \"1\" or header.a.exists(h,"
                            + " int(h) > 1)";
        } else {
            hint = "Use operands of one type, or convert them with int(), double() or string()";
        }
        return at(issue.getSourceLocation(), problem, hint);
    }

    /// Returns an error at the position of `expr`.
    static ApiException at(CelSource source, CelExpr expr, String problem, String hint) {
        var location =
                source.getOffsetLocation(source.getPositionsMap().getOrDefault(expr.id(), 0));
        return at(location.orElse(CelSourceLocation.NONE), problem, hint);
    }

    private static ApiException at(CelSourceLocation location, String problem, String hint) {
        var line = location.getLine() > 1 ? "line " + location.getLine() + ", " : "";
        int column = Math.max(location.getColumn(), 0) + 1;
        var shown =
                problem.length() > MAX_PROBLEM_LENGTH
                        ? problem.substring(0, MAX_PROBLEM_LENGTH) + "..."
                        : problem;
        return RecordMatcher.invalid(
                "is invalid at " + line + "column " + column + ": " + shown + ". " + hint);
    }
}
