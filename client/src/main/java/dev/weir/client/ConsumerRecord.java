// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.Record;

/// A record returned by a [Consumer] or [Reader], with the partition that it was read from.
public interface ConsumerRecord {

    /// Returns the topic and partition.
    TopicPartition partition();

    /// Returns the epoch of the leader that appended the record.
    int leaderEpoch();

    /// Returns the offset, timestamp, key, value and headers.
    Record record();

    /// Returns the record's offset in its partition.
    default long offset() {
        return record().offset();
    }

    /// Creates a record, for example to test an application's [RecordHandler].
    static ConsumerRecord of(TopicPartition partition, int leaderEpoch, Record record) {
        // The record is local because a member of an interface would be public.
        record ConsumerRecordImpl(TopicPartition partition, int leaderEpoch, Record record)
                implements ConsumerRecord {

            @Override
            public String toString() {
                return "ConsumerRecord[partition=%s, leaderEpoch=%s, record=%s]"
                        .formatted(partition, leaderEpoch, record);
            }
        }
        return new ConsumerRecordImpl(partition, leaderEpoch, record);
    }
}
