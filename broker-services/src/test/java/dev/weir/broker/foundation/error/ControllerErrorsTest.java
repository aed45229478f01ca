// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.CommandOutcome;

import org.junit.jupiter.api.Test;

/// Tests how [ControllerErrors] maps the outcomes of controller commands to API errors.
class ControllerErrorsTest {

    @Test
    void unknownOutcomeIsRetriableOnlyForIdempotentCommand() {
        var unknown = new CommandOutcome.Unknown("no response");

        assertThat(ControllerErrors.ofIdempotent(unknown).reason().retry())
                .isEqualTo(ErrorReason.Retry.YES);
        assertThat(ControllerErrors.of(unknown).reason())
                .isEqualTo(ErrorReason.CHANGE_OUTCOME_UNKNOWN);
    }
}
