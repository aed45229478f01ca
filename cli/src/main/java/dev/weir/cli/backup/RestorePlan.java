// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupShortfall;
import dev.weir.cli.backup.core.SecurityBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.cli.schema.copy.SchemaImportPlan;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.record.RecordBatchFormat;

import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// The changes that `weir backup restore` will make, after they have been checked against the
/// target cluster.
///
/// @param topics the topics to restore, sorted by name
/// @param groupConfigs the configuration overrides to set, by group
/// @param security the ACLs to add and the quotas to set
/// @param schemas the changes to the schema registry
/// @param shortfall the records and group offsets that are missing from the backup of these topics
public record RestorePlan(
        List<Topic> topics,
        Map<String, Map<String, String>> groupConfigs,
        SecurityBackup security,
        SchemaImportPlan schemas,
        BackupShortfall shortfall) {

    /// The way in which a topic is restored.
    public enum Action {
        /// The topic does not exist.
        CREATE,
        /// The topic exists and has never had records.
        FILL,
        /// An interrupted restore has written some of the records.
        RESUME,
        /// An interrupted restore has written everything but the configuration.
        CONFIGURE
    }

    /// The plan for one topic.
    ///
    /// @param configs the overrides that the topic has after the restore
    public record Topic(
            VerifiedTopic verified,
            Action action,
            int replicationFactor,
            Map<String, String> configs) {
        /// Returns the topic's backup.
        public TopicBackup backup() {
            return verified.topic();
        }

        /// Returns the overrides that the topic has while its records are written. Nothing is
        /// deleted or compacted, no batch is too large, and DeleteRecords is allowed. Timestamps
        /// need no override, because the leader neither checks nor replaces those of a batch that
        /// keeps its offsets.
        Map<String, String> temporaryConfigs() {
            var temporary = new TreeMap<>(configs);
            temporary.putAll(restoreOverrides());
            return temporary;
        }

        private boolean enablesTiering() {
            return Boolean.parseBoolean(configs.get(TieringConfigKeys.ENABLE.name()));
        }

        /// Returns whether the nodes' disks must hold all restored records at once.
        boolean needsDiskForAllRecords() {
            boolean hasLocalLimit =
                    Stream.of(
                                    TieringConfigKeys.LOCAL_RETENTION_MS,
                                    TieringConfigKeys.LOCAL_RETENTION_BYTES)
                            .anyMatch(
                                    key ->
                                            !configs.getOrDefault(key.name(), key.defaultText())
                                                    .startsWith("-"));
            return !backup().isTiered() && !(enablesTiering() && hasLocalLimit);
        }

        /// Returns whether an existing topic looks as if the restore had created it.
        boolean isPrepared(int partitions, Map<String, String> overrides) {
            return partitions == backup().partitions().size()
                    && overrides.entrySet().containsAll(restoreOverrides().entrySet());
        }

        private Map<String, String> restoreOverrides() {
            var temporary = new TreeMap<String, String>();
            temporary.put(ConfigKeys.CLEANUP_POLICY.name(), ConfigKeys.DELETE);
            temporary.put(ConfigKeys.RETENTION_MS.name(), "-1");
            temporary.put(ConfigKeys.RETENTION_BYTES.name(), "-1");
            if (enablesTiering()) {
                // Without uploads, local limits would have to equal the unlimited total ones.
                temporary.put(TieringConfigKeys.COPY_DISABLE.name(), "false");
            }
            temporary.put(
                    ConfigKeys.MAX_MESSAGE_BYTES.name(),
                    String.valueOf(
                            Math.max(verified.maxBatchBytes(), RecordBatchFormat.HEADER_BYTES)));
            return temporary;
        }
    }

    /// Returns the sorted names of the groups whose offsets or configuration are restored.
    public SortedSet<String> groups() {
        var groups = new TreeSet<>(groupConfigs.keySet());
        topics.forEach(topic -> groups.addAll(topic.backup().groups().keySet()));
        return groups;
    }
}
