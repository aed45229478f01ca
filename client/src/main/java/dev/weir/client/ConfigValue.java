// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The value of a configuration key, and where it comes from.
///
/// @param source `default`, `file`, `cluster`, `broker`, `topic` or `group`
/// @param isDynamic whether it can be changed while nodes run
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
