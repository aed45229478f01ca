// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.config.ConfigScope;
import dev.weir.common.validation.ArgumentChecks;

/// A metadata record that removes a dynamic configuration value from a scope, such as a topic, so
/// that the value of the next wider scope applies.
public record ConfigRemoved(ConfigScope scope, String key) implements MetadataRecord {

    public ConfigRemoved {
        ArgumentChecks.notEmpty(key, "key");
    }
}
