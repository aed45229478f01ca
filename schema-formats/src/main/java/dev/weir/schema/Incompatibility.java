// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema;

/// One reason why a reader's schema cannot read all data of a writer's schema.
///
/// The texts say "the reader's schema" and "the writer's schema", because either can be the newer
/// one. The caller adds which is which.
///
/// @param path the field, such as `Order.address.zip` or `#/properties/zip`
/// @param rule the name of the violated rule, such as `READER_FIELD_MISSING_DEFAULT_VALUE`
/// @param description the difference, as a sentence
/// @param advice a way to make the change compatible, as a sentence
public record Incompatibility(String path, String rule, String description, String advice) {

    /// Returns false for a change that only an explicit check reports. Debezium changes a column's
    /// time unit when the table changes, and a refusal would stop the connector.
    public boolean preventsRegistration() {
        return !rule.equals("CONNECT_LOGICAL_TYPE_MISMATCH");
    }
}
