// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

/// The result of applying one metadata log entry to a [ClusterImage]: either a new image, or the
/// reason why the entry was skipped. Every node computes the same result.
public sealed interface ApplyResult {

    /// The batch was applied.
    ///
    /// @param image the resulting image
    /// @param delta the changes
    record Applied(ClusterImage image, ImageDelta delta) implements ApplyResult {}

    /// The batch was skipped and has no effect, because the controller based it on a different
    /// image.
    ///
    /// @param reason the fencing rule that it violated
    record Skipped(SkipReason reason) implements ApplyResult {}

    /// The violations of the fencing rules in ADR 0005.
    enum SkipReason {
        /// A `ControllerActivated` record has a different term than its log entry.
        ACTIVATION_OF_ANOTHER_TERM,
        /// A `ControllerActivated` record has an id that is not greater than the current one.
        ACTIVATION_NOT_NEWER,
        /// The batch does not belong to the current activation.
        OTHER_ACTIVATION,
        /// The log entry has a different term than the current activation.
        BATCH_OF_ANOTHER_TERM,
        /// The batch's sequence number does not follow that of the last applied batch.
        SEQUENCE_GAP
    }
}
