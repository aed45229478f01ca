// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.common.StableConstants;
import dev.weir.schema.Incompatibility;
import dev.weir.schema.SchemaLimits;

/// The reasons for an incompatibility, with their remedies. The first six are Apache Avro's.
@StableConstants
enum CompatibilityRule {
    NAME_MISMATCH("Keep the name, or give the reader's type the old full name as an alias."),
    FIXED_SIZE_MISMATCH("Keep the size, or add a new field with a default."),
    MISSING_ENUM_SYMBOLS("Keep the symbols in both schemas, or give the reader's enum a default."),
    READER_FIELD_MISSING_DEFAULT_VALUE(
            "Give the field a default in the reader's schema, or an alias if it was renamed, or"
                    + " keep it in both schemas."),
    TYPE_MISMATCH(
            "Keep the type, use a union of both types in the reader's schema, or add a new field"
                    + " with a default."),
    MISSING_UNION_BRANCH(
            "Keep the type in the reader's union, or give a renamed type its old full name as an"
                    + " alias."),
    READER_FIELD_INVALID_DEFAULT_VALUE(
            "Correct the default. In a union, put the default's type first."),
    WRITER_FIELD_INVALID_DEFAULT_VALUE(
            "Remove all aliases from the reader's schema, or correct the writer's default."),
    LOGICAL_TYPE_MISMATCH(
            "Keep the logical type, because readers do not convert the values, or add a new field"
                    + " with a default."),
    CONNECT_LOGICAL_TYPE_MISMATCH(
            "Keep the column's type and precision, or make consumers take the unit from the"
                    + " writer's schema. The registry accepts this change, so that connectors keep"
                    + " running."),
    AMBIGUOUS_ALIAS("Remove the alias.");

    private final String advice;

    CompatibilityRule(String advice) {
        this.advice = advice;
    }

    Incompatibility at(String path, String description) {
        return new Incompatibility(
                SchemaLimits.abbreviate(path),
                name(),
                SchemaLimits.abbreviate(description),
                advice);
    }
}
