// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.common.TopicIdPartition;

import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;

/// An authorized request from outside a group to set or delete committed offsets; see
/// [GroupEvent.AlterOffsets].
public record OffsetAlteration(
        SortedMap<TopicIdPartition, CommittedOffset> offsets,
        SortedSet<TopicIdPartition> removed,
        boolean isReset,
        Map<TopicIdPartition, OptionalLong> expected) {}
