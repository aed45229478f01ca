// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/// Writes the records and consumer offsets of the transaction that a [TransactionSession] has open,
/// and reports when all of them are stored. Offset commits are sent one at a time, in order of
/// arrival. They do not wait for the record writes.
///
/// Not thread-safe: confined to the executor of its [TransactionSession].
final class SessionTransaction {

    private final TransactionBackend backend;
    private final String transactionalId;
    private final ProducerIdentity producer;
    private final LongConsumer release;

    /// Null until the first write, so that a client that only commits here needs no other thread.
    private @Nullable TransactionWriter writer;

    /// Completes when all offsets are stored. Also fails for a refused request.
    private CompletableFuture<Void> offsets = CompletableFuture.completedFuture(null);

    private boolean hasRequests;
    private volatile boolean isCancelled;

    /// @param release receives the [SessionRequest#memoryBytes] of requests that are no longer held
    SessionTransaction(
            TransactionBackend backend,
            String transactionalId,
            ProducerIdentity producer,
            LongConsumer release) {
        this.backend = backend;
        this.transactionalId = transactionalId;
        this.producer = producer;
        this.release = release;
    }

    String transactionalId() {
        return transactionalId;
    }

    ProducerIdentity producer() {
        return producer;
    }

    /// Returns whether the client has sent records or offsets for this transaction on the stream.
    boolean hasRequests() {
        return hasRequests;
    }

    /// Returns whether the transaction cannot commit, so that [#write] drops its records.
    boolean hasFailed() {
        return offsets.isCompletedExceptionally();
    }

    void write(SessionRequest.Write write) {
        hasRequests = true;
        if (hasFailed()) {
            release.accept(write.memoryBytes());
            return;
        }
        if (writer == null) {
            writer = new TransactionWriter(backend, transactionalId, producer, release);
        }
        writer.add(write);
    }

    void commitOffsets(SessionRequest.Offsets request) {
        hasRequests = true;
        long memoryBytes = request.memoryBytes();
        offsets =
                offsets.thenCompose(
                                _ ->
                                        RetryingCall.start(
                                                backend.clock(),
                                                backend.scheduler(),
                                                () -> isCancelled,
                                                _ ->
                                                        backend.commitOffsets(
                                                                transactionalId,
                                                                producer,
                                                                request)))
                        .whenComplete((_, _) -> release.accept(memoryBytes));
    }

    /// Prevents the transaction from committing.
    void fail(ApiError error) {
        hasRequests = true;
        if (!hasFailed()) {
            offsets = CompletableFuture.failedFuture(new ApiException(error));
        }
    }

    /// Returns a future that completes when everything is stored, or fails if a part has failed.
    /// Nothing may be added afterwards.
    CompletableFuture<Void> finish() {
        if (writer == null) {
            return offsets;
        }
        var records = writer.finish();
        return offsets.thenCompose(_ -> records);
    }

    /// Stops sending and retrying. Requests in flight do no harm, because they have this
    /// transaction's epoch.
    void cancel() {
        isCancelled = true;
        if (writer != null) {
            writer.cancel();
        }
    }
}
