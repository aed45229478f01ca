// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

/// The settings of a subject or of the registry whose values are names or JSON objects.
public enum SchemaOption {
    /// The subject for which this subject is another name.
    ALIAS("alias"),
    /// The metadata property whose value selects the versions that a schema is compared with.
    COMPATIBILITY_GROUP("compatibilityGroup"),
    /// The metadata that a new version gets unless it has its own values.
    DEFAULT_METADATA("defaultMetadata"),
    /// The metadata that replaces a new version's own values.
    OVERRIDE_METADATA("overrideMetadata"),
    /// The rules that a new version gets unless it has its own with the same names.
    DEFAULT_RULE_SET("defaultRuleSet"),
    /// The rules that replace a new version's own with the same names.
    OVERRIDE_RULE_SET("overrideRuleSet");

    private final String key;

    SchemaOption(String key) {
        this.key = key;
    }

    /// Returns the name of the setting in the REST API and in messages.
    public String key() {
        return key;
    }

    /// Returns whether the value is a JSON object.
    public boolean isJson() {
        return this != ALIAS && this != COMPATIBILITY_GROUP;
    }
}
