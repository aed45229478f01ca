// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.metadata.record.PartitionState;

import org.pcollections.PVector;

import java.util.UUID;

/// A topic's id, name and partition states in the cluster metadata. Immutable.
///
/// @param topicId a random id that is never reused
/// @param partitions the partition states, indexed by partition number
public record TopicImage(UUID topicId, String name, PVector<PartitionState> partitions) {}
