// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

/// Records the metrics of the replication streams between nodes. Thread-safe; never blocks.
public interface ReplicationLinkMeters {

    /// An instance that records nothing.
    ReplicationLinkMeters NONE = new ReplicationLinkMeters() {};

    /// Counts the bytes of batches sent to a follower.
    default void pushed(long bytes) {}

    /// Counts the bytes of batches received from a leader.
    default void received(long bytes) {}

    /// Adjusts the number of established streams.
    ///
    /// @param change 1 or -1
    default void links(int change) {}

    /// Counts an established stream that ended.
    default void linkBroken() {}
}
