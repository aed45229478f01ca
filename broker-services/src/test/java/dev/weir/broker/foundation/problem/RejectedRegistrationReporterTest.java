// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.RejectedRegistration;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.image.ClusterImage;

import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

/// Tests how long a rejected broker registration is reported as a problem.
class RejectedRegistrationReporterTest {

    @Test
    void reportsRejectionForTenMinutes() {
        var rejection =
                new RejectedRegistration(
                        2,
                        new CommandRejection(CommandRejection.Code.DUPLICATE_NODE_ID, "in use"),
                        0);
        long endNs = TimeUnit.MINUTES.toNanos(10);

        assertThat(RejectedRegistrationReporter.problem(rejection, ClusterImage.EMPTY, endNs - 1))
                .isPresent();
        assertThat(RejectedRegistrationReporter.problem(rejection, ClusterImage.EMPTY, endNs))
                .isEmpty();
    }
}
