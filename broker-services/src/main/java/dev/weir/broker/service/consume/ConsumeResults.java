// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.transaction.session.ResultCommitter;
import dev.weir.broker.service.transaction.session.SessionRequest;
import dev.weir.client.ClientException;
import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Implements exactly-once processing for a [ConsumeStream], a gRPC stream on which the node
/// delivers records to a consumer. The client processes the records and sends back a *result*: a
/// request with the output records to write. This class validates each result and passes it to a
/// [ResultCommitter], which commits the output and the consumed offsets in one transaction. The
/// committer is created when the first result arrives.
///
/// If a change of the stream's assigned partitions could cause a record to be processed twice, the
/// uncommitted results are aborted and further results are rejected.
///
/// Thread-safe. Requests arrive on the transport's threads, and commits start on the stream's
/// thread.
final class ConsumeResults {

    private final Supplier<ResultCommitter> newCommitter;

    @GuardedBy("this")
    private @Nullable ResultCommitter committer;

    @GuardedBy("this")
    private @Nullable ApiError failure;

    @GuardedBy("this")
    private boolean usesProcessed;

    @GuardedBy("this")
    private long lastResultId;

    ConsumeResults(Supplier<ResultCommitter> newCommitter) {
        this.newCommitter = newCommitter;
    }

    /// Records that the client has sent `processed`.
    ///
    /// @param lastDeliveryId the id of the latest delivery that was sent
    /// @throws ApiException `INVALID_REQUEST` if there is no such delivery, or the client has sent
    ///   a result
    synchronized void onProcessed(long deliveryId, long lastDeliveryId) {
        if (deliveryId < 0 || deliveryId > lastDeliveryId) {
            throw new ApiException(
                    ApiError.badField(
                            "processed",
                            "must be between 0 and the id of this stream's latest delivery (%d), not %d"
                                    .formatted(lastDeliveryId, deliveryId)));
        }
        if (committer != null) {
            throw new ApiException(
                    ApiError.badField(
                            "processed",
                            "must not be sent after a result; send a result without outputs"));
        }
        usesProcessed = true;
    }

    /// Adds a result.
    ///
    /// @param lastDeliveryId the id of the latest delivery that was sent
    /// @return see [ResultCommitter#add]
    /// @throws ApiException if the result is invalid, or cannot be committed any more
    CompletableFuture<Void> add(
            long deliveryId, List<SessionRequest.Write> outputs, long lastDeliveryId) {
        return committerFor(deliveryId, lastDeliveryId).add(deliveryId, outputs);
    }

    private synchronized ResultCommitter committerFor(long deliveryId, long lastDeliveryId) {
        if (usesProcessed) {
            throw new ApiException(
                    ApiError.badField(
                            "result",
                            "must not be sent after processed; use only one of them on a stream"));
        }
        if (deliveryId <= lastResultId || deliveryId > lastDeliveryId) {
            throw new ApiException(
                    ApiError.badField(
                            "result.delivery_id",
                            "must be above that of the previous result (%d) and at most that of the latest delivery (%d), not %d"
                                    .formatted(lastResultId, lastDeliveryId, deliveryId)));
        }
        if (failure != null) {
            throw new ApiException(failure);
        }
        lastResultId = deliveryId;
        if (committer == null) {
            committer = newCommitter.get();
        }
        return committer;
    }

    private synchronized Optional<ResultCommitter> committer() {
        return Optional.ofNullable(committer);
    }

    /// Runs `read` as soon as the stream may take the request after a result.
    void whenReady(Runnable read) {
        committer().orElseThrow().whenReady(read);
    }

    /// Returns whether the client has sent a result, so that all offsets are committed in
    /// transactions.
    boolean isUsed() {
        return committer().isPresent();
    }

    /// Returns the error with which a stream that uses results must end.
    Optional<ApiError> failure() {
        return committer().flatMap(ResultCommitter::failure);
    }

    /// Commits the results up to `deliveryId` with their offsets.
    ///
    /// @return completes when the transaction has ended; see [#failure] for its outcome
    CompletableFuture<Void> commit(
            ConsumeMember member, long deliveryId, Map<TopicPartition, Long> offsets) {
        try {
            var request = member.transactionOffsets(offsets);
            return committer().orElseThrow().commit(deliveryId, request).exceptionally(_ -> null);
        } catch (ClientException e) {
            abort(String.valueOf(e.getMessage()));
            return CompletableFuture.completedFuture(null);
        }
    }

    /// Aborts the uncommitted results, and refuses further ones. Does not affect a stream that uses
    /// `processed`.
    void abort(String cause) {
        var error =
                ApiError.of(
                        ErrorReason.TRANSACTION_ABORTED,
                        "the uncommitted results were discarded: "
                                + cause
                                + "; open a new stream, which resumes at the committed offsets");
        synchronized (this) {
            failure = Objects.requireNonNullElse(failure, error);
        }
        committer().ifPresent(each -> each.fail(error));
    }
}
