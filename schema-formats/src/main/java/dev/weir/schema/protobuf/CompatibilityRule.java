// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import dev.weir.common.StableConstants;
import dev.weir.schema.Incompatibility;
import dev.weir.schema.SchemaLimits;

/// The incompatible changes, under the names that Confluent's registry reports.
@StableConstants
enum CompatibilityRule {
    PACKAGE_CHANGED("Keep the package, or use a new subject."),
    MESSAGE_REMOVED("Keep the message in both schemas, and mark it as deprecated if it is unused."),
    FIELD_KIND_CHANGED("Reserve the field's number, and add a field with a new number."),
    FIELD_SCALAR_KIND_CHANGED("Reserve the field's number, and add a field with a new number."),
    FIELD_NAMED_TYPE_CHANGED("Keep the type's name, or add a field with a new number."),
    FIELD_NUMERIC_LABEL_CHANGED("Keep the label, or add a field with a new number."),
    REQUIRED_FIELD_ADDED("Make the field optional in the reader's schema."),
    REQUIRED_FIELD_REMOVED("Keep the field in both schemas, or make it optional."),
    ENUM_CONST_REMOVED("Keep the value in both schemas, or make the field optional."),
    ONEOF_FIELD_REMOVED("Keep the field in the oneof of both schemas."),
    MULTIPLE_FIELDS_MOVED_TO_ONEOF("Move at most one existing field into a new oneof."),
    FIELD_MOVED_TO_EXISTING_ONEOF("Leave the field outside, and add one with a new number.");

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
