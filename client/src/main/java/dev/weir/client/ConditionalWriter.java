// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// Appends records to one partition only if no other writer has changed what the application has
/// read (optimistic concurrency control). Created by [WeirClient], and need not be closed.
///
/// A writer belongs to the topic that had the name when the writer was created. Create it before
/// reading, so that an offset of a deleted topic is never applied to its successor.
///
/// Thread-safe, but calls run one at a time. Use several writers for concurrent appends, and reuse
/// them, because each has a producer id.
public interface ConditionalWriter {

    /// Stores all of the records, with consecutive offsets, or none. Blocks until all in-sync
    /// replicas have them. Retries for up to [ConnectionConfig#requestTimeout], without creating
    /// duplicates. The writer remains usable after a failure.
    ///
    /// @param condition what must hold when the leader appends the records
    /// @param records at least one; together they must fit into the topic's `max.message.bytes`
    /// @return a receipt for each record
    /// @throws ClientException `OutcomeUnknown` if the records may be stored, now or later. After
    ///   any other error they are not stored. The reason [ErrorReasons#OFFSET_MISMATCH] is a
    ///   conflict: read on, and decide again. [ErrorReasons#OFFSET_OUT_OF_RANGE] and
    ///   [ErrorReasons#UNKNOWN_TOPIC_ID] mean that records that were read no longer exist
    /// @throws IllegalArgumentException if a record names another topic or partition
    List<Receipt> append(AppendCondition condition, List<ProducerRecord> records);
}
