// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.metadata.controller.RejectedRegistration;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.image.ClusterImage;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Reports a health problem when this node, as controller, has rejected a broker's registration.
/// The rejected broker exits, so it cannot report the problem itself.
public final class RejectedRegistrationReporter {

    static final long REPORTED_MINUTES = 10;

    private RejectedRegistrationReporter() {}

    /// Returns a problem for 10 minutes after the rejection. A problem about a duplicate address
    /// ends earlier, once the rejected node is unfenced.
    ///
    /// @param nowNs as given by `System.nanoTime`
    public static Optional<NodeProblem> problem(
            RejectedRegistration rejection, ClusterImage image, long nowNs) {
        boolean isCorrected =
                rejection.rejection().code() == CommandRejection.Code.DUPLICATE_ADDRESS
                        && image.brokers()
                                .broker(rejection.nodeId())
                                .filter(broker -> !broker.isFenced())
                                .isPresent();
        if (isCorrected
                || TimeUnit.NANOSECONDS.toMinutes(nowNs - rejection.timeNs()) >= REPORTED_MINUTES) {
            return Optional.empty();
        }
        return Optional.of(
                new NodeProblem(
                        HealthCode.REGISTRATION_REJECTED,
                        "the controller rejected a registration: "
                                + rejection.rejection().message(),
                        "The running node is unaffected. See"
                                + " docs/guides/recovery.md#a-node-is-refused-as-a-duplicate. This"
                                + " finding ends "
                                + REPORTED_MINUTES
                                + " minutes after the last attempt."));
    }
}
