// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.Optional;
import java.util.UUID;

/// A metadata record that a newly elected controller writes to become the active controller. It is
/// the only record in its batch, whose sequence number is 0.
///
/// It is applied only if `term` equals the term of its log entry and `activationId` is greater than
/// the current one (ADR 0005). A record created during one leadership and appended during another
/// is therefore skipped.
///
/// @param term the Raft term in which the controller was elected
/// @param activationId one more than the last applied activation id that the controller has seen
/// @param timelineId the random id of the timeline that the activation starts (ADR 0045); empty in
///   a stored record from before there were timelines
public record ControllerActivated(long term, long activationId, Optional<UUID> timelineId)
        implements MetadataRecord {

    /// Creates a record that starts no timeline.
    public ControllerActivated(long term, long activationId) {
        this(term, activationId, Optional.empty());
    }

    public ControllerActivated {
        ArgumentChecks.atLeast(1, term, "term");
        ArgumentChecks.atLeast(1, activationId, "activationId");
    }
}
