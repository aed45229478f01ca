// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing.core;

/// Who leads a partition, by this node's image.
public sealed interface Leadership {

    /// The topic or partition is not in the image.
    record Deleted() implements Leadership {}

    /// No replica leads.
    ///
    /// @param epoch the newest leader epoch
    record NoLeader(int epoch) implements Leadership {}

    /// A node leads, this one or another.
    ///
    /// @param nodeId which
    /// @param epoch its leader epoch
    record Leader(int nodeId, int epoch) implements Leadership {}
}
