// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.kafka.KafkaErrors;

import org.apache.kafka.common.protocol.Errors;

/// Maps the errors of the transaction coordinator to Kafka error codes. Stateless.
///
/// Each API returns only the codes that clients expect from that API, because clients treat any
/// other code as fatal.
public final class TransactionErrorMapper {

    private static final int FIRST_INIT_WITH_PRODUCER_FENCED = 4;

    /// The same for AddPartitionsToTxn, AddOffsetsToTxn and EndTxn (KIP-588).
    private static final int FIRST_WITH_PRODUCER_FENCED = 2;

    /// The first version of AddPartitionsToTxn whose clients expect `UNKNOWN_PRODUCER_ID`.
    private static final int FIRST_WITH_EPOCH_RECOVERY = 3;

    private TransactionErrorMapper() {}

    /// Returns the code for a failed FindCoordinator.
    public static Errors ofFindCoordinator(Throwable failure) {
        return of(toError(failure), true);
    }

    static Errors ofInit(Throwable failure, short version) {
        return of(toError(failure), version >= FIRST_INIT_WITH_PRODUCER_FENCED);
    }

    static Errors ofAddPartitions(Throwable failure, short version) {
        var error = toError(failure);
        // The client aborts and initializes again (KIP-360). That also works if it believes that
        // its transaction is empty, and so sends no EndTxn.
        return error.reason() == ErrorReason.TRANSACTION_ABORTED
                        && version >= FIRST_WITH_EPOCH_RECOVERY
                ? Errors.UNKNOWN_PRODUCER_ID
                : of(error, version >= FIRST_WITH_PRODUCER_FENCED);
    }

    static Errors ofAddOffsets(Throwable failure, short version) {
        return of(toError(failure), version >= FIRST_WITH_PRODUCER_FENCED);
    }

    static Errors ofEnd(Throwable failure, boolean isCommit, short version) {
        var error = toError(failure);
        if (error.reason() == ErrorReason.UNKNOWN_TRANSACTIONAL_ID) {
            // After INVALID_PRODUCER_ID_MAPPING, Flink would restart and repeat the commit forever
            // (FLINK-39072).
            return isCommit ? fenced(version >= FIRST_WITH_PRODUCER_FENCED) : Errors.NONE;
        }
        return of(error, version >= FIRST_WITH_PRODUCER_FENCED);
    }

    /// Returns the code for continuing or committing a transaction that the coordinator has
    /// aborted.
    ///
    /// Kafka reports fencing, so that is the error that applications and Kafka Streams handle.
    static Errors aborted(short version) {
        return fenced(version >= FIRST_WITH_PRODUCER_FENCED);
    }

    static Errors ofAdmin(Throwable failure) {
        var error = toError(failure);
        return error.reason() == ErrorReason.UNKNOWN_TRANSACTIONAL_ID
                ? Errors.TRANSACTIONAL_ID_NOT_FOUND
                : of(error, true);
    }

    static boolean isUnknownId(Throwable failure) {
        return Failures.unwrap(failure) instanceof ApiException rejection
                && rejection.error().reason() == ErrorReason.UNKNOWN_TRANSACTIONAL_ID;
    }

    private static ApiError toError(Throwable failure) {
        return Failures.toError("a transaction request", failure);
    }

    private static Errors of(ApiError error, boolean knowsProducerFenced) {
        return switch (error.reason()) {
            case PRODUCER_FENCED, TRANSACTION_ABORTED -> fenced(knowsProducerFenced);
            // The only code that makes all clients stop instead of retrying.
            case FEATURE_LEVEL_TOO_LOW -> Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            case NODE_OVERLOADED -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            case NOT_COORDINATOR, CONCURRENT_TRANSACTIONS -> KafkaErrors.of(error);
            // Repeating a request is harmless, even if its outcome is unknown.
            default ->
                    error.reason().retry() == ErrorReason.Retry.NO
                            ? KafkaErrors.of(error)
                            : Errors.COORDINATOR_NOT_AVAILABLE;
        };
    }

    private static Errors fenced(boolean knowsProducerFenced) {
        return knowsProducerFenced ? Errors.PRODUCER_FENCED : Errors.INVALID_PRODUCER_EPOCH;
    }
}
