// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.timeline.TimelinePosition;

import java.nio.file.Path;
import java.util.Set;
import java.util.UUID;

/// Records how far the cluster's metadata log had advanced when the partitions in a data directory
/// were last used. A starting node compares this position with the current metadata. It can thus
/// detect that the metadata has since been restored from an older copy, or recreated from scratch.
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
