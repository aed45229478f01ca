// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import dev.weir.common.TopicIdPartition;

import java.util.OptionalInt;

/// A committed offset and the name of its topic.
public record FetchedOffset(
        String topic,
        TopicIdPartition partition,
        long offset,
        OptionalInt leaderEpoch,
        String metadata) {}
