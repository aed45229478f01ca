// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.timeline;

import java.util.Optional;
import java.util.UUID;

/// Identifies one state of the cluster metadata. Unlike a cluster id or an offset, it is not
/// repeated if the cluster is recreated from empty disks or its metadata is restored from an older
/// copy (ADR 0045).
///
/// @param formationId the random id that the cluster received when it was formed
/// @param timelineId the random id of the timeline on which the offset was written
/// @param offset the metadata offset; at least 0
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
