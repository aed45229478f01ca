// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The contents of a backup. The names of the components of this record, and of the records that it
/// contains, are the field names of the stored format.
///
/// @param clusterId the source cluster. It only keeps other clusters out of the directory, and is
///   not restored.
/// @param run the number of completed runs of `weir backup create`
/// @param createdAtMs the start of the last run, in milliseconds since the Unix epoch
/// @param topics the current and former versions of the topics, sorted by name and run
/// @param groupConfigs the configuration overrides of consumer groups, by group
/// @param security the ACLs and quotas; null if no run has read them
public record BackupManifest(
        String clusterId,
        int run,
        long createdAtMs,
        List<TopicBackup> topics,
        Map<String, Map<String, String>> groupConfigs,
        @Nullable SecurityBackup security) {
    /// Creates a manifest without ACLs and quotas.
    public BackupManifest(
            String clusterId,
            int run,
            long createdAtMs,
            List<TopicBackup> topics,
            Map<String, Map<String, String>> groupConfigs) {
        this(clusterId, run, createdAtMs, topics, groupConfigs, null);
    }

    public BackupManifest {
        topics =
                topics.stream()
                        .sorted(
                                Comparator.comparing(TopicBackup::name)
                                        .thenComparingInt(TopicBackup::run))
                        .toList();
        groupConfigs = Collections.unmodifiableMap(new TreeMap<>(groupConfigs));
    }

    /// Returns the state before the first run.
    public static BackupManifest empty(String clusterId) {
        return new BackupManifest(clusterId, 0, 0, List.of(), Map.of());
    }

    /// Returns the latest version of each topic, by topic ID.
    public Map<String, TopicBackup> latestById() {
        return topics.stream()
                .collect(Collectors.toMap(TopicBackup::id, each -> each, (_, later) -> later));
    }

    /// Returns the names of the segment files that the backup uses.
    public Set<String> files() {
        return topics.stream()
                .flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> partition.segments().stream())
                .map(BackupSegment::file)
                .collect(Collectors.toSet());
    }

    /// Returns the names of the groups that have offsets in the backup.
    public Set<String> groups() {
        return topics.stream()
                .flatMap(topic -> topic.groups().keySet().stream())
                .collect(Collectors.toSet());
    }

    /// Returns the manifest that results from a run.
    ///
    /// A topic that the run did not select stays unchanged. A selected topic that is gone from the
    /// cluster, or whose log has diverged, is kept as a former version, because the backup may hold
    /// the only copy of its records.
    ///
    /// @param result the topics that the run copied, and the ACLs and quotas unless it skipped them
    /// @param isSelected whether the run covered a topic name
    /// @param prunes whether to drop the versions of the selected topics that were already former
    ///   before the run
    public BackupManifest updatedBy(
            BackupManifest result, Predicate<String> isSelected, boolean prunes) {
        var copied = result.latestById();
        var all = new ArrayList<>(result.topics);
        for (var old : topics) {
            var next = copied.get(old.id());
            if (!isSelected.test(old.name())) {
                all.add(old);
            } else if (!(prunes && old.isFormer()) && (next == null || !old.isContinuedBy(next))) {
                all.add(old.asFormer());
            }
        }
        return new BackupManifest(
                clusterId,
                result.run,
                result.createdAtMs,
                all,
                result.groupConfigs,
                result.security == null ? security : result.security);
    }
}
