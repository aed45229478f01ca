// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.timeline;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Lets a node check whether the current cluster metadata continues from a state that the node saw
/// earlier (ADR 0045). Immutable.
///
/// Offsets alone cannot show this, because metadata that is restored from an older copy reuses
/// offsets for different changes. Each time a controller becomes active, it therefore starts a new
/// *timeline*: a section of the metadata log with a random id, much as in PostgreSQL. Changes made
/// after a restore thus have a different timeline id than the lost changes at the same offsets.
///
/// Data directories, observers and backups each remember the last timeline and offset that they
/// saw. One kind of restore is not detected: a machine that resumes from a snapshot of its memory
/// continues its timeline.
///
/// A node that was away for more than [#MAX_TIMELINES] timelines cannot make the check, and keeps
/// its unassigned replicas as orphans.
///
/// @param formationId the id of the cluster's first timeline; empty until a controller has started
///   one
/// @param timelines the timelines that lead to the current metadata, oldest first and at most
///   [#MAX_TIMELINES]; empty if `formationId` is empty
public record TimelineHistory(Optional<UUID> formationId, List<Timeline> timelines) {

    /// The number of timelines that are retained.
    public static final int MAX_TIMELINES = 1_000;

    /// The history of metadata that has no timeline yet.
    public static final TimelineHistory NONE = new TimelineHistory(Optional.empty(), List.of());

    /// One timeline.
    ///
    /// @param branchOffset the last offset before the timeline, at which the previous one ends
    public record Timeline(UUID id, long branchOffset) {}

    public TimelineHistory {
        timelines = List.copyOf(timelines);
        if (formationId.isEmpty() != timelines.isEmpty()) {
            throw new IllegalArgumentException(
                    "a formation id and its timelines require each other");
        }
    }

    /// Returns the history after a new timeline has branched off at `branchOffset`.
    public TimelineHistory branch(UUID id, long branchOffset) {
        int dropped = Math.max(0, timelines.size() + 1 - MAX_TIMELINES);
        var next = new ArrayList<>(timelines.subList(dropped, timelines.size()));
        next.add(new Timeline(id, branchOffset));
        return new TimelineHistory(Optional.of(formationId.orElse(id)), next);
    }

    /// Returns the position of the metadata that has this history and ends at `offset`, or empty if
    /// it has no timeline.
    public Optional<TimelinePosition> position(long offset) {
        return formationId.map(id -> new TimelinePosition(id, timelines.getLast().id(), offset));
    }

    /// Returns how the metadata that has this history and ends at `offset` relates to `position`.
    public TimelineRelation relationTo(TimelinePosition position, long offset) {
        if (formationId.isPresent() && !formationId.get().equals(position.formationId())) {
            return TimelineRelation.OTHER_FORMATION;
        }
        for (int i = timelines.size() - 2; i >= 0; i--) {
            if (timelines.get(i).id().equals(position.timelineId())) {
                return position.offset() <= timelines.get(i + 1).branchOffset()
                        ? TimelineRelation.DESCENDS
                        : TimelineRelation.DIVERGED;
            }
        }
        if (position.offset() > offset) {
            return TimelineRelation.BEHIND;
        }
        if (timelines.isEmpty()) {
            // An ancestor would have passed on its formation id.
            return TimelineRelation.DIVERGED;
        }
        if (timelines.getLast().id().equals(position.timelineId())) {
            return TimelineRelation.DESCENDS;
        }
        boolean isComplete = formationId.equals(Optional.of(timelines.getFirst().id()));
        return isComplete || position.offset() > timelines.getFirst().branchOffset()
                ? TimelineRelation.DIVERGED
                : TimelineRelation.UNKNOWN;
    }
}
