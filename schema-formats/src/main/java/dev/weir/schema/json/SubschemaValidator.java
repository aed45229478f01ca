// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.path.NodePath;

import java.util.ArrayList;
import java.util.List;

/// Adapts a [Subschema] to the networknt library. The library's keyword validators call this class
/// for each of their subschemas, so no part of a validation bypasses the limits of [Evaluation].
/// Thread-safe once [ValidatorCompiler] has added the checks.
final class SubschemaValidator extends Schema {

    /// A placeholder, because messages give the location in the data.
    static final SchemaLocation LOCATION = SchemaLocation.DOCUMENT.append("schema");

    /// Checks one keyword, and reports a violation to the evaluation.
    interface Check {
        void run(Evaluation evaluation, JsonNode value, NodePath location);
    }

    private record TypedCheck(int types, Check check) {}

    private final int types;
    private final boolean needsAnnotations;
    private final List<TypedCheck> checks = new ArrayList<>(0);
    private int parents;

    SubschemaValidator(Subschema schema, SchemaContext context) {
        super(
                List.of(),
                true,
                false,
                null,
                null,
                true,
                JsonNodeFactory.instance.objectNode(),
                context,
                null,
                LOCATION,
                null);
        this.types = schema.types;
        this.needsAnnotations = UnevaluatedKeywords.isUsedBy(schema);
    }

    /// Adds a check for values of the given [TypeMasks].
    void add(int valueTypes, Check check) {
        checks.add(new TypedCheck(valueTypes, check));
    }

    void addParent() {
        parents++;
    }

    /// Returns whether several subschemas refer to this one, so that it can meet a value
    /// repeatedly.
    boolean isShared() {
        return parents > 1;
    }

    boolean needsAnnotations() {
        return needsAnnotations;
    }

    @Override
    public void validate(
            ExecutionContext context, JsonNode value, JsonNode root, NodePath location) {
        ((Evaluation) context).apply(this, value, location);
    }

    void checkKeywords(Evaluation evaluation, JsonNode value, NodePath location) {
        if (value.isBigDecimal() || value.isBigInteger()) {
            evaluation.budget.spend(JsonValues.steps(value.decimalValue()));
        }
        int type = TypeMasks.of(value);
        if ((type & types) == 0) {
            evaluation.fail(
                    "type",
                    location,
                    () ->
                            types == 0
                                    ? "the schema allows no value here"
                                    : "expected "
                                            + TypeMasks.describe(types)
                                            + ", found "
                                            + TypeMasks.describe(type));
        }
        for (int i = 0; i < checks.size() && !evaluation.hasFailed(); i++) {
            TypedCheck next = checks.get(i);
            if ((type & next.types()) != 0) {
                next.check().run(evaluation, value, location);
            }
        }
    }
}
