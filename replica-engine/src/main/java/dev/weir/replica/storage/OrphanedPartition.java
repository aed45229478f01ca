// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;

import java.nio.file.Path;

/// A partition directory on disk that the cluster's metadata has no record of, because the metadata
/// was reformatted or rolled back. It is never deleted automatically.
///
/// @param id the topic's id and the partition number
/// @param path the partition's directory
public record OrphanedPartition(TopicIdPartition id, Path path) {}
