// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.CelSource;
import dev.cel.common.ast.CelConstant;
import dev.cel.common.ast.CelExpr;
import dev.cel.common.types.CelType;
import dev.cel.common.types.SimpleType;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.regex.BoundedRegex;
import dev.weir.regex.PatternCompileResult;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Checks that a parsed expression uses only the part of CEL that filters allow, and determines
/// what its subexpressions cost. Thread-safe once constructed.
///
/// An expression may inspect a record, but may not build strings, lists or maps from it. Repeated
/// doubling would otherwise let a short expression exhaust the heap. CEL's type checker has the
/// same problem with nested types, so this analysis runs before it.
final class ExpressionAnalysis {

    /// The cost of evaluating one node of the syntax tree. It assumes the worst case, in which the
    /// node fails and CEL creates exceptions.
    private static final int NODE_STEPS = 200;

    /// Bounds the recursion over the syntax tree.
    static final int MAX_DEPTH = 32;

    private static final int MAX_PATTERNS = 10;

    private static final List<String> FUNCTIONS =
            List.of(
                    "has",
                    "size",
                    "contains",
                    "startsWith",
                    "endsWith",
                    "matches",
                    "exists",
                    "exists_one",
                    "all",
                    "int",
                    "uint",
                    "double",
                    "string",
                    "type");

    private static final Set<String> ARITHMETIC = Set.of("_+_", "_-_", "_*_", "_/_");
    private static final Set<CelType> NUMBERS =
            Set.of(SimpleType.INT, SimpleType.UINT, SimpleType.DOUBLE);

    private final CelSource source;
    private final Map<String, BoundedRegex> patterns = new HashMap<>();
    private final List<CelExpr> arithmeticOperands = new ArrayList<>();

    /// The cost of one iteration of each loop, by the id of the loop's condition.
    private final Map<Long, Long> iterationSteps = new HashMap<>();

    /// The cost of searching one character, by the id of the subexpression that is searched.
    private final Map<Long, Integer> characterSteps = new HashMap<>();

    private long nodes;

    /// Analyzes an expression.
    ///
    /// @throws ApiException `INVALID_REQUEST` if it uses a construct that filters do not allow
    ExpressionAnalysis(CelAbstractSyntaxTree parsed) {
        source = parsed.getSource();
        visit(parsed.getExpr(), 1);
    }

    /// Applies the rules that need the types of the same expression.
    ///
    /// Arithmetic needs operands that are known to be numbers. This excludes concatenation, and
    /// also `value.total * 2`, which CEL would evaluate for a total of 5 but not for 5.5.
    void checkTypes(CelAbstractSyntaxTree checked) {
        for (var operand : arithmeticOperands) {
            if (!NUMBERS.contains(checked.getTypeOrThrow(operand.id()))) {
                throw invalid(
                        operand,
                        "arithmetic needs numbers of a known type, and concatenation is not"
                                + " supported",
                        "Convert fields, as in double(value.total) * 2.0");
            }
        }
        var type = checked.getResultType();
        if (!type.equals(SimpleType.BOOL) && !type.equals(SimpleType.DYN)) {
            throw invalid(
                    checked.getExpr(),
                    "the result is not true or false",
                    ExpressionErrors.CONDITION_HINT);
        }
    }

    long patternBytes() {
        return patterns.values().stream().mapToLong(BoundedRegex::memoryBytes).sum();
    }

    /// Returns the compiled form of a pattern that the expression passes to `matches`.
    BoundedRegex pattern(String literal) {
        return Objects.requireNonNull(patterns.get(literal));
    }

    /// Returns the cost of evaluating every node once.
    long baseSteps() {
        return nodes * NODE_STEPS;
    }

    /// Returns the cost of the work that follows when `expr` has evaluated to `result`: processing
    /// a string, or the next iteration of a loop.
    long stepsAfter(CelExpr expr, Object result) {
        return result instanceof String text
                ? (text.length() + 1L) * characterSteps.getOrDefault(expr.id(), 1)
                : iterationSteps.getOrDefault(expr.id(), 0L);
    }

    private void visit(CelExpr expr, int depth) {
        if (depth > MAX_DEPTH) {
            throw invalid(expr, "it has more than " + MAX_DEPTH + " levels", "Nest it less deeply");
        }
        nodes++;
        switch (expr.getKind()) {
            case CONSTANT, IDENT -> {}
            case SELECT -> visit(expr.select().operand(), depth + 1);
            case CALL -> visitCall(expr, depth);
            case COMPREHENSION -> visitLoop(expr, depth);
            case LIST -> {
                for (var element : expr.list().elements()) {
                    if (element.getKind() != CelExpr.ExprKind.Kind.CONSTANT) {
                        throw invalid(
                                element,
                                "a list may contain only literals",
                                "Combine comparisons with ||");
                    }
                    nodes++;
                }
            }
            default ->
                    throw invalid(
                            expr,
                            "a filter cannot create objects",
                            "Compare each field separately");
        }
    }

    private void visitLoop(CelExpr expr, int depth) {
        var loop = expr.comprehension();
        if (RecordVariables.TYPES.containsKey(loop.iterVar())) {
            throw invalid(
                    expr, "the loop hides the variable " + loop.iterVar(), "Choose another name");
        }
        visit(loop.iterRange(), depth + 1);
        long nodesBefore = nodes;
        visit(loop.loopCondition(), depth + 1);
        visit(loop.loopStep(), depth + 1);
        iterationSteps.put(loop.loopCondition().id(), (nodes - nodesBefore) * NODE_STEPS);
    }

    private void visitCall(CelExpr expr, int depth) {
        var function = expr.call().function();
        // CEL names its operators with symbols, such as _==_ and @in.
        boolean isOperator = "_@!-".indexOf(function.charAt(0)) >= 0;
        if (!isOperator && !FUNCTIONS.contains(function)) {
            throw invalid(
                    expr,
                    "filters have no function " + function,
                    "Use one of " + String.join(", ", FUNCTIONS));
        }
        var operands = new ArrayList<CelExpr>();
        expr.call().target().ifPresent(operands::add);
        operands.addAll(expr.call().args());
        operands.forEach(operand -> visit(operand, depth + 1));
        if (ARITHMETIC.contains(function)) {
            arithmeticOperands.addAll(operands);
        } else if (function.equals("matches") && operands.size() == 2) {
            characterSteps.put(
                    operands.getFirst().id(), compilePattern(operands.getLast()).programSize());
        } else if (function.equals("contains") && operands.size() == 2) {
            int length = literal(function, operands.getLast()).length();
            characterSteps.put(
                    operands.getFirst().id(), 1 + length / StepCounter.CHARACTERS_PER_STEP);
        }
    }

    private BoundedRegex compilePattern(CelExpr argument) {
        var literal = literal("matches", argument);
        if (!patterns.containsKey(literal)) {
            if (patterns.size() == MAX_PATTERNS) {
                throw invalid(
                        argument,
                        "it has more than " + MAX_PATTERNS + " patterns",
                        "Join patterns with |");
            }
            switch (BoundedRegex.compile(literal)) {
                case BoundedRegex pattern -> patterns.put(literal, pattern);
                case PatternCompileResult.Rejected(var reason) ->
                        throw invalid(
                                argument,
                                "the pattern " + reason,
                                "Correct or simplify the pattern");
            }
        }
        return pattern(literal);
    }

    private String literal(String function, CelExpr argument) {
        var constant = argument.constantOrDefault();
        if (constant.getKind() != CelConstant.Kind.STRING_VALUE) {
            throw invalid(
                    argument,
                    "the argument of " + function + " is not a string literal",
                    "Write it in quotes");
        }
        return constant.stringValue();
    }

    private ApiException invalid(CelExpr expr, String problem, String hint) {
        return ExpressionErrors.at(source, expr, problem, hint);
    }
}
