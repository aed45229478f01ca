// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// Identifies a partition by topic name and partition index.
///
/// @param topic the topic name
/// @param partition the zero-based partition index
public record TopicPartition(String topic, int partition) {

    /// Validates the partition index.
    ///
    /// @throws IllegalArgumentException if `partition` is negative
    public TopicPartition {
        if (partition < 0) {
            throw new IllegalArgumentException(
                    "partition must not be negative, but is " + partition);
        }
    }

    /// Returns `topic-partition`, the same format as Kafka's.
    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
