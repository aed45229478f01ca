// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import dev.weir.api.v1.TopicDescription;

/// The size of a topic.
///
/// @param records the number of offsets, which exceeds the number of records after compaction
/// @param unknownPartitions how many partitions have no responding leader, and are not counted
public record TopicContents(int partitions, long records, int unknownPartitions) {

    /// Counts the records in a description that has the offsets of its partitions.
    public static TopicContents of(TopicDescription topic) {
        long records = 0;
        int unknown = 0;
        for (var log : topic.getPartitionsList()) {
            if (log.hasHighWatermark() && log.hasLogStartOffset()) {
                records += log.getHighWatermark() - log.getLogStartOffset();
            } else {
                unknown++;
            }
        }
        return new TopicContents(topic.getPartitionsCount(), records, unknown);
    }

    /// Returns a phrase such as "up to 120 record(s) in 3 partition(s)".
    public String describe() {
        var known =
                "up to %,d record(s) in %d partition(s)"
                        .formatted(records, partitions - unknownPartitions);
        var unknown =
                "an unknown number of records in %d partition(s) without a responding leader"
                        .formatted(unknownPartitions);
        if (unknownPartitions == 0) {
            return known;
        }
        return unknownPartitions == partitions ? unknown : known + ", " + unknown;
    }
}
