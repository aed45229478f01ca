// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.Set;

/// Is told which partitions a consumer reads. Runs inside of polls, and of [Consumer#close], on
/// their thread; what it throws is logged.
public interface ConsumerRebalanceListener {

    /// These are read from now on: from where the group goes on, or from where a seek in here says.
    default void onPartitionsAssigned(Set<TopicPartition> partitions) {}

    /// These go to other members once this returns: the last moment to commit what was read of
    /// them. With automatic commits that follows by itself.
    default void onPartitionsRevoked(Set<TopicPartition> partitions) {}

    /// Others may have read these for a while: the group took this member for dead. Nothing can be
    /// committed for them any more.
    default void onPartitionsLost(Set<TopicPartition> partitions) {}
}
