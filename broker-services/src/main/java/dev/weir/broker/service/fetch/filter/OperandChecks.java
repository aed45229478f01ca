// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import dev.cel.common.ast.CelExpr;
import dev.cel.common.values.ErrorValue;
import dev.cel.common.values.NullValue;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// Tells a field of the wrong type from a missing one, by following the evaluation of an
/// expression. Thread-safe once constructed.
///
/// CEL's own errors are not enough for that. `a || b` reports only one error if both operands fail,
/// and `"7" == 7` is false instead of an error. CEL reports each subexpression that has a value, so
/// an operation has failed by itself if its last operand is reported and the operation is not.
///
/// A null counts as a missing field, because that is how Avro represents an absent optional one.
final class OperandChecks {

    private static final Set<String> LOGICAL = Set.of("_&&_", "_||_");
    private static final Set<String> EQUALITY = Set.of("_==_", "_!=_");

    /// An index fails if the element is missing, and the other function is part of CEL's loops.
    private static final Set<String> UNCHECKED = Set.of("_[_]", "@not_strictly_false");

    /// An operator or function, which has one operand or two.
    private record Operation(long id, String function, long firstOperandId) {}

    private enum Kind {
        NULL,
        NUMBER,
        STRING,
        BOOLEAN,
        LIST,
        MAP,
        OTHER;

        static Kind of(@Nullable Object value) {
            return switch (value) {
                case null -> NULL;
                case NullValue _, ErrorValue _ -> NULL;
                case Number _ -> NUMBER;
                case String _ -> STRING;
                case Boolean _ -> BOOLEAN;
                case Collection<?> _ -> LIST;
                case Map<?, ?> _ -> MAP;
                default -> OTHER;
            };
        }
    }

    /// Makes a comparison fail. `&&`, `||` and the loops treat it like any other error of CEL.
    private static final class IncomparableException extends RuntimeException {
        IncomparableException() {
            super("the operands have different types", null, false, false);
        }
    }

    private final Map<Long, Operation> byLastOperand = new HashMap<>();
    private final Set<Long> firstOperands = new HashSet<>();

    /// The subexpressions that must be true or false.
    private final Set<Long> conditions = new HashSet<>();

    /// The subexpressions that must be a list or a map.
    private final Set<Long> ranges = new HashSet<>();

    /// @param root the expression as it is evaluated, after [ExpressionRewriter]
    OperandChecks(CelExpr root) {
        conditions.add(root.id());
        visit(root);
    }

    private void visit(CelExpr expr) {
        switch (expr.getKind()) {
            case SELECT -> visit(expr.select().operand());
            case CALL -> visitCall(expr.id(), expr.call());
            case COMPREHENSION -> {
                var loop = expr.comprehension();
                ranges.add(loop.iterRange().id());
                visit(loop.iterRange());
                visit(loop.loopStep());
            }
            default -> {}
        }
    }

    private void visitCall(long id, CelExpr.CelCall call) {
        var operands = new ArrayList<CelExpr>();
        call.target().ifPresent(operands::add);
        operands.addAll(call.args());
        operands.forEach(this::visit);
        long firstId = operands.getFirst().id();
        if (LOGICAL.contains(call.function())) {
            operands.forEach(operand -> conditions.add(operand.id()));
        } else if (call.function().equals("_?_:_")) {
            conditions.add(firstId);
        } else if (!UNCHECKED.contains(call.function())) {
            firstOperands.add(firstId);
            byLastOperand.put(operands.getLast().id(), new Operation(id, call.function(), firstId));
        }
    }

    /// Starts to follow the evaluation for one record.
    Trace newTrace(boolean isTombstone) {
        return new Trace(isTombstone);
    }

    /// The state of one evaluation. Not thread-safe.
    final class Trace {

        private final boolean isTombstone;
        private final Map<Long, Kind> firstKinds = new HashMap<>();

        /// The operation that has all its operands, and is reported next unless it fails.
        private @Nullable Operation running;

        private boolean hasWrongType;

        private Trace(boolean isTombstone) {
            this.isTombstone = isTombstone;
        }

        /// Returns whether an operation has failed although none of its operands was missing.
        boolean hasWrongType() {
            return hasWrongType || running != null;
        }

        /// Receives the value of a subexpression, and fails the comparison that it completes if the
        /// operands have different types.
        void onValue(long id, Object value) {
            hasWrongType |= running != null && running.id() != id;
            running = null;
            var kind = Kind.of(value);
            if (kind != Kind.NULL) {
                hasWrongType |= conditions.contains(id) && kind != Kind.BOOLEAN;
                hasWrongType |= ranges.contains(id) && kind != Kind.LIST && kind != Kind.MAP;
            }
            if (firstOperands.contains(id)) {
                firstKinds.put(id, kind);
            }
            var operation = byLastOperand.get(id);
            if (operation == null) {
                return;
            }
            var first = firstKinds.getOrDefault(operation.firstOperandId(), Kind.NULL);
            running = first == Kind.NULL || kind == Kind.NULL ? null : operation;
            if (isIncomparable(operation.function(), first, value)) {
                throw new IncomparableException();
            }
        }

        private boolean isIncomparable(String function, Kind first, Object last) {
            if (EQUALITY.contains(function)) {
                return differ(first, Kind.of(last));
            }
            return function.equals("@in")
                    && last instanceof Collection<?> elements
                    && !elements.isEmpty()
                    && elements.stream().allMatch(each -> differ(first, Kind.of(each)));
        }

        /// The null of a tombstone stands for the deleted value, which may have been equal.
        private boolean differ(Kind left, Kind right) {
            return left != right && (isTombstone || (left != Kind.NULL && right != Kind.NULL));
        }
    }
}
