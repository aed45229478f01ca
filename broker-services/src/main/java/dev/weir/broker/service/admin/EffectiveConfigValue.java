// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.metadata.config.ConfigResolver;

/// The effective value of a configuration key, with its source, default and description.
///
/// @param source the level at which the value is set
/// @param defaultValue the value that applies if the key is not set anywhere; empty if there is
///   none
/// @param description the key's documentation, in Markdown
/// @param isDynamic whether the key can be changed without restarting nodes
/// @param isSensitive whether the key holds a secret; `value` is then always empty, and `source`
///   shows whether it is set
/// @param note a few words for display if `value` is not in force as it stands, or else empty
public record EffectiveConfigValue(
        String name,
        String value,
        ConfigResolver.Source source,
        String defaultValue,
        String description,
        boolean isDynamic,
        boolean isSensitive,
        String note) {

    /// Drops the value of a sensitive key, so that no protocol adapter can return it.
    public EffectiveConfigValue {
        value = isSensitive ? "" : value;
    }

    /// Creates the description of a key that holds no secret.
    public EffectiveConfigValue(
            String name,
            String value,
            ConfigResolver.Source source,
            String defaultValue,
            String description,
            boolean isDynamic) {
        this(name, value, source, defaultValue, description, isDynamic, false, "");
    }

    EffectiveConfigValue withNote(String text) {
        return new EffectiveConfigValue(
                name, value, source, defaultValue, description, isDynamic, isSensitive, text);
    }
}
