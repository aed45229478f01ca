// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.Endpoint;
import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// The identity and address of a voter in the metadata quorum.
///
/// @param nodeId the node id, at least 1
/// @param directoryId the id of its metadata directory; a replaced disk is a different voter
/// @param endpoint the address that other voters connect to
public record QuorumVoter(int nodeId, UUID directoryId, Endpoint endpoint) {

    public QuorumVoter {
        ArgumentChecks.atLeast(1, nodeId, "nodeId");
    }

    /// Returns the voter in the configuration format, `ID@HOST:PORT:DIRECTORY_ID`.
    @Override
    public String toString() {
        return nodeId + "@" + endpoint + ":" + directoryId;
    }
}
