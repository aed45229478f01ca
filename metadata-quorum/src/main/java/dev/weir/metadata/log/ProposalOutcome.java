// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.log;

/// The outcome of proposing a batch to the [MetadataLog]: applied, skipped or unknown.
public sealed interface ProposalOutcome {

    /// The batch was committed and applied. Only this outcome proves that it took effect.
    ///
    /// @param index the log index of the batch, which is its metadata offset
    record Applied(long index) implements ProposalOutcome {}

    /// The batch was committed, but failed the fencing checks on every voter and changed nothing.
    ///
    /// @param index the log index of the batch
    record Skipped(long index) implements ProposalOutcome {}

    /// The batch may never be committed, or a later leader may commit it. Ratis responds with "not
    /// leader" even for entries that survive.
    ///
    /// @param reason a description for logging; never parsed
    record Unknown(String reason) implements ProposalOutcome {}
}
