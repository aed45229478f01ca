// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The effective value of a configuration key and its source, as returned by
/// [Admin#describeConfigs].
public sealed interface ConfigValue permits Results.ConfigValueImpl {

    /// Returns the key.
    String name();

    /// Returns the effective value, as text.
    String value();

    /// Returns where the value is set: `default`, `file`, `cluster`, `broker`, `topic` or `group`.
    String source();

    /// Returns the built-in default, as text.
    String defaultValue();

    /// Returns the documentation of the key.
    String description();

    /// Returns whether the value can be changed without a restart.
    boolean isDynamic();

    /// Returns whether the key holds a secret; `value` is then always empty, and `source` shows
    /// whether it is set.
    boolean isSensitive();
}
