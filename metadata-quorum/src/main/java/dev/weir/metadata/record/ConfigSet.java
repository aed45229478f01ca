// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.config.ConfigScope;
import dev.weir.common.validation.ArgumentChecks;

/// A metadata record that sets a dynamic configuration value for a scope, such as a topic or the
/// cluster.
///
/// @param value the value as text, already validated by the controller
public record ConfigSet(ConfigScope scope, String key, String value) implements MetadataRecord {

    public ConfigSet {
        ArgumentChecks.notEmpty(key, "key");
    }
}
