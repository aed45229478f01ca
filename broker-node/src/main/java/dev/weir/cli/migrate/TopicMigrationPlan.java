// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import java.util.List;
import java.util.SortedMap;

/// What is to be copied of a topic.
///
/// @param targetPartitions how many of them are here already; 0: the topic is made
/// @param records offsets that it has now
/// @param settings that hold here too: those of the topic, and those of its brokers that decide
///   what is kept
/// @param unsupportedConfigs settings that Weir does not have
public record TopicMigrationPlan(
        String name,
        int partitions,
        int targetPartitions,
        long records,
        SortedMap<String, String> settings,
        List<String> unsupportedConfigs) {

    /// Whether it is made here; else a copy goes on.
    public boolean isNew() {
        return targetPartitions == 0;
    }
}
