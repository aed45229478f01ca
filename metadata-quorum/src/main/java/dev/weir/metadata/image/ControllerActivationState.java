// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.timeline.TimelineHistory;

import java.util.UUID;

/// Records which controller is currently allowed to write metadata, so that batches from a former
/// controller are skipped. It holds the id of the current activation (the period during which one
/// controller is active) and the sequence number of the last batch applied. Only the next batch in
/// that sequence is accepted. Part of the metadata image and its snapshots.
///
/// @param term the Raft term of the current activation; 0 before the first
/// @param activationId the id of the current activation; 0 before the first
/// @param lastSeq the sequence number of the activation's last applied batch
/// @param timelines the timelines of this activation and the recent ones before it
public record ControllerActivationState(
        long term, long activationId, long lastSeq, TimelineHistory timelines) {

    /// The state before any controller has been active.
    public static final ControllerActivationState NONE =
            new ControllerActivationState(0, 0, 0, TimelineHistory.NONE);

    /// Returns this state on a new timeline, which branches off at `branchOffset`.
    public ControllerActivationState branch(UUID timelineId, long branchOffset) {
        return new ControllerActivationState(
                term, activationId, lastSeq, timelines.branch(timelineId, branchOffset));
    }
}
