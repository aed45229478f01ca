// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import dev.weir.api.v1.ProduceResponse;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.Receipt;
import dev.weir.client.RetryPolicy;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.core.ProduceAck;
import dev.weir.client.internal.core.ProduceAttemptResult;

import java.time.Duration;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/// Converts a gRPC produce response into a [ProduceAttemptResult], classifying errors as retriable
/// or fatal. Stateless.
final class ProduceResponseParser {

    private static final Pattern EPOCH = Pattern.compile("[0-9]{1,9}");

    private ProduceResponseParser() {}

    /// Parses a response that contains a receipt or an error.
    static ProduceAttemptResult parse(ProduceResponse response) {
        if (!response.hasError() || GrpcErrorMapper.isOk(response.getError())) {
            return new ProduceAttemptResult.Accepted(ack(response.getReceipts(0)));
        }
        var failure = GrpcErrorMapper.toException(response.getError());
        long delayMs = failure.retryDelay().map(Duration::toMillis).orElse(0L);
        return switch (failure.reason()) {
            case ErrorReasons.OUT_OF_ORDER_SEQUENCE, ErrorReasons.UNKNOWN_PRODUCER_ID ->
                    new ProduceAttemptResult.OutOfSequence(failure);
            case ErrorReasons.PRODUCER_FENCED -> new ProduceAttemptResult.Fenced(failure);
            // A leader with slightly stale metadata may not have a new topic yet. The following
            // leader lookup determines whether the topic exists.
            case ErrorReasons.NOT_LEADER,
                    ErrorReasons.FENCED_LEADER_EPOCH,
                    ErrorReasons.UNKNOWN_TOPIC_ID,
                    ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION ->
                    new ProduceAttemptResult.Retry(false, true, delayMs, failure);
            case ErrorReasons.OUTCOME_UNKNOWN ->
                    new ProduceAttemptResult.Retry(true, false, delayMs, failure);
            default ->
                    RetryPolicy.isRetriable(failure)
                            ? new ProduceAttemptResult.Retry(false, false, delayMs, failure)
                            : new ProduceAttemptResult.Rejected(failure);
        };
    }

    static ProduceAck ack(dev.weir.api.v1.Receipt receipt) {
        return new ProduceAck(
                receipt.getBaseOffset(),
                receipt.getLeaderEpoch(),
                receipt.getDurabilityValue(),
                receipt.getReplicasList(),
                receipt.getDurableReplicasList(),
                receipt.hasLogAppendTimeMs() ? receipt.getLogAppendTimeMs() : Receipt.NO_TIME);
    }

    /// Returns the leader epoch reported in a wrong-leader error, or empty if the result has none.
    static OptionalInt wrongLeaderEpoch(ProduceAttemptResult outcome) {
        if (outcome instanceof ProduceAttemptResult.Retry retry
                && retry.isWrongNode()
                && retry.cause() instanceof ClientException.Rejected rejected) {
            var epoch = rejected.metadata().getOrDefault("epoch", "");
            if (EPOCH.matcher(epoch).matches()) {
                return OptionalInt.of(Integer.parseInt(epoch));
            }
        }
        return OptionalInt.empty();
    }
}
