// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import com.google.common.collect.ImmutableList;

import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.ast.CelExpr;

/// Rewrites two constructs of a filter expression before its types are checked.
///
/// - `header.name == "x"` becomes `"x" in header.name`, and `!=` its negation. A record may have
///   several headers with one name, so the variable `header` maps each name to a list of values.
/// - `value["a"]` becomes `dyn(value["a"])`. CEL's type checker would otherwise infer from
///   `value["a"] > 0` that the field is an integer, and the comparison would fail for 99.5.
final class ExpressionRewriter {

    /// Gives a new node an id above all those that the parser assigns.
    private static final long NEW_ID_OFFSET = 1_000_000;

    private ExpressionRewriter() {}

    /// Rewrites an expression that [ExpressionAnalysis] has accepted. Its nodes keep their ids.
    static CelAbstractSyntaxTree rewrite(CelAbstractSyntaxTree parsed) {
        var source = parsed.getSource().toBuilder();
        // A new node has the position of the node that it was derived from.
        parsed.getSource()
                .getPositionsMap()
                .forEach((id, position) -> source.addPositions(id + NEW_ID_OFFSET, position));
        return CelAbstractSyntaxTree.newParsedAst(rewrite(parsed.getExpr()), source.build());
    }

    private static CelExpr rewrite(CelExpr expr) {
        return switch (expr.getKind()) {
            case CALL -> rewriteCall(expr.id(), expr.call());
            case SELECT -> {
                var select = expr.select();
                yield CelExpr.ofSelect(
                        expr.id(), rewrite(select.operand()), select.field(), select.testOnly());
            }
            case COMPREHENSION -> {
                var loop = expr.comprehension();
                var rewritten =
                        loop.toBuilder()
                                .setIterRange(rewrite(loop.iterRange()))
                                .setLoopStep(rewrite(loop.loopStep()));
                yield expr.toBuilder().setComprehension(rewritten.build()).build();
            }
            default -> expr;
        };
    }

    private static CelExpr rewriteCall(long id, CelExpr.CelCall call) {
        var args = ImmutableList.copyOf(call.args().stream().map(arg -> rewrite(arg)).toList());
        if (call.function().equals("_[_]") && !isHeaderMap(args.get(0)) && !isHeader(args.get(0))) {
            var element = CelExpr.ofCall(id + NEW_ID_OFFSET, call.function(), args);
            return CelExpr.ofCall(id, "dyn", ImmutableList.of(element));
        }
        boolean isNegated = call.function().equals("_!=_");
        boolean isComparison = isNegated || call.function().equals("_==_");
        if (!isComparison || isHeader(args.get(0)) == isHeader(args.get(1))) {
            return CelExpr.ofCall(
                    id, call.target().map(target -> rewrite(target)), call.function(), args);
        }
        var operands = isHeader(args.get(0)) ? args.reverse() : args;
        var membership = CelExpr.ofCall(isNegated ? id + NEW_ID_OFFSET : id, "@in", operands);
        return isNegated ? CelExpr.ofCall(id, "!_", ImmutableList.of(membership)) : membership;
    }

    private static boolean isHeader(CelExpr expr) {
        return switch (expr.getKind()) {
            case SELECT -> !expr.select().testOnly() && isHeaderMap(expr.select().operand());
            case CALL ->
                    expr.call().function().equals("_[_]")
                            && isHeaderMap(expr.call().args().getFirst());
            default -> false;
        };
    }

    private static boolean isHeaderMap(CelExpr expr) {
        return expr.identOrDefault().name().equals(RecordVariables.HEADER);
    }
}
