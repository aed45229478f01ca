// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import dev.weir.broker.service.transaction.session.SessionRequest;
import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.FetchedBatch;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// A consumer group member that runs inside the broker on behalf of a remote client. A
/// [ConsumeStream] polls it and sends the records to that client.
///
/// Each method has the contract of the [Consumer] method with the same name, and reports failures
/// as a [ClientException].
///
/// Not thread-safe, except for [#wakeup].
public interface ConsumeMember {

    /// Returns the next batch of a partition that is not paused, or empty after a timeout or
    /// [#wakeup]. Changes of the assignment take effect during this call.
    Optional<FetchedBatch> pollBatch(Duration timeout);

    /// Makes the current poll return, or else the next one that would block. Thread-safe.
    void wakeup();

    /// Returns a copy of the set of assigned partitions.
    Set<TopicPartition> assignment();

    /// Returns the next offset to poll, or empty if it is not known yet.
    OptionalLong position(TopicPartition partition);

    /// Sets the position, and discards the batches that were read ahead.
    void seek(TopicPartition partition, StartPosition position);

    /// Excludes partitions from polls until they are resumed.
    void pause(Collection<TopicPartition> partitions);

    /// Includes paused partitions in polls again.
    void resume(Collection<TopicPartition> partitions);

    /// Commits offsets without blocking. Commits are applied in order.
    CompletableFuture<Void> commitAsync(Map<TopicPartition, Long> offsets);

    /// Commits offsets, and blocks until they are stored.
    void commitSync(Map<TopicPartition, Long> offsets);

    /// Returns the request that commits offsets in a transaction on behalf of this member.
    ///
    /// @throws ClientException `FENCED_MEMBER_EPOCH` if a partition is no longer assigned
    SessionRequest.Offsets transactionOffsets(Map<TopicPartition, Long> offsets);

    /// Returns the total number of corrupt batches that polls have skipped.
    long skippedBatches();

    /// Revokes all partitions and waits up to `timeout` for pending commits. The member then leaves
    /// the group, unless it is a static member.
    void close(Duration timeout);

    /// Like [#close], but a static member also leaves the group.
    void closeAndLeave(Duration timeout);
}
