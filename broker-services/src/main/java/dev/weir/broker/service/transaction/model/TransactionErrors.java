// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.broker.service.transaction.core.TransactionSettings;

import java.time.Instant;

/// Validates the fields of transaction requests, and builds the API errors for them.
public final class TransactionErrors {

    /// The maximum length of a transactional id, in characters. A generated id contains a group id.
    public static final int MAX_ID_LENGTH = 1_200;

    private TransactionErrors() {}

    /// Validates a transactional id.
    ///
    /// @throws ApiException `INVALID_REQUEST` if it is empty or too long
    public static void requireId(String transactionalId) {
        if (transactionalId.isEmpty() || transactionalId.length() > MAX_ID_LENGTH) {
            throw new ApiException(
                    ApiError.badField(
                            "transactional_id",
                            "must have 1 to %d characters, not %d"
                                    .formatted(MAX_ID_LENGTH, transactionalId.length())));
        }
    }

    public static void requireTimeout(int timeoutMs, int maxTimeoutMs) {
        if (timeoutMs <= 0 || timeoutMs > maxTimeoutMs) {
            var message =
                    "the transaction timeout is %d ms, but must be from 1 to %d ms (transaction.max.timeout.ms)"
                            .formatted(timeoutMs, maxTimeoutMs);
            throw new ApiException(
                    ApiError.of(ErrorReason.INVALID_TRANSACTION_TIMEOUT, message)
                            .with("limit", maxTimeoutMs));
        }
    }

    public static void requireParticipantCount(int count) {
        int limit = TransactionSettings.MAX_PARTICIPANTS;
        if (count > limit) {
            var message =
                    "the request names %d partitions, but a transaction may have at most %d"
                            .formatted(count, limit);
            throw new ApiException(
                    ApiError.of(ErrorReason.PARTITION_LIMIT, message).with("limit", limit));
        }
    }

    /// Returns the result if it has the expected type.
    ///
    /// @throws ApiException the error for any other result
    public static <T extends TransactionResult> T expect(
            Class<T> type, TransactionResult result, String transactionalId) {
        if (type.isInstance(result)) {
            return type.cast(result);
        }
        throw new ApiException(of(result, name(transactionalId)));
    }

    private static ApiError of(TransactionResult result, String name) {
        return switch (result) {
            case TransactionResult.Aborted() ->
                    ApiError.of(
                            ErrorReason.TRANSACTION_ABORTED,
                            "the transaction of "
                                    + name
                                    + " has timed out or was aborted by an operator; abort it and"
                                    + " repeat it");
            case TransactionResult.Fenced(var current) ->
                    ApiError.of(
                            ErrorReason.PRODUCER_FENCED,
                            "the producer is fenced: %s has been held by %s since %s; stop this instance, or give each instance its own id"
                                    .formatted(
                                            name,
                                            current.client(),
                                            Instant.ofEpochMilli(current.startedMs())));
            case TransactionResult.UnknownProducer() ->
                    ApiError.of(
                            ErrorReason.UNKNOWN_TRANSACTIONAL_ID,
                            name
                                    + " was never initialized, has expired, or has another producer"
                                    + " id");
            case TransactionResult.Retry() ->
                    ApiError.of(
                            ErrorReason.CONCURRENT_TRANSACTIONS,
                            "an earlier transaction of " + name + " is still ending; retry");
            case TransactionResult.Overloaded limit -> overloaded(limit);
            case TransactionResult.Initialized _,
                    TransactionResult.Done _,
                    TransactionResult.Ended _,
                    TransactionResult.Described _ ->
                    throw new IllegalStateException("not an error: " + result);
        };
    }

    public static ApiError overloaded(TransactionResult.Overloaded limit) {
        return ApiError.of(
                ErrorReason.NODE_OVERLOADED,
                "the transaction coordinator has reached a limit ("
                        + limit.resource()
                        + "); "
                        + limit.remedy());
    }

    public static ApiError unknown(String transactionalId) {
        return of(new TransactionResult.UnknownProducer(), name(transactionalId));
    }

    public static ApiError unknownProducer(long producerId) {
        return ApiError.of(
                ErrorReason.UNKNOWN_TRANSACTIONAL_ID,
                "no transactional id has producer id " + producerId);
    }

    public static ApiError notCoordinator() {
        return ApiError.of(
                ErrorReason.NOT_COORDINATOR, "the transaction coordinator is changing; retry");
    }

    /// Returns the error for a node that could not list the ids that it coordinates.
    public static ApiError coordinatorUnavailable(int nodeId) {
        return ApiError.of(
                ErrorReason.NOT_COORDINATOR,
                "the transaction coordinator on node " + nodeId + " is unavailable; retry");
    }

    private static String name(String transactionalId) {
        return "transactional id " + MessageSanitizer.quote(transactionalId);
    }
}
