// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TimelinePosition;

import java.nio.file.Path;
import java.util.Set;
import java.util.UUID;

/// The metadata under which the partitions of a data directory were last used.
///
/// @param path the data directory
/// @param position a position at or after the last change of its partitions
/// @param topicIds the topics of those partitions, without the orphans; not empty
public record DirectoryOrigin(Path path, TimelinePosition position, Set<UUID> topicIds) {

    public DirectoryOrigin {
        topicIds = Set.copyOf(topicIds);
    }
}
