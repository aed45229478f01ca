// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;

import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

import java.util.stream.Stream;

/// Tests that when aborting a transaction fails for a retriable reason, the failure is mapped to a
/// Kafka error code on which all clients retry.
class TransactionErrorMapperTest {

    @Test
    void everyRetriableFailureOfAnAbortGetsACodeThatAllClientsRepeat() {
        var codes =
                Stream.of(ErrorReason.values())
                        .filter(reason -> reason.retry() != ErrorReason.Retry.NO)
                        .map(
                                reason ->
                                        TransactionErrorMapper.ofEnd(
                                                new ApiException(ApiError.of(reason, "test")),
                                                false,
                                                (short) 5));

        assertThat(codes)
                .containsOnly(
                        Errors.NOT_COORDINATOR,
                        Errors.COORDINATOR_NOT_AVAILABLE,
                        Errors.COORDINATOR_LOAD_IN_PROGRESS,
                        Errors.CONCURRENT_TRANSACTIONS);
    }
}
