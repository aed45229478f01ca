// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.CommandRejection.Code;

import java.util.Optional;
import java.util.UUID;

/// Checks that a command comes from the broker process (incarnation) that is currently registered
/// for its node id.
final class IncarnationValidator {

    private IncarnationValidator() {}

    /// Returns a rejection if the broker is unknown or a different incarnation is registered.
    static Optional<ControllerDecision> validate(
            int nodeId, UUID incarnation, DecisionContext context) {
        var broker = context.image().brokers().broker(nodeId);
        if (broker.isEmpty()) {
            return Optional.of(
                    ControllerDecision.reject(Code.UNKNOWN_BROKER, "there is no broker " + nodeId));
        }
        return broker.get().incarnation().equals(incarnation)
                ? Optional.empty()
                : Optional.of(
                        ControllerDecision.reject(
                                Code.STALE_INCARNATION,
                                "stale incarnation: another process is registered as broker "
                                        + nodeId));
    }
}
