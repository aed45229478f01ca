// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.model;

import java.util.UUID;

/// The number of partitions that a topic had as of a given offset in the cluster's metadata log.
public record PartitionCount(String topic, UUID topicId, int partitions, long metadataOffset) {}
