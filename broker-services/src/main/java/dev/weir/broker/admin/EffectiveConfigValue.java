// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.metadata.config.ConfigResolver;

/// What a configuration key is now, and why.
///
/// @param source where the value comes from
/// @param defaultValue what it would be if nobody had set it; empty for nothing
/// @param description for people; Markdown
/// @param isDynamic whether it can be changed while nodes run
/// @param isSensitive whether the key holds a secret; `value` is then always empty, and `source`
///   shows whether it is set
public record EffectiveConfigValue(
        String name,
        String value,
        ConfigResolver.Source source,
        String defaultValue,
        String description,
        boolean isDynamic,
        boolean isSensitive) {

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
        this(name, value, source, defaultValue, description, isDynamic, false);
    }
}
