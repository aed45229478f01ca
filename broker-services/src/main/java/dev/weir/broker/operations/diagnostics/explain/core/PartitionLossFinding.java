// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;

import java.util.List;
import java.util.Optional;

/// Adds a warning to the output of the diagnostic command `weir explain` if a partition may have
/// lost records, for example in an unclean election. The warning appears until an operator
/// acknowledges the loss.
public final class PartitionLossFinding {

    private PartitionLossFinding() {}

    static Optional<Finding> of(PartitionFacts facts) {
        if (!facts.state().hasUnacknowledgedLoss()) {
            return Optional.empty();
        }
        int epoch = facts.state().uncleanEpoch();
        var options =
                " --topic %s --partition %d --epoch %d"
                        .formatted(facts.topic().name(), facts.partition(), epoch);
        return Optional.of(
                Finding.of(
                                HealthCode.POSSIBLE_DATA_LOSS,
                                List.of(),
                                "acknowledged records may be missing: leader epoch "
                                        + epoch
                                        + " began without a replica that was known to have all"
                                        + " committed records")
                        .withAdvice(
                                "look for the missing records with 'weir quarantine list', and"
                                    + " restore or produce again what is missing; reset the"
                                    + " consumer groups that had read the lost records, or they may"
                                    + " skip new ones; "
                                        + acknowledgeAdvice(options)));
    }

    /// Returns the steps that acknowledge a loss, as a clause.
    ///
    /// @param options appended to the command
    public static String acknowledgeAdvice(String options) {
        return "restart the Kafka share consumers that ran before the loss, then run 'weir cluster"
                + " acknowledge-loss"
                + options
                + "'";
    }
}
