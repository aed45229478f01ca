// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.replica.FetchOutcome;

import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.EnumSet;
import java.util.Set;

/// Tests that fetch errors map only to codes that Kafka's Java consumer can handle.
class FetchErrorMapperTest {

    /// The codes that Kafka's `FetchCollector` handles. Any other code is fatal to a Java consumer.
    private static final Set<Errors> HANDLED_BY_CONSUMER =
            EnumSet.of(
                    Errors.NONE,
                    Errors.OFFSET_OUT_OF_RANGE,
                    Errors.CORRUPT_MESSAGE,
                    Errors.UNKNOWN_TOPIC_OR_PARTITION,
                    Errors.NOT_LEADER_OR_FOLLOWER,
                    Errors.REPLICA_NOT_AVAILABLE,
                    Errors.TOPIC_AUTHORIZATION_FAILED,
                    Errors.KAFKA_STORAGE_ERROR,
                    Errors.FENCED_LEADER_EPOCH,
                    Errors.UNKNOWN_LEADER_EPOCH,
                    Errors.OFFSET_NOT_AVAILABLE,
                    Errors.UNKNOWN_TOPIC_ID,
                    Errors.INCONSISTENT_TOPIC_ID,
                    Errors.UNKNOWN_SERVER_ERROR);

    @ParameterizedTest
    @EnumSource(ErrorReason.class)
    void everyErrorMapsToCodeThatJavaConsumerHandles(ErrorReason reason) {
        assertThat(FetchErrorMapper.normalize(KafkaErrors.of(reason))).isIn(HANDLED_BY_CONSUMER);
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5, 6, 18})
    void offlineDirectoryMapsToErrorSupportedByVersion(int version) {
        assertThat(FetchErrorMapper.of(new FetchOutcome.LogDirOffline("gone"), version))
                .isEqualTo(
                        version < 6 ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.KAFKA_STORAGE_ERROR);
        assertThat(FetchErrorMapper.of(new FetchOutcome.Overloaded("busy"), version))
                .isEqualTo(Errors.NONE);
    }
}
