// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.TopicPartition;

import java.util.List;
import java.util.Map;

/// What clients saw of a cluster, and what it holds in the end.
///
/// @param sent every record that a client handed over, in any order
/// @param read every record that a reader got while the cluster was under load; those of one reader
///   in the order in which it got them
/// @param stored what each partition holds when all is over, in the order of one read from its
///   start to its high watermark
/// @param assignments every assignment of a partition to a group member; the records that members
///   got are in `read`, each before any commit that covers it was sent
/// @param commits every offset that a group member tried to commit
record ClientHistory(
        List<SentRecord> sent,
        List<ReadRecord> read,
        Map<TopicPartition, List<StoredRecord>> stored,
        List<Assignment> assignments,
        List<Commit> commits) {

    /// Names a record; it is part of the record's value, so that it can be told from what is
    /// stored.
    ///
    /// @param producer who sent it
    /// @param number rises by one with each record that the producer sends to a partition
    record RecordId(int producer, long number) {}

    /// What a client was told about a record. Times are of one monotonic clock.
    sealed interface Outcome {

        /// It is stored.
        record Acknowledged(long offset, long timeNs) implements Outcome {}

        /// It is not stored, and never will be.
        record Rejected(String reason) implements Outcome {}

        /// It may be stored.
        record Unknown() implements Outcome {}
    }

    /// A record that a client handed over.
    ///
    /// @param crc of its whole value
    /// @param timeNs when, at the latest, the cluster had not heard of it yet
    record SentRecord(
            TopicPartition partition, RecordId id, int crc, long timeNs, Outcome outcome) {}

    /// A record that a reader got.
    record ReadRecord(int reader, TopicPartition partition, long offset, RecordId id, int crc) {}

    /// A record that is there in the end.
    record StoredRecord(long offset, RecordId id, int crc) {}

    /// A partition was assigned to a group member.
    ///
    /// @param reader identifies the member's reads until it gives the partition up
    record Assignment(String group, int reader, TopicPartition partition, long timeNs) {}

    /// A commit of the next offset to read.
    ///
    /// @param isAcknowledged `false` if it failed; it may still take effect at any later time
    /// @param timeNs when the member learned the outcome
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
