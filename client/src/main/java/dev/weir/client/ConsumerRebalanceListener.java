// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.Set;

/// Receives callbacks when partitions are assigned to or taken from a [Consumer].
///
/// The callbacks run on the application's thread, inside polls, [Consumer#run] and
/// [Consumer#close()]. Each receives only the partitions that changed, as a non-empty, unmodifiable
/// set. A `RuntimeException` from a callback is logged and otherwise ignored.
public interface ConsumerRebalanceListener {

    /// Called after partitions have been assigned and before any of their records are returned.
    /// Reading starts at the committed offsets, unless the callback calls [Consumer#seek].
    default void onPartitionsAssigned(Set<TopicPartition> partitions) {}

    /// Called before partitions are released to other members, and on close. This is the last
    /// opportunity to commit their offsets. With automatic commits, the consumer commits them after
    /// the callback returns.
    default void onPartitionsRevoked(Set<TopicPartition> partitions) {}

    /// Called when the consumer has lost partitions because it was removed from the group, for
    /// example after a timeout. Other members may already be reading them, and their offsets can no
    /// longer be committed.
    default void onPartitionsLost(Set<TopicPartition> partitions) {}
}
