// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;

/// A compiled [FilterSpec], which tests records. Searches, reads and groups all use this class, so
/// the same records match in each of them. Thread-safe.
///
/// Both the filter and the records come from clients, so the work is counted and limited. Its unit
/// is the *step*, which takes at most some tens of nanoseconds. This class limits the steps for one
/// record. A caller that tests many records must limit the sum of [Evaluation#steps].
public final class RecordMatcher {

    /// The cost limit for one record. It allows any regular expression of up to about 90
    /// instructions on a record of 1 MiB.
    ///
    /// The limit counts steps instead of time, so that the outcome for a record does not depend on
    /// the node's speed or load.
    public static final long MAX_STEPS_PER_RECORD = 100_000_000;

    /// The maximum length of a filter, in UTF-16 code units.
    private static final int MAX_LENGTH = 4_096;

    /// The fixed cost of a record and of each of its headers, expressed as bytes.
    private static final int OVERHEAD_BYTES = 8;

    /// The memory of the parsed filter for each character of its text.
    private static final long BYTES_PER_CHARACTER = 300;

    private final long memoryBytes;

    /// The budget that is charged for this filter, until [#release].
    private final AtomicReference<@Nullable MemoryBudget> charged = new AtomicReference<>();

    private final DecodeScope usedParts;

    private volatile BiFunction<Record, DecodedParts, Evaluation> evaluator;

    /// Null unless the filter is an expression that has not been released.
    private volatile @Nullable BiFunction<Record, DecodedParts, GroupDecision.Evaluation>
            groupEvaluator;

    /// The outcome of testing one record.
    public enum Result {
        MATCH,
        NO_MATCH,
        /// The expression has no result, usually because a field is missing or has another type.
        INAPPLICABLE,
        /// The expression needs a value that is not JSON, a text that is not UTF-8, or data that
        /// cannot be decoded with its schema.
        UNDECODABLE,
        /// Testing the record would exceed a limit on time or memory.
        TOO_EXPENSIVE
    }

    /// The outcome and the cost of testing one record.
    ///
    /// @param steps the work that was done, including reading the record; positive
    public record Evaluation(Result result, long steps) {}

    private RecordMatcher(
            BiFunction<Record, DecodedParts, Evaluation> evaluator,
            DecodeScope usedParts,
            long memoryBytes) {
        this.usedParts = usedParts;
        this.evaluator = evaluator;
        this.memoryBytes = memoryBytes;
    }

    /// Compiles a filter. The first expression in a process loads the CEL library, which can take a
    /// second, so do not call this on an event loop, a coordinator or the controller.
    ///
    /// @throws ApiException `INVALID_REQUEST` if the filter is malformed, too long or too complex
    public static RecordMatcher compile(FilterSpec spec) {
        var text = spec.text();
        if (text.length() > MAX_LENGTH) {
            throw invalid("has " + text.length() + " characters; the limit is " + MAX_LENGTH);
        }
        if (spec.isNone()) {
            return new RecordMatcher(
                    (record, _) -> new Evaluation(Result.MATCH, sizeBytes(record)),
                    DecodeScope.NONE,
                    0);
        }
        long parsedBytes = BYTES_PER_CHARACTER * text.length();
        return switch (spec.mode()) {
            case WORDS ->
                    new RecordMatcher(
                            TextFilter.ofWords(text)::evaluate, DecodeScope.ALL, parsedBytes);
            case REGEX -> {
                var filter = TextFilter.ofRegex(text);
                yield new RecordMatcher(
                        filter::evaluate, DecodeScope.ALL, parsedBytes + filter.patternBytes());
            }
            case EXPRESSION -> {
                var filter = ExpressionFilter.compile(text);
                var matcher =
                        new RecordMatcher(
                                filter::evaluate,
                                filter.usedParts(),
                                parsedBytes + filter.memoryBytes());
                matcher.groupEvaluator = filter::evaluateForGroup;
                yield matcher;
            }
        };
    }

    /// Like [#compile(FilterSpec)], for a filter that a node keeps for a client. A short text can
    /// compile to megabytes, so the result is charged to `budget` until [#release].
    ///
    /// @throws ApiException also `NODE_OVERLOADED` if it does not fit into the owner's share
    public static RecordMatcher compile(FilterSpec spec, MemoryBudget budget) {
        var matcher = compile(spec);
        if (!spec.isNone()) {
            if (!budget.tryAcquireWithinShare(matcher.memoryBytes)) {
                throw new ApiException(OverloadErrors.ofFilter(matcher.memoryBytes));
            }
            matcher.charged.set(budget);
        }
        return matcher;
    }

    /// Frees a filter that is charged to a budget; otherwise does nothing. A queued task of a
    /// cancelled call may still use this object, and then finds every record too expensive.
    public void release() {
        var budget = charged.getAndSet(null);
        if (budget != null) {
            evaluator = (_, _) -> new Evaluation(Result.TOO_EXPENSIVE, MAX_STEPS_PER_RECORD);
            groupEvaluator = null;
            budget.release(memoryBytes);
        }
    }

    /// Returns the parts of a record that the filter reads. The others need not be decoded.
    public DecodeScope usedParts() {
        return usedParts;
    }

    /// Tests `record` and reports the cost. The result depends only on the filter and the
    /// arguments. In the worst case this takes seconds, so do not call it on an event loop.
    ///
    /// @param decoded the JSON of the [#usedParts] that have a schema
    public Evaluation evaluate(Record record, DecodedParts decoded) {
        return evaluator.apply(record, decoded);
    }

    /// Like [#evaluate(Record, DecodedParts)], but decides what a group with this filter does with
    /// the record. All kinds of groups and members must use this method.
    public GroupDecision.Evaluation evaluateForGroup(Record record, DecodedParts decoded) {
        var forGroup = groupEvaluator;
        if (forGroup != null) {
            return forGroup.apply(record, decoded);
        }
        var evaluation = evaluate(record, decoded);
        return new GroupDecision.Evaluation(
                GroupDecision.of(evaluation.result(), false, record.value() == null),
                evaluation.steps());
    }

    /// Tests a record without schemas.
    public Evaluation evaluate(Record record) {
        return evaluate(record, DecodedParts.NONE);
    }

    /// Returns only the result of [#evaluate].
    public Result test(Record record) {
        return evaluate(record).result();
    }

    /// Returns the size of the key, value and headers of `record`, plus a small fixed overhead.
    public static long sizeBytes(Record record) {
        long bytes = OVERHEAD_BYTES + length(record.key()) + length(record.value());
        for (var header : record.headers()) {
            bytes += OVERHEAD_BYTES + header.key().length() + length(header.value());
        }
        return bytes;
    }

    private static long length(@Nullable ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }

    static ApiException invalid(String reason) {
        return new ApiException(ApiError.badField("filter", reason));
    }
}
