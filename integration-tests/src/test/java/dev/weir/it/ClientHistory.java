// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.TopicPartition;

import java.util.List;
import java.util.Map;

/// The operations that clients performed during a test, with their outcomes and the final contents
/// of the partitions. [ClientHistoryChecker] verifies it.
///
/// @param sent every record that was passed to a producer, in any order
/// @param read every record that a reader received during the workload; each reader's records are
///   in the order in which it received them
/// @param stored the final contents of each partition, from one read between the log start offset
///   and the high watermark
/// @param assignments every assignment of a partition to a group member; the records that members
///   received are added to `read` before any commit that covers them is sent
/// @param commits every offset that a group member tried to commit
record ClientHistory(
        List<SentRecord> sent,
        List<ReadRecord> read,
        Map<TopicPartition, List<StoredRecord>> stored,
        List<Assignment> assignments,
        List<Commit> commits) {

    /// Identifies a record. The id is embedded in the record's value, so stored records can be
    /// matched with sent ones.
    ///
    /// @param producer the id of the producer that sent the record
    /// @param number increases by one with each record that the producer sends to a partition
    record RecordId(int producer, long number) {}

    /// The result of a send, as reported to the client. All times come from one monotonic clock.
    sealed interface Outcome {

        /// The record was stored at `offset`.
        record Acknowledged(long offset, long timeNs) implements Outcome {}

        /// The record was not stored, and never will be.
        record Rejected(String reason) implements Outcome {}

        /// The record may or may not have been stored.
        record Unknown() implements Outcome {}
    }

    /// A record that was passed to a producer.
    ///
    /// @param crc the CRC of the whole value
    /// @param timeNs a time just before the send, when the cluster cannot have had the record yet
    record SentRecord(
            TopicPartition partition, RecordId id, int crc, long timeNs, Outcome outcome) {}

    /// A record that a reader received.
    record ReadRecord(int reader, TopicPartition partition, long offset, RecordId id, int crc) {}

    /// A record that is in the log at the end of the test.
    record StoredRecord(long offset, RecordId id, int crc) {}

    /// The assignment of a partition to a group member.
    ///
    /// @param reader identifies the member's reads until the partition is revoked or lost
    record Assignment(String group, int reader, TopicPartition partition, long timeNs) {}

    /// A commit of the next offset to read.
    ///
    /// @param isAcknowledged `false` if the commit failed; it may still take effect at any later
    ///   time
    /// @param timeNs when the member received the outcome
    record Commit(
            String group,
            TopicPartition partition,
            long offset,
            boolean isAcknowledged,
            long timeNs) {}

    ClientHistory {
        sent = List.copyOf(sent);
        read = List.copyOf(read);
        stored = Map.copyOf(stored);
        assignments = List.copyOf(assignments);
        commits = List.copyOf(commits);
    }
}
