// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.partition;

import java.util.List;

/// The controller's response to a leader's proposal to change the ISR.
public sealed interface AlterIsrOutcome {

    /// The change is committed.
    ///
    /// @param partitionEpoch the partition epoch after the change
    /// @param isr the committed ISR
    /// @param elr the ELR committed with it
    record Accepted(int leaderEpoch, int partitionEpoch, List<Integer> isr, List<Integer> elr)
            implements AlterIsrOutcome {

        public Accepted {
            isr = List.copyOf(isr);
            elr = List.copyOf(elr);
        }
    }

    /// The proposal was rejected. A duplicate of it that is still in flight may yet be accepted.
    ///
    /// @param ineligible whether the cause is a member that may not join the ISR or has a different
    ///   incarnation
    /// @param partitionEpoch the partition epoch in the proposal
    record Rejected(boolean ineligible, int partitionEpoch) implements AlterIsrOutcome {}

    /// The outcome is unknown, because the controller was unreachable or did not respond.
    record Unknown() implements AlterIsrOutcome {}
}
