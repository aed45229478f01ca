// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.replica.core.fetch.IsolationLevel;

/// Converts the field `isolation_level` of `Fetch` and `ListOffsets`.
final class KafkaIsolationLevels {

    private KafkaIsolationLevels() {}

    /// Returns the level for an id. An unknown id selects the stricter level.
    static IsolationLevel of(byte id) {
        return id == 0 ? IsolationLevel.READ_UNCOMMITTED : IsolationLevel.READ_COMMITTED;
    }
}
