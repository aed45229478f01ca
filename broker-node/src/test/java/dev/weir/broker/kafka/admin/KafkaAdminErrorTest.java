// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ControllerErrors;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;

import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletionException;

/// Tests how Weir's errors map to Kafka error codes in responses to admin requests.
class KafkaAdminErrorTest {

    @Test
    void deadlineThatPassesInTheControllerQueueIsATimeout() {
        var busy =
                new CommandRejection(
                        CommandRejection.Code.BUSY,
                        "the command timed out in the controller's queue");
        var error = ControllerErrors.of(new CommandOutcome.Rejected(busy, 0));

        assertThat(KafkaAdminError.of(new CompletionException(new ApiException(error))).error())
                .isEqualTo(Errors.REQUEST_TIMED_OUT);
    }

    @Test
    void onlyDirectoryAndObjectStoreFailuresAreStorageErrors() {
        assertThat(ErrorReason.values())
                .filteredOn(
                        reason ->
                                KafkaAdminError.of(new ApiException(ApiError.of(reason, "text")))
                                                .error()
                                        == Errors.KAFKA_STORAGE_ERROR)
                .containsExactlyInAnyOrder(
                        ErrorReason.LOG_DIR_FULL,
                        ErrorReason.LOG_DIR_OFFLINE,
                        ErrorReason.REMOTE_STORAGE_UNAVAILABLE);
    }
}
