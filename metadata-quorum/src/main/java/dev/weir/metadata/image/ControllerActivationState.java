// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

/// Identifies the current activation (the period during which one controller is active) and its
/// last applied metadata batch. Batches that do not continue this sequence are skipped, which
/// fences former controllers. Part of the image and its snapshots.
///
/// @param term the Raft term of the current activation; 0 before the first
/// @param activationId the id of the current activation; 0 before the first
/// @param lastSeq the sequence number of the activation's last applied batch
public record ControllerActivationState(long term, long activationId, long lastSeq) {

    /// The state before any controller has been active.
    public static final ControllerActivationState NONE = new ControllerActivationState(0, 0, 0);
}
