// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The table of contents of a backup directory. Each run of `weir backup create` updates the backup
/// and replaces the manifest.
///
/// The component names of this Java record, and of the records that it contains, are stored as
/// field names. Renaming one changes the backup format.
///
/// @param clusterId the id of the source cluster. It only prevents another cluster from being
///   backed up into the same directory, and is not restored.
/// @param run the number of completed runs of `weir backup create`
/// @param createdAtMs the start of the last run, in milliseconds since the Unix epoch
/// @param topics the latest copy of each topic and any older copies that the backup still keeps,
///   sorted by topic name and then by the run that wrote them
/// @param groupConfigs the configuration overrides of consumer groups, by group
/// @param security the ACLs and quotas; null if no run has read them
/// @param heldOffsets if the last run could not update the consumer group offsets and kept those of
///   an earlier run, the details of why; otherwise null
/// @param position identifies the state of the source cluster's metadata at the time of the backup,
///   so that a later run can detect that the cluster was recreated or rolled back; null if the
///   cluster did not provide it
/// @param schemas the copy of the schema registry; null if the registry was unused or skipped
/// @param tieredSource where the records of tiered topics are; null if no run has left them out
/// @param omissions what else the last run may have left out; null if nothing
public record BackupManifest(
        String clusterId,
        int run,
        long createdAtMs,
        List<TopicBackup> topics,
        Map<String, Map<String, String>> groupConfigs,
        @Nullable SecurityBackup security,
        @Nullable HeldOffsets heldOffsets,
        @Nullable String position,
        @Nullable SchemaBackup schemas,
        @Nullable TieredSource tieredSource,
        @Nullable Omissions omissions) {
    /// Creates a manifest without ACLs and quotas.
    public BackupManifest(
            String clusterId,
            int run,
            long createdAtMs,
            List<TopicBackup> topics,
            Map<String, Map<String, String>> groupConfigs) {
        this(clusterId, run, createdAtMs, topics, groupConfigs, null, null, null, null, null, null);
    }

    public BackupManifest {
        topics =
                topics.stream()
                        .sorted(
                                Comparator.comparing(TopicBackup::name)
                                        .thenComparingInt(TopicBackup::run)
                                        .thenComparing(each -> !each.isFormer()))
                        .toList();
        groupConfigs = Collections.unmodifiableMap(new TreeMap<>(groupConfigs));
        omissions = Omissions.NONE.equals(omissions) ? null : omissions;
    }

    /// Returns the state before the first run.
    public static BackupManifest empty(String clusterId) {
        return new BackupManifest(clusterId, 0, 0, List.of(), Map.of());
    }

    /// Returns this manifest with another position.
    public BackupManifest withPosition(@Nullable String next) {
        return new BackupManifest(
                clusterId,
                run,
                createdAtMs,
                topics,
                groupConfigs,
                security,
                heldOffsets,
                next,
                schemas,
                tieredSource,
                omissions);
    }

    /// Returns a copy without schemas.
    public BackupManifest withoutSchemas() {
        return new BackupManifest(
                clusterId,
                run,
                createdAtMs,
                topics,
                groupConfigs,
                security,
                heldOffsets,
                position,
                null,
                tieredSource,
                omissions);
    }

    /// Returns why ACLs may have hidden topics or groups from the last run, or null.
    public @Nullable String hidden() {
        return omissions == null ? null : omissions.hidden();
    }

    /// Returns whether the backup may have only part of a committed transaction.
    public boolean maySplitTransactions() {
        return omissions != null && omissions.maySplitTransactions();
    }

    /// Returns the number of schema versions in the backup.
    public int schemaVersions() {
        return schemas == null ? 0 : schemas.versions();
    }

    /// Returns the latest version of each topic, by topic ID. A version with removed records does
    /// not count, because it is not a state that the cluster had.
    public Map<String, TopicBackup> latestById() {
        return topics.stream()
                .filter(each -> !each.isRemoved())
                .collect(Collectors.toMap(TopicBackup::id, each -> each, (_, later) -> later));
    }

    /// Returns the segments of all versions.
    public List<BackupSegment> segments() {
        return topics.stream()
                .flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> partition.segments().stream())
                .toList();
    }

    /// Returns the size of the segments. Those that several versions share count once.
    public long sizeBytes() {
        return segments().stream()
                .collect(Collectors.toMap(BackupSegment::file, BackupSegment::sizeBytes, Math::max))
                .values()
                .stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    /// Returns a copy with other topics, whose group offsets are not held.
    BackupManifest withLatestOffsets(List<TopicBackup> newTopics) {
        return new BackupManifest(
                clusterId,
                run,
                createdAtMs,
                newTopics,
                groupConfigs,
                security,
                null,
                position,
                schemas,
                tieredSource,
                omissions);
    }

    /// Returns the names of the groups that have offsets in the backup.
    public Set<String> groups() {
        return topics.stream()
                .flatMap(topic -> topic.groups().keySet().stream())
                .collect(Collectors.toSet());
    }

    /// Returns the versions that are not former ones.
    public List<TopicBackup> currentTopics() {
        return topics.stream().filter(each -> !each.isFormer()).toList();
    }

    /// Returns the start of the run that read the group offsets, in milliseconds since the Unix
    /// epoch, or 0 if there is none.
    public long groupOffsetsAtMs() {
        return heldOffsets == null ? createdAtMs : heldOffsets.readAtMs();
    }

    /// Returns a copy with other topics.
    public BackupManifest withTopics(List<TopicBackup> newTopics) {
        return new BackupManifest(
                clusterId,
                run,
                createdAtMs,
                newTopics,
                groupConfigs,
                security,
                heldOffsets,
                position,
                schemas,
                tieredSource,
                omissions);
    }

    /// Returns a copy with another group configuration, and other ACLs and quotas.
    public BackupManifest withSettings(
            Map<String, Map<String, String>> newGroupConfigs,
            @Nullable SecurityBackup newSecurity) {
        return new BackupManifest(
                clusterId,
                run,
                createdAtMs,
                topics,
                newGroupConfigs,
                newSecurity,
                heldOffsets,
                position,
                schemas,
                tieredSource,
                omissions);
    }
}
