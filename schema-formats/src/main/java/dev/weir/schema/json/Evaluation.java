// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.Error;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.annotation.Annotation;
import com.networknt.schema.annotation.Annotations;
import com.networknt.schema.path.NodePath;
import com.networknt.schema.path.PathType;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.Locale;
import java.util.function.Supplier;

/// The state of one validation, which the networknt library passes from keyword to keyword. It
/// enforces the budget and the depth for every subschema, and keeps only the first error. Not
/// thread-safe.
///
/// *Annotations* record the properties and items that keywords have evaluated. They are collected
/// only for a value with `unevaluatedProperties` or `unevaluatedItems`, and each subschema sees
/// only its own and those of its successful parts.
final class Evaluation extends ExecutionContext {

    /// The budget of the running validation, for patterns, to which the library passes no context.
    static final ScopedValue<WorkBudget> BUDGET = ScopedValue.newInstance();

    /// One level of data can take several subschemas, such as an `anyOf`, a `$ref` and its target.
    private static final int MAX_DEPTH = 5 * SchemaLimits.MAX_DEPTH;

    private static final int MAX_ANNOTATION_ENTRIES = 500_000;
    private static final NodePath ROOT = new NodePath(PathType.JSON_POINTER);
    private static final NodePath KEYWORD_PATH = ROOT.append("keyword");
    private static final ExecutionConfig PLAIN =
            ExecutionConfig.builder().locale(Locale.ENGLISH).build();
    private static final ExecutionConfig COLLECTING =
            ExecutionConfig.builder(PLAIN)
                    .annotationCollectionEnabled(true)
                    .annotationCollectionFilter(_ -> true)
                    .build();

    /// The outcome of a subschema for one object or array.
    private record Outcome(JsonNode value, @Nullable Error error) {}

    /// The last outcome of each shared subschema. The alternatives of a union often extend one
    /// base.
    private final IdentityHashMap<SubschemaValidator, Outcome> outcomes = new IdentityHashMap<>(0);

    final WorkBudget budget;
    private int depth;
    private NodePath currentLocation = ROOT;
    private @Nullable CountedAnnotations collected;
    private long annotationEntries;

    private Evaluation(WorkBudget budget) {
        super(PLAIN);
        this.budget = budget;
    }

    static void validate(Subschema schema, JsonNode value, WorkBudget budget)
            throws InvalidDataException {
        var evaluation = new Evaluation(budget);
        try {
            evaluation.run(schema, value);
        } catch (LimitException e) {
            throw new InvalidDataException(
                    "#" + evaluation.currentLocation + ": " + e.getMessage());
        }
        if (evaluation.hasFailed()) {
            Error error = evaluation.getErrors().getFirst();
            String reason =
                    switch (error.getKeyword()) {
                        case "not" -> "must not match the schema of \"not\"";
                        case "minContains" ->
                                "has too few items that match the schema of \"contains\"";
                        case "maxContains" ->
                                "has too many items that match the schema of \"contains\"";
                        default -> error.getMessage();
                    };
            throw new InvalidDataException("#" + error.getInstanceLocation() + ": " + reason);
        }
    }

    /// @throws LimitException if the result cannot be determined
    static boolean accepts(Subschema schema, JsonNode value, WorkBudget budget) {
        budget.spend(4);
        var evaluation = new Evaluation(budget);
        evaluation.run(schema, value);
        return !evaluation.hasFailed();
    }

    private void run(Subschema schema, JsonNode value) {
        ScopedValue.where(BUDGET, budget)
                .run(() -> apply(requireNonNull(schema.validator), value, ROOT));
    }

    /// Validates a value against a subschema, unless the enclosing subschema has already failed.
    // The library passes on the same location object as long as it stays at the same value.
    @SuppressWarnings("ReferenceEquality")
    void apply(SubschemaValidator validator, JsonNode value, NodePath location) {
        budget.spend(1);
        if (hasFailed()) {
            return;
        }
        if (++depth > MAX_DEPTH) {
            throw new LimitException(
                    "the validation nests more than "
                            + MAX_DEPTH
                            + " subschemas; check the schema for a cycle of $ref");
        }
        NodePath outerLocation = currentLocation;
        CountedAnnotations outer = collected;
        CountedAnnotations recipient = location == outerLocation ? outer : null;
        CountedAnnotations own =
                recipient != null || validator.needsAnnotations() ? new CountedAnnotations() : null;
        currentLocation = location;
        collected = own;
        // An outcome lacks the annotations, and equal scalars at two locations can be one object.
        if (own == null && validator.isShared() && value.isContainerNode()) {
            checkOnce(validator, value, location);
        } else {
            validator.checkKeywords(this, value, location);
        }
        if (own != null) {
            annotationEntries -= own.entries;
            if (recipient != null && !hasFailed()) {
                own.asMap().values().forEach(list -> list.forEach(recipient::put));
            }
        }
        collected = outer;
        currentLocation = outerLocation;
        depth--;
    }

    @SuppressWarnings("ReferenceEquality")
    private void checkOnce(SubschemaValidator validator, JsonNode value, NodePath location) {
        Outcome last = outcomes.get(validator);
        if (last == null || last.value() != value) {
            budget.spend(last == null ? 8 : 1);
            validator.checkKeywords(this, value, location);
            outcomes.put(
                    validator, new Outcome(value, hasFailed() ? getErrors().getFirst() : null));
        } else if (last.error() != null) {
            addError(last.error());
        }
    }

    boolean hasFailed() {
        return !getErrors().isEmpty();
    }

    boolean collectsAnnotations() {
        return collected != null;
    }

    void fail(String keyword, NodePath location, Supplier<String> reason) {
        addError(
                Error.builder()
                        .keyword(keyword)
                        .instanceLocation(location)
                        .messageSupplier(reason)
                        .build());
    }

    @Override
    public void addError(Error error) {
        budget.spend(2);
        if (!hasFailed()) {
            super.addError(error);
        }
    }

    @Override
    public ExecutionConfig getExecutionConfig() {
        return collectsAnnotations() ? COLLECTING : PLAIN;
    }

    @Override
    public Annotations getAnnotations() {
        return requireNonNull(collected);
    }

    /// Returns a constant. The library needs the path only to select the visible annotations, which
    /// [#apply] has already done.
    @Override
    public NodePath getEvaluationPath() {
        return KEYWORD_PATH;
    }

    @Override
    public void evaluationPathAddLast(String token) {}

    @Override
    public void evaluationPathAddLast(int token) {}

    @Override
    public void evaluationPathRemoveLast() {}

    private final class CountedAnnotations extends Annotations {
        private long entries;

        @Override
        public void put(Annotation annotation) {
            Object value = annotation.getValue();
            long added = 4L + (value instanceof Collection<?> evaluated ? evaluated.size() : 0);
            budget.spend(2 * added);
            entries += added;
            annotationEntries += added;
            if (annotationEntries > MAX_ANNOTATION_ENTRIES) {
                throw new LimitException(
                        "unevaluatedProperties or unevaluatedItems must track more than "
                                + MAX_ANNOTATION_ENTRIES
                                + " entries; use additionalProperties or items");
            }
            super.put(annotation);
        }
    }
}
