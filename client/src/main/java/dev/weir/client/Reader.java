// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// Reads committed records from explicitly assigned partitions, without a consumer group, like a
/// Kafka consumer that uses `assign()`. Created by [WeirClient].
///
/// By default it gets only the committed records of transactions; see [IsolationLevel].
///
/// Nodes push records under credit-based flow control. The reader returns credit as records are
/// polled, so it buffers at most [ReaderConfig#creditBytes] per node. Broken connections are
/// reopened during polls, and reading resumes at the next offset.
///
/// If a partition loses records that the reader has returned, as in an unclean election, new
/// records take their offsets. The reader then logs a warning and moves back to where the log
/// diverged, so offsets can repeat. It cannot detect a loss that precedes the first response after
/// [#assign(TopicPartition, StartPosition)].
///
/// Not thread-safe, except for [#wakeup] and [#skippedBatches].
public interface Reader extends AutoCloseable {

    /// Starts reading a partition at `start`. If the partition is already assigned, seeks to
    /// `start`.
    void assign(TopicPartition partition, StartPosition start);

    /// Starts reading all partitions of a topic. Partitions that are added later are read from
    /// their first record. If the topic is deleted and re-created, the reader continues with the
    /// new topic. Blocks while it fetches the topic's metadata.
    ///
    /// @param topic the topic name
    /// @param start the start position in the partitions that exist now
    /// @throws ClientException `Rejected` if the topic does not exist
    void assign(String topic, StartPosition start);

    /// Stops reading a partition and discards its buffered records.
    void unassign(TopicPartition partition);

    /// Stops returning records of a partition until [#resume] is called. Its position does not
    /// change.
    ///
    /// To make short pauses cheap, the reader keeps prefetching up to `maxPushBytes` (plus data in
    /// flight) per paused partition, and up to `creditBytes` for all paused partitions together.
    ///
    /// @throws IllegalArgumentException if the partition is not assigned
    void pause(TopicPartition partition);

    /// Resumes a paused partition at its position. Has no effect if it is not paused.
    ///
    /// @throws IllegalArgumentException if the partition is not assigned
    void resume(TopicPartition partition);

    /// Makes the current blocked poll, or else the next poll that would block, return an empty
    /// result. Thread-safe.
    void wakeup();

    /// Returns the records of the next batch and advances the position past them.
    ///
    /// @param timeout the maximum time to wait; the call can take one second longer while the
    ///   cluster is unreachable
    /// @return records of one partition in offset order, or an empty list after a timeout, a
    ///   [#wakeup] or an interrupt
    /// @throws ClientException `Rejected` if a partition cannot be read any further because its
    ///   offset is out of range or its topic was deleted, in which case it is unassigned;
    ///   `CorruptBatch` for a corrupt batch, in which case the position stays before the batch and
    ///   the next poll retries it; `Closed` if the reader is closed
    List<ConsumerRecord> poll(Duration timeout);

    /// Returns the next batch in its stored format, with its CRC verified but its records not
    /// decoded, and advances the position past it. Intended for high-throughput applications. The
    /// batch may have no records; see [FetchedBatch].
    ///
    /// @param timeout the maximum time to wait; the call can take one second longer while the
    ///   cluster is unreachable
    /// @return the batch, or empty after a timeout, a [#wakeup] or an interrupt
    /// @throws ClientException as for [#poll]
    Optional<FetchedBatch> pollBatch(Duration timeout);

    /// Returns the number of corrupt batches that were skipped because of
    /// [ReaderConfig#skipCorrupt]. Thread-safe.
    long skippedBatches();

    /// Returns the offset of the next record to be polled, or empty until a node has resolved the
    /// start position.
    ///
    /// @throws IllegalArgumentException if the partition is not assigned
    OptionalLong position(TopicPartition partition);

    /// Returns the last high watermark received (an exclusive offset), or empty before the first
    /// fetch response. Sends no request.
    ///
    /// @throws IllegalArgumentException if the partition is not assigned
    OptionalLong highWatermark(TopicPartition partition);

    /// Returns the last stable offset last received (an exclusive offset), or empty before the
    /// first fetch response. It is below the high watermark while a transaction is open. Sends no
    /// request.
    ///
    /// @throws IllegalArgumentException if the partition is not assigned
    OptionalLong lastStableOffset(TopicPartition partition);

    /// Returns the number of readable offsets after the [#position], up to the [#lastStableOffset]
    /// or, with `READ_UNCOMMITTED`, the [#highWatermark]. Empty until these are known. Sends no
    /// request.
    ///
    /// @throws IllegalArgumentException if the partition is not assigned
    OptionalLong lag(TopicPartition partition);

    /// Fetches the current high watermark of each partition from its leader. Blocks. The partitions
    /// need not be assigned.
    ///
    /// A reader whose [#position] has reached this offset has seen every transaction that was
    /// committed before the call. That is not true of the last stable offset, which an earlier open
    /// transaction holds back, so the result does not depend on the isolation level.
    ///
    /// @throws ClientException if a partition does not exist or a request times out
    Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions);

    /// Like [#endOffsets], for one partition.
    long endOffset(TopicPartition partition);

    /// Resolves a position to the offset at which this reader would start, by querying the
    /// partition's leader. Blocks. The partition need not be assigned.
    ///
    /// @throws ClientException if the request is rejected or times out
    long offsetFor(TopicPartition partition, StartPosition position);

    /// Closes the fetch streams and discards buffered records. Later polls throw
    /// [ClientException.Closed].
    @Override
    void close();
}
