// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.OptionalLong;
import java.util.Set;

/// How far a program is with what a consumer reads. Called by the thread that polls.
@FunctionalInterface
interface ProcessingProgress {

    /// Offset of the first record that may not be processed yet; empty while nobody knows where
    /// reading begins.
    OptionalLong processedOffset(TopicPartition partition);

    /// These go to others: begins with nothing more of them, and waits for what has begun.
    default void drain(Set<TopicPartition> partitions) {}

    /// A partition is no longer read.
    default void remove(TopicPartition partition) {}
}
