// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.UUID;

/// Tests the error codes that a Kafka producer gets for further batches of a transaction after an
/// earlier batch was rejected.
class TransactionalBatchErrorsTest {

    private static final short LEGACY = 7;
    private static final TransactionalBatchErrors.Writer WRITER =
            new TransactionalBatchErrors.Writer(new UUID(1, 1), 0, 1L << 52, (short) 3);

    private final TransactionalBatchErrors errors = new TransactionalBatchErrors();

    private Errors reject(int sequence, Errors error) {
        return errors.onRejected(WRITER, sequence, error, LEGACY);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10, Integer.MAX_VALUE - 1})
    void gapBehindARetriableRefusalIsRetriableUntilThatBatchIsStored(int first) {
        int later = (first + 5) & Integer.MAX_VALUE;
        assertThat(reject(first, Errors.CONCURRENT_TRANSACTIONS))
                .isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        errors.onStored(WRITER, (first - 1) & Integer.MAX_VALUE);

        assertThat(reject(later, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER))
                .isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(reject(later, Errors.UNKNOWN_PRODUCER_ID)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);

        errors.onStored(WRITER, first);
        assertThat(reject(later, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER))
                .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void gapBeforeTheRefusedBatchIsReported() {
        var _ = reject(5, Errors.NOT_LEADER_OR_FOLLOWER);

        assertThat(reject(5, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER))
                .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(reject(6, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER))
                .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void currentClientIsToldToRetryOrAbort() {
        assertThat(errors.onRejected(WRITER, 0, Errors.CONCURRENT_TRANSACTIONS, (short) 12))
                .isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(errors.onRejected(WRITER, 0, Errors.INVALID_PRODUCER_ID_MAPPING, (short) 12))
                .isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    }

    @Test
    void gapBehindABatchOfATimedOutTransactionIsReportedAsFencing() {
        var _ = reject(5, Errors.INVALID_PRODUCER_EPOCH);

        assertThat(reject(6, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER))
                .isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    }
}
