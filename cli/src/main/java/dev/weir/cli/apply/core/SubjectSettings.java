// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import dev.weir.api.v1.SchemaCompatibility;
import dev.weir.api.v1.SchemaSettings;
import dev.weir.cli.schema.SchemaText;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Converts the settings of a subject or of the registry that cluster files manage. Stateless.
///
/// The mode is not among them, so that `weir apply` cannot end an operator's freeze. Nor are
/// metadata and rules, which can contain secrets.
public final class SubjectSettings {
    public static final String COMPATIBILITY = "compatibility";
    public static final String NORMALIZE = "normalize";
    public static final String ALIAS = "alias";

    /// The values of [#COMPATIBILITY].
    public static final List<String> LEVELS =
            Stream.of(SchemaCompatibility.values())
                    .filter(level -> level != SchemaCompatibility.UNRECOGNIZED)
                    .map(SchemaText::name)
                    .filter(name -> !name.isEmpty())
                    .toList();

    private SubjectSettings() {}

    /// Returns the managed settings.
    public static SortedMap<String, String> of(SchemaSettings settings) {
        var values = new TreeMap<String, String>();
        values.put(COMPATIBILITY, SchemaText.name(settings.getCompatibility()));
        values.put(NORMALIZE, settings.hasNormalize() ? "" + settings.getNormalize() : "");
        values.put(ALIAS, settings.getAlias());
        values.values().removeIf(String::isEmpty);
        return values;
    }

    /// Returns `current` without its mode, and with all managed settings replaced by `values`.
    static SchemaSettings replace(SchemaSettings current, Map<String, String> values) {
        var level = values.getOrDefault(COMPATIBILITY, "UNSPECIFIED");
        var result =
                current.toBuilder()
                        .clearMode()
                        .clearNormalize()
                        .clearAlias()
                        .setCompatibility(
                                SchemaCompatibility.valueOf("SCHEMA_COMPATIBILITY_" + level));
        Optional.ofNullable(values.get(NORMALIZE))
                .map(Boolean::parseBoolean)
                .ifPresent(result::setNormalize);
        Optional.ofNullable(values.get(ALIAS)).ifPresent(result::setAlias);
        return result.build();
    }
}
