// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TimelinePosition;

import java.nio.file.Path;
import java.util.Set;
import java.util.UUID;

/// Identifies the state of the cluster metadata under which a data directory's partitions were last
/// used. A starting node compares it with the current metadata, to detect that the metadata was
/// restored from an older copy or created anew.
///
/// @param path the data directory
/// @param position a position at or after the last change of its partitions
/// @param topicIds the topics of those partitions, without the orphans; not empty
public record DirectoryOrigin(Path path, TimelinePosition position, Set<UUID> topicIds) {

    public DirectoryOrigin {
        topicIds = Set.copyOf(topicIds);
    }
}
