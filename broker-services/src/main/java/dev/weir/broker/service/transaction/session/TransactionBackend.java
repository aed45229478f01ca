// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.produce.encoding.EncodedRecords;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// The broker operations with which a [TransactionSession] runs transactions on behalf of a client,
/// such as appending batches and committing. Calls other than [#abandon] are checked against that
/// client's permissions. Each call is attempted only once, because the session handles retries. A
/// method can throw an [ApiException] or return a future that fails with one.
///
/// Thread-safe.
interface TransactionBackend extends AutoCloseable {

    /// Returns the identity of the first transaction.
    CompletableFuture<ProducerIdentity> init(SessionRequest.Start start);

    /// Commits a transaction, or returns its outcome if it has ended. Idempotent.
    ///
    /// @param onAttempt runs each time the request is sent to a coordinator
    CompletableFuture<TransactionResult.Ended> commit(
            String transactionalId, ProducerIdentity producer, Runnable onAttempt);

    /// Aborts a transaction, or returns its outcome if it has ended. Idempotent.
    CompletableFuture<TransactionResult.Ended> abort(
            String transactionalId, ProducerIdentity producer);

    /// Checks that the client may write with a transactional id.
    void authorize(String transactionalId);

    /// Aborts a transaction whose stream has ended, unless it has been decided. This is the only
    /// call that the node makes as itself, because the client may have lost its permissions.
    CompletableFuture<Void> abandon(String transactionalId, ProducerIdentity producer);

    /// Stores pending offsets.
    CompletableFuture<Void> commitOffsets(
            String transactionalId, ProducerIdentity producer, SessionRequest.Offsets offsets);

    /// Resolves a topic that the client may write to. Called once for each write.
    ResolvedTopic topic(RequestedTopic topic);

    /// Encodes the JSON records of a write with their schemas.
    ///
    /// @param deadlineMs monotonic time
    CompletableFuture<EncodedRecords> encodeJson(SessionRequest.Write write, long deadlineMs);

    /// Chooses a partition for records without a key.
    int keylessPartition(ResolvedTopic topic);

    /// Returns the topic's `max.message.bytes`.
    int maxBatchBytes(ResolvedTopic topic);

    /// Appends a transactional batch with `acks=all`.
    ///
    /// @param batch modified in place
    /// @param deadlineMs monotonic time
    CompletableFuture<Void> append(
            String transactionalId,
            ResolvedTopic topic,
            int partition,
            ByteBuffer batch,
            long deadlineMs);

    /// Returns the threads that encode records. It never rejects a task.
    Executor encoders();

    Clock clock();

    Scheduler scheduler();

    /// Fails the appends that are being forwarded. [#abandon] remains valid.
    @Override
    void close();
}
