// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that marks a broker's log directory as failed, because it had an I/O error or
/// is missing. Its replicas do not lead or acknowledge writes until an operator restores it.
public record DirectoryFailed(int nodeId, UUID directoryId) implements MetadataRecord {

    public DirectoryFailed {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
    }
}
