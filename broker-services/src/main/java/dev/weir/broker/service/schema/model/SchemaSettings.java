// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/// The settings of a subject or of the registry. An empty value is not set.
///
/// @param normalize whether registrations and lookups always normalize their schemas
/// @param options has an empty string only in a [Change], where it removes the setting
/// @param extraJson the other members of Confluent's configuration, as a JSON object; stored but
///   not interpreted
public record SchemaSettings(
        Optional<CompatibilityLevel> compatibility,
        Optional<SchemaMode> mode,
        Optional<Boolean> normalize,
        Map<SchemaOption, String> options,
        String extraJson) {

    /// Has no value set.
    public static final SchemaSettings EMPTY =
            new SchemaSettings(Optional.empty(), Optional.empty(), Optional.empty(), Map.of(), "");

    public SchemaSettings {
        options = Map.copyOf(options);
    }

    /// Returns the value of an option, or an empty string.
    public String option(SchemaOption option) {
        return options.getOrDefault(option, "");
    }

    /// Returns the options that result if these settings take precedence over `base`.
    public Map<SchemaOption, String> optionsOver(SchemaSettings base) {
        var merged = new EnumMap<SchemaOption, String>(SchemaOption.class);
        merged.putAll(base.options);
        merged.putAll(options);
        merged.values().removeIf(String::isEmpty);
        return merged;
    }

    /// The settings of one subject or of the registry, before and after inheritance.
    ///
    /// @param effective always has a compatibility level and a mode
    public record Resolved(SchemaSettings own, SchemaSettings effective) {}

    /// A change that keeps the values which it neither sets nor clears.
    ///
    /// @param clearsConfig whether to first remove all values except for the mode
    /// @param clearsMode whether to first remove the mode
    /// @param isForced whether to allow the mode `IMPORT` although there are versions
    public record Change(
            SchemaSettings values, boolean clearsConfig, boolean clearsMode, boolean isForced) {}
}
