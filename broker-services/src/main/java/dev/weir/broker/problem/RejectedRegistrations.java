// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.problem;

import dev.weir.broker.problem.core.HealthCode;
import dev.weir.broker.problem.core.NodeProblem;
import dev.weir.broker.problem.core.Severity;
import dev.weir.metadata.controller.RejectedRegistration;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.image.ClusterImage;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Turns a rejected registration into a problem of the controller's node. The rejected process has
/// exited, so nothing else would show it in the cluster's health.
public final class RejectedRegistrations {

    static final long REPORTED_MINUTES = 10;

    private RejectedRegistrations() {}

    /// Returns a problem for 10 minutes after the rejection. One about an address ends earlier,
    /// when the rejected node serves.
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
                        Severity.DEGRADED,
                        "the controller rejected a registration: "
                                + rejection.rejection().message(),
                        "The running node is unaffected. See 'A node is refused as a duplicate' in"
                                + " docs/runbook.md. This finding ends "
                                + REPORTED_MINUTES
                                + " minutes after the last attempt."));
    }
}
