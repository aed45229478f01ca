// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The effective value of a configuration key and its source, as returned by
/// [Admin#describeConfigs].
///
/// @param name the key
/// @param value the effective value, as text
/// @param source where the value is set: `default`, `file`, `cluster`, `broker`, `topic` or `group`
/// @param defaultValue the built-in default, as text
/// @param description the documentation of the key
/// @param isDynamic whether the value can be changed without a restart
/// @param isSensitive whether the key holds a secret; `value` is then always empty, and `source`
///   shows whether it is set
public record ConfigValue(
        String name,
        String value,
        String source,
        String defaultValue,
        String description,
        boolean isDynamic,
        boolean isSensitive) {}
