// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;

import java.nio.file.Path;

/// A partition directory that was written under other metadata than the cluster has now, because
/// the metadata was reformatted or rolled back. It is never deleted automatically.
///
/// @param id the topic's id and the partition number
/// @param path the partition's directory
public record OrphanedPartition(TopicIdPartition id, Path path) {}
