// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.model;

import java.util.UUID;

/// The number of partitions that a topic had at `metadataOffset`.
public record PartitionCount(String topic, UUID topicId, int partitions, long metadataOffset) {}
