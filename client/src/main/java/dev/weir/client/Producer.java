// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Publishes records to topics asynchronously, with batching and retries. Created by [WeirClient].
///
/// Thread-safe. Records that one thread sends to one partition are stored in that order, even with
/// retries, multiple requests in flight and reconnects.
///
/// `send` copies the record. The record is delivered, at the level set by [ProducerConfig#acks],
/// when its future or callback completes successfully. Callbacks run on the producer's sender
/// thread and must not block.
public interface Producer extends AutoCloseable {

    /// Sends a record asynchronously.
    ///
    /// Blocks for up to [ProducerConfig#maxBlock] while the buffer memory is exhausted or the
    /// topic's metadata is being fetched. The first record of a partition that exceeds
    /// [ProducerConfig#MAX_BATCH_BYTES] also waits for the size limits of the topic and its leader.
    ///
    /// @return a future that completes with the record's [Receipt], or fails with a
    ///   [ClientException]
    /// @throws ClientException if the record was not accepted: `BufferExhausted`, `RecordTooLarge`,
    ///   `Closed`, or the error from looking up the topic or partition
    /// @throws IllegalStateException if called from a callback and the topic's metadata must be
    ///   fetched
    CompletableFuture<Receipt> send(ProducerRecord record);

    /// Sends a record asynchronously and reports the result to `callback`. This is cheaper than
    /// [#send(ProducerRecord)] and blocks under the same conditions.
    ///
    /// @throws ClientException if the record was not accepted, as for [#send(ProducerRecord)]; the
    ///   callback is then not called
    void send(ProducerRecord record, SendCallback callback);

    /// Sends all buffered records without lingering, and blocks until every record sent before this
    /// call has been delivered or has failed. With `acks=none`, blocks until the nodes have
    /// received the records.
    ///
    /// @param timeout the maximum time to wait
    /// @return `false` if the timeout expired first
    /// @throws IllegalStateException if called from a callback
    boolean flush(Duration timeout);

    /// Stops accepting records, flushes, and closes the producer. Records that are still pending
    /// after the timeout fail with [ClientException.Closed] and may or may not have been stored. A
    /// call from a callback does not flush.
    ///
    /// @param timeout the maximum time to wait for pending records
    /// @return `false` if [#close()] would have thrown, or the timeout expired
    boolean close(Duration timeout);

    /// Stops accepting records, waits up to [ProducerConfig#deliveryTimeout] for the pending ones,
    /// and closes the producer. Does nothing if it is already closed. A call from a callback does
    /// not wait.
    ///
    /// @throws ClientException.UndeliveredRecords if a pending record fails, or an earlier one has
    ///   failed and the application has not used its future. The producer is closed nevertheless.
    @Override
    void close();

    /// Returns the error from the last failed attempt for records that are still being retried, to
    /// help diagnose a stalled producer. Returns empty if no attempt has failed since those
    /// partitions were last acknowledged, including when a node is only slow.
    Optional<ClientException> lastFailure();
}
