// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that returns a broker's failed log directory to service, after an operator has
/// restored it.
public record DirectoryRestored(int nodeId, UUID directoryId) implements MetadataRecord {

    public DirectoryRestored {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
    }
}
