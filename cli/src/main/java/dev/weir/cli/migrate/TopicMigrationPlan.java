// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import java.util.List;
import java.util.SortedMap;

/// The plan for migrating one topic from Kafka to Weir: its partitions, size and configuration.
///
/// @param partitions the number of partitions in the source
/// @param targetPartitions the number of partitions that already exist in Weir; 0 if the topic must
///   be created
/// @param records the current number of offsets in the source, over all partitions
/// @param settings the configuration to apply in Weir: the topic's own settings, and the inherited
///   broker settings that affect retention
/// @param unsupportedConfigs the settings that Weir does not support, as `key=value`
/// @param omittedValidation the settings for schema validation that are left out because the
///   schemas are not copied, as `key=value`. They would make Weir reject all new records
public record TopicMigrationPlan(
        String name,
        int partitions,
        int targetPartitions,
        long records,
        SortedMap<String, String> settings,
        List<String> unsupportedConfigs,
        List<String> omittedValidation) {

    /// Returns whether the topic must be created, as opposed to resuming an earlier copy.
    public boolean isNew() {
        return targetPartitions == 0;
    }
}
