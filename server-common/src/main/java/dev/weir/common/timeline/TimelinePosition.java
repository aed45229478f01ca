// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.timeline;

import java.util.Optional;
import java.util.UUID;

/// Uniquely identifies one state of the cluster metadata (ADR 0045).
///
/// A cluster id and a metadata offset are not enough. The same pair can recur with different
/// contents if the cluster is recreated from empty disks, or if its metadata is restored from an
/// older copy. A position therefore combines the offset with two random ids.
///
/// @param formationId the random id that the cluster received when it was created
/// @param timelineId the random id of the timeline that contains the offset. A timeline is the
///   sequence of changes that one controller writes; a new one begins whenever a controller becomes
///   active
/// @param offset the offset in the metadata log; at least 0
public record TimelinePosition(UUID formationId, UUID timelineId, long offset) {

    /// Parses the result of [#toString]. Returns empty for any other text.
    public static Optional<TimelinePosition> parse(String text) {
        var parts = text.split(":", 4);
        if (parts.length != 3) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                            new TimelinePosition(
                                    UUID.fromString(parts[0]),
                                    UUID.fromString(parts[1]),
                                    Long.parseLong(parts[2])))
                    .filter(position -> position.offset() >= 0);
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    /// Returns `FORMATION:TIMELINE:OFFSET`. Nodes exchange this text, and backups store it.
    @Override
    public String toString() {
        return formationId + ":" + timelineId + ":" + offset;
    }
}
