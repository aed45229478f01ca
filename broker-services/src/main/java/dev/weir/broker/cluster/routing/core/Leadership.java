// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.core;

/// The leadership state of a partition according to this node's metadata: it has a leader, has
/// none, or was deleted.
public sealed interface Leadership {

    /// The topic or partition is not in the image.
    record Deleted() implements Leadership {}

    /// The partition has no leader.
    ///
    /// @param epoch the latest leader epoch
    record NoLeader(int epoch) implements Leadership {}

    /// The partition's leader, which may be this node, and its leader epoch.
    record Leader(int nodeId, int epoch) implements Leadership {}
}
