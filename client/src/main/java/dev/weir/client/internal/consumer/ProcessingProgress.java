// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.consumer;

import dev.weir.client.TopicPartition;

import java.util.OptionalLong;
import java.util.Set;

/// Reports how far the application has processed each partition, which determines the offsets that
/// a consumer can commit. Called by the polling thread.
@FunctionalInterface
interface ProcessingProgress {

    /// Returns the offset of the first record that may still be unprocessed, or empty if the start
    /// position has not been resolved yet.
    OptionalLong processedOffset(TopicPartition partition);

    /// Discards the queued records of partitions that are being revoked, and waits for processing
    /// that has already started.
    default void drain(Set<TopicPartition> partitions) {}

    /// Removes the state of a partition that is no longer assigned.
    default void remove(TopicPartition partition) {}

    /// Returns the lower of the first queued offset and the reader's position, where present. The
    /// position is lower if the reader has moved back because the log lost records.
    static OptionalLong lowest(OptionalLong queued, OptionalLong position) {
        return queued.isPresent() && queued.getAsLong() <= position.orElse(Long.MAX_VALUE)
                ? queued
                : position;
    }
}
