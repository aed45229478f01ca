// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.service.group.core.SkippedRange;
import dev.weir.common.TopicIdPartition;

/// The records that a consumer group has missed in one partition, and that no operator has
/// acknowledged. Immutable.
public record SkippedRecords(
        String group, String topic, TopicIdPartition partition, SkippedRange range) {

    /// Returns a description such as `offsets 10 to 59 of orders-0`.
    String describe() {
        return range.describe() + " of " + topic + "-" + partition.partition();
    }
}
