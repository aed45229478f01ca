// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.Record;

/// A record returned by a [Consumer] or [Reader], with the partition that it was read from.
///
/// @param leaderEpoch the epoch of the leader that appended the record
/// @param record the offset, timestamp, key, value and headers
public record ConsumerRecord(TopicPartition partition, int leaderEpoch, Record record) {

    /// Returns the record's offset in its partition.
    public long offset() {
        return record.offset();
    }
}
