// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigScope;

import java.util.Optional;

/// Validates a configuration value before the controller stores it. The production implementation
/// is `ConfigKeys::validate`.
@FunctionalInterface
public interface ConfigValidator {

    /// Checks whether `key` can be set to `value` at `scope`.
    ///
    /// @return a one-sentence error message, or empty if the value is valid
    Optional<String> validate(ConfigScope scope, String key, String value);
}
