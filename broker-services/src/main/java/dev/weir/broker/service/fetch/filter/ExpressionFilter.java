// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.CelOptions;
import dev.cel.common.CelValidationException;
import dev.cel.common.ast.CelReference;
import dev.cel.compiler.CelCompiler;
import dev.cel.compiler.CelCompilerFactory;
import dev.cel.parser.CelStandardMacro;
import dev.cel.runtime.CelEvaluationException;
import dev.cel.runtime.CelFunctionBinding;
import dev.cel.runtime.CelRuntime;
import dev.cel.runtime.CelRuntimeFactory;
import dev.cel.runtime.CelStandardFunctions;
import dev.weir.broker.service.fetch.filter.RecordMatcher.Evaluation;
import dev.weir.broker.service.fetch.filter.RecordMatcher.Result;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

/// Tests records against a condition in the Common Expression Language (CEL). Thread-safe.
///
/// The CEL library is reached only through this class, so a process that never compiles an
/// expression does not load it. The library does not bound time or memory by itself:
/// [ExpressionAnalysis] restricts the language, and [StepCounter] limits each evaluation.
///
/// Groups store their filters, so later versions must keep accepting every expression that this one
/// accepts. A filter with a new function must not be stored before all nodes have that function
/// (ADR 0059).
final class ExpressionFilter {

    private static final CelOptions OPTIONS =
            CelOptions.current()
                    // JSON does not distinguish 100 from 100.0.
                    .enableHeterogeneousNumericComparisons(true)
                    // The alternative, ANTLR, has a static cache that grows with its input.
                    .enablePrattParser(true)
                    .maxParseRecursionDepth(ExpressionAnalysis.MAX_DEPTH)
                    .build();

    private static final CelCompiler COMPILER = createCompiler();

    /// The library's `matches` would compile its pattern again for every record.
    private static final CelStandardFunctions STANDARD_FUNCTIONS =
            CelStandardFunctions.newBuilder()
                    .excludeFunctions(CelStandardFunctions.StandardFunction.MATCHES)
                    .build();

    /// Each expression has its own table of functions.
    private static final long RUNTIME_BYTES = 48 << 10;

    private final ExpressionAnalysis analysis;
    private final OperandChecks operands;
    private final CelRuntime.Program program;
    private final DecodeScope usedParts;

    private ExpressionFilter(
            ExpressionAnalysis analysis,
            OperandChecks operands,
            CelRuntime.Program program,
            DecodeScope usedParts) {
        this.operands = operands;
        this.usedParts = usedParts;
        this.analysis = analysis;
        this.program = program;
    }

    private static CelCompiler createCompiler() {
        var builder =
                CelCompilerFactory.standardCelCompilerBuilder()
                        .setOptions(OPTIONS)
                        .setStandardMacros(
                                CelStandardMacro.HAS,
                                CelStandardMacro.ALL,
                                CelStandardMacro.EXISTS,
                                CelStandardMacro.EXISTS_ONE);
        RecordVariables.TYPES.forEach(builder::addVar);
        return builder.build();
    }

    /// Compiles an expression, or throws an `INVALID_REQUEST` error with a position and a hint.
    static ExpressionFilter compile(String text) {
        var parsed = parse(text);
        var analysis = new ExpressionAnalysis(parsed);
        try {
            var checked = COMPILER.check(ExpressionRewriter.rewrite(parsed)).getAst();
            analysis.checkTypes(checked);
            var names =
                    checked.getReferenceMap().values().stream().map(CelReference::name).toList();
            return new ExpressionFilter(
                    analysis,
                    new OperandChecks(checked.getExpr()),
                    createRuntime(analysis).createProgram(checked),
                    RecordVariables.partsOf(names));
        } catch (CelValidationException e) {
            throw ExpressionErrors.ofTypes(e);
        } catch (CelEvaluationException e) {
            throw ExpressionErrors.at(
                    parsed.getSource(),
                    parsed.getExpr(),
                    String.valueOf(e.getMessage()),
                    ExpressionErrors.CONDITION_HINT);
        }
    }

    private static CelAbstractSyntaxTree parse(String text) {
        try {
            return COMPILER.parse(text).getAst();
        } catch (CelValidationException e) {
            throw ExpressionErrors.ofSyntax(text, e);
        }
    }

    private static CelRuntime createRuntime(ExpressionAnalysis analysis) {
        return CelRuntimeFactory.plannerRuntimeBuilder()
                .setOptions(OPTIONS)
                .setStandardFunctions(STANDARD_FUNCTIONS)
                .addFunctionBindings(
                        bindMatches("matches", analysis), bindMatches("matches_string", analysis))
                .build();
    }

    @SuppressWarnings("Immutable") // The analysis does not change after its construction.
    private static CelFunctionBinding bindMatches(String overloadId, ExpressionAnalysis analysis) {
        return CelFunctionBinding.from(
                overloadId,
                String.class,
                String.class,
                (text, literal) -> analysis.pattern(literal).isFoundIn(text));
    }

    /// Returns the memory of the runtime and the patterns, without that of the syntax tree.
    long memoryBytes() {
        return RUNTIME_BYTES + analysis.patternBytes();
    }

    DecodeScope usedParts() {
        return usedParts;
    }

    Evaluation evaluate(Record record, DecodedParts decoded) {
        return evaluate(record, decoded, null);
    }

    GroupDecision.Evaluation evaluateForGroup(Record record, DecodedParts decoded) {
        boolean isTombstone = record.value() == null;
        var trace = operands.newTrace(isTombstone);
        var evaluation = evaluate(record, decoded, trace);
        return new GroupDecision.Evaluation(
                GroupDecision.of(evaluation.result(), trace.hasWrongType(), isTombstone),
                evaluation.steps());
    }

    private Evaluation evaluate(
            Record record, DecodedParts decoded, OperandChecks.@Nullable Trace trace) {
        var counter = new StepCounter();
        Result result;
        try {
            var variables = new RecordVariables(record, decoded, counter);
            result = run(variables, counter, trace);
            if (result != Result.MATCH && variables.hasUsedRawText()) {
                // The decoded text might have matched, so a group must not skip the record.
                result = Result.UNDECODABLE;
            }
        } catch (StepCounter.LimitExceededError e) {
            result = Result.TOO_EXPENSIVE;
        }
        return new Evaluation(
                result, RecordMatcher.sizeBytes(record) + decoded.sizeBytes() + counter.steps());
    }

    @SuppressWarnings({"Immutable", "ThreadSafe"}) // Only this thread calls the listener.
    private Result run(
            RecordVariables variables, StepCounter counter, OperandChecks.@Nullable Trace trace) {
        counter.add(analysis.baseSteps());
        try {
            var result =
                    program.trace(
                            variables,
                            (expr, value) -> {
                                counter.add(analysis.stepsAfter(expr, value));
                                if (trace != null) {
                                    trace.onValue(expr.id(), value);
                                }
                            });
            if (result instanceof Boolean isMatch) {
                return isMatch ? Result.MATCH : Result.NO_MATCH;
            }
        } catch (CelEvaluationException noResult) {
            // This is expected for records of another structure. The caller counts them.
        }
        return variables.hasUndecodable() ? Result.UNDECODABLE : Result.INAPPLICABLE;
    }
}
