// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.timeline.TimelinePosition;

import java.nio.file.Path;
import java.util.Set;
import java.util.UUID;

/// Identifies the state of the cluster metadata under which a data directory's partitions were last
/// used. A starting node compares it with the current metadata, to detect that the metadata was
/// restored from an older copy or created again.
///
/// @param path the data directory
/// @param position a position in the metadata log at or after the last change to the directory's
///   partitions
/// @param topicIds the topics of those partitions, excluding orphans (partitions that the metadata
///   does not know); not empty
public record DirectoryOrigin(Path path, TimelinePosition position, Set<UUID> topicIds) {

    public DirectoryOrigin {
        topicIds = Set.copyOf(topicIds);
    }
}
