// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.formation;

import java.util.UUID;

/// Ends the start of an empty node that has no `cluster.id`, and has learned the id of its cluster
/// from the other nodes. The node must store that id, and start again.
public final class ClusterIdChangedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final UUID clusterId;

    ClusterIdChangedException(UUID clusterId) {
        super("this node must start again as a member of cluster " + clusterId);
        this.clusterId = clusterId;
    }

    public UUID clusterId() {
        return clusterId;
    }
}
