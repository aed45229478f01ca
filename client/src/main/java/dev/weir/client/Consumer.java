// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.TransactionOffsets;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Reads records from topics as a member of a consumer group. Each partition is assigned to one
/// member at a time, and its records are delivered in order and at least once. Create it with
/// [WeirClient#consumer(ConsumerConfig)].
///
/// ```java
/// try (var consumer = client.consumer(ConsumerConfig.of("billing", "orders"))) {
///     while (running) {
///         for (var record : consumer.poll(Duration.ofSeconds(1))) {
///             process(record);
///         }
///     }
/// }
/// ```
///
/// Assignment changes take effect during polls, but group membership does not depend on polling. An
/// application that is busy with a batch keeps its partitions. It must poll within
/// [ConsumerConfig#rebalanceTimeout] only when one of them is being moved to another member.
///
/// Not thread-safe, except for [#wakeup] and [#skippedBatches]. After [#close()], polls and commits
/// throw [ClientException.Closed].
///
/// If a partition loses records, as in an unclean election, the consumer first returns the records
/// that it has already fetched. It then logs a warning and moves back to where the log diverged, so
/// the application sees those offsets again with different records. If the application then commits
/// one of these offsets that is not the current position, it counts as the offset of a lost record,
/// and the group resumes where the log diverged.
public interface Consumer extends AutoCloseable {

    /// Returns the records of the next batch, blocking until one is available. With automatic
    /// commits, the records of all earlier polls are treated as processed and are committed when
    /// the interval has elapsed.
    ///
    /// @param timeout the maximum time to wait; can be exceeded by about a second while the cluster
    ///   is unreachable
    /// @return records of one partition in offset order, or an empty list on timeout, [#wakeup] or
    ///   interruption
    /// @throws ClientException.NoOffsetForPartition if an assigned partition has no starting
    ///   position
    /// @throws ClientException.CorruptBatch at a corrupt batch, after the records before it have
    ///   been returned. Nothing after it is committed, and the next poll retries it.
    /// @throws ClientException.Rejected if the group rejects this consumer or a partition cannot be
    ///   read; the next poll retries. If unread records were removed, the reason is
    ///   `OFFSET_OUT_OF_RANGE` until the application seeks; see [RemovedRecords].
    List<ConsumerRecord> poll(Duration timeout);

    /// Returns the next batch in its stored form, with its CRC verified but its records not
    /// decoded. This avoids the cost of decoding for high-throughput applications. Commits work as
    /// for [#poll].
    ///
    /// @param timeout the maximum time to wait; can be exceeded by about a second while the cluster
    ///   is unreachable
    /// @return the batch, or empty on timeout, [#wakeup] or interruption
    /// @throws ClientException as for [#poll]
    Optional<FetchedBatch> pollBatch(Duration timeout);

    /// Passes records to `handler`, processing partitions in parallel, and blocks until another
    /// thread calls [#wakeup] or interrupts this thread.
    ///
    /// The handler runs on virtual threads and receives the batches of each partition one at a
    /// time, in order. A batch counts as processed when the handler returns. Processed offsets are
    /// committed every `autoCommitInterval`, when a partition is revoked, and when this method
    /// ends. At most a few batches are queued per partition.
    ///
    /// @param concurrency the maximum number of concurrent handler calls
    /// @throws RuntimeException if the handler throws it. Processing stops, and the next poll or
    ///   run starts with the records that failed.
    /// @throws ClientException as for [#poll] and [#commitSync()]
    /// @throws IllegalStateException if automatic commits are disabled
    void run(RecordHandler handler, int concurrency);

    /// Transforms records exactly once with the default producer settings, as
    /// [#transform(RecordTransformer, int, ProducerConfig)] does.
    void transform(RecordTransformer transformer, int concurrency);

    /// Passes records to `transformer` and writes its results exactly once. Blocks until another
    /// thread calls [#wakeup] or interrupts this thread, and then finishes the current transaction.
    ///
    /// The results and the offsets of their input are committed in one transaction, which covers
    /// all partitions that have records. After an abort, a rebalance or a crash, the transformer
    /// receives the uncommitted records again, so it should have no side effects. Transient errors
    /// are retried without a time limit.
    ///
    /// The transformer runs on virtual threads and receives the batches of each partition one at a
    /// time, in order. This method disables automatic commits for the rest of the consumer's life.
    /// It needs no transactional id, and no permission beyond those for the group and the topics.
    ///
    /// A transaction covers at most about 100 ms of processing. It begins after the transformer has
    /// returned, so a slow call delays the other partitions, but does not block readers.
    ///
    /// @param concurrency the maximum number of concurrent transformer calls
    /// @param producer the settings for writing the results; must be idempotent with [Acks#ALL]
    /// @throws RuntimeException if the transformer throws it. The results of earlier batches are
    ///   committed, and the next call starts with the records that failed.
    /// @throws ClientException as for [#poll], or if a result is rejected permanently
    void transform(RecordTransformer transformer, int concurrency, ProducerConfig producer);

    /// Returns the message that commits offsets in a transaction on behalf of this member, for
    /// applications that use the `Transact` stream directly. Most use [#transform] instead.
    ///
    /// @throws ClientException `FENCED_MEMBER_EPOCH` if a partition is not assigned, or was lost
    /// @throws IllegalStateException if automatic commits are enabled
    TransactionOffsets transactionOffsets(Map<TopicPartition, Long> offsets);

    /// Makes a blocked poll return an empty result, or makes [#run] or [#transform] return. If none
    /// is in progress, it applies to the next one that would block. Thread-safe.
    void wakeup();

    /// Commits the offsets of all records that polls have returned so far, and blocks until the
    /// commit completes.
    ///
    /// @throws ClientException if the commit fails; see [#commitAsync()]
    void commitSync();

    /// Commits the given offsets, and blocks until the commit completes.
    ///
    /// @param offsets the offset of the next record to read in each partition: the last processed
    ///   offset plus one
    /// @throws ClientException if the commit fails; see [#commitAsync(Map)]
    void commitSync(Map<TopicPartition, Long> offsets);

    /// Commits the offsets of all records that polls have returned so far, without blocking.
    ///
    /// Commits are applied in order, and are retried, across reconnects, until the request timeout
    /// expires. Callbacks on the returned future can run on an internal thread of the consumer and
    /// must not block.
    ///
    /// @return a future that completes when the offsets are committed. It fails with
    ///   [ClientException.Rejected] (`FENCED_MEMBER_EPOCH` or `UNKNOWN_MEMBER`) if a partition now
    ///   belongs to another member, or with [ClientException.Unreachable] on timeout.
    CompletableFuture<Void> commitAsync();

    /// Commits the given offsets without blocking.
    ///
    /// @param offsets the offset of the next record to read in each partition: the last processed
    ///   offset plus one
    /// @return a future as for [#commitAsync()]. If any partition is not assigned to this consumer,
    ///   nothing is committed and it fails with `FENCED_MEMBER_EPOCH`.
    CompletableFuture<Void> commitAsync(Map<TopicPartition, Long> offsets);

    /// Returns an unmodifiable snapshot of the assigned partitions, including paused ones. The
    /// assignment changes only during polls and [#run].
    Set<TopicPartition> assignment();

    /// Sets the position from which the next poll reads a partition. The committed offset does not
    /// change until the next commit.
    ///
    /// @throws IllegalArgumentException if the partition is not assigned
    void seek(TopicPartition partition, StartPosition position);

    /// Stops returning records from these partitions until [#resume]. They remain assigned to this
    /// consumer.
    ///
    /// @throws IllegalArgumentException if a partition is not assigned
    void pause(Collection<TopicPartition> partitions);

    /// Resumes paused partitions at their positions. Has no effect on partitions that are not
    /// paused.
    ///
    /// @throws IllegalArgumentException if a partition is not assigned
    void resume(Collection<TopicPartition> partitions);

    /// Returns the offset of the next record that a poll will return, or empty until the starting
    /// position has been resolved to an offset. Does not block.
    ///
    /// @throws IllegalArgumentException if the partition is not assigned
    OptionalLong position(TopicPartition partition);

    /// Returns the number of readable offsets after the position, as [Reader#lag] does. Does not
    /// block.
    ///
    /// @throws IllegalArgumentException if the partition is not assigned
    OptionalLong lag(TopicPartition partition);

    /// Returns the number of corrupt batches that were skipped because of
    /// [ConsumerConfig.Builder#skipCorrupt]. Thread-safe.
    long skippedBatches();

    /// Closes the consumer as [#close(Duration)] does, waiting up to 30 seconds for pending
    /// commits.
    @Override
    void close();

    /// Stops reading, commits if automatic commits are enabled, and leaves the group, so that the
    /// partitions are reassigned immediately. A static member does not leave, and keeps its
    /// partitions until its session times out. Idempotent.
    ///
    /// If a loop over the last poll's records ended early, through an exception or `break`, the
    /// record at which it ended is not committed. The group resumes at that record.
    ///
    /// @param timeout how long to wait for pending commits
    /// @return `false` if a commit was rejected or timed out
    boolean close(Duration timeout);

    /// Closes the consumer as [#close(Duration)] does, except that a static member also leaves the
    /// group. Use it for an instance that will not restart soon. Does nothing after a close.
    ///
    /// @param timeout how long to wait for pending commits
    /// @return `false` if a commit was rejected or timed out
    boolean closeAndLeave(Duration timeout);
}
