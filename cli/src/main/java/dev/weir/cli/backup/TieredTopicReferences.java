// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TieredSource;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.client.Admin;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.TieringConfigKeys;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Optional;
import java.util.stream.Collectors;

/// Decides which topics a run of `weir backup create --skip-tiered-records` leaves in the cluster's
/// bucket, and reads how far they are uploaded. It does not access the bucket.
///
/// A run saves new group offsets only once the records before them are uploaded. While producers
/// write, the backup is therefore normally `behind`, and its group offsets lag by up to twice
/// `remote.log.upload.interval.ms` plus the time between runs.
final class TieredTopicReferences {
    private final Admin admin;
    private final BackupListener listener;

    /// Empty if the run copies all records.
    private final Optional<TieredSource> source;

    TieredTopicReferences(
            Admin admin,
            ClusterRetrier retrier,
            BackupListener listener,
            CreateOptions options,
            CallerVisibility visibility) {
        this.admin = admin;
        this.listener = listener;
        this.source =
                options.skipsTieredRecords()
                        ? new ClusterBucket(admin, retrier)
                                .settings()
                                .map(
                                        each ->
                                                visibility.restriction().isEmpty()
                                                        ? each.withSelection(options.filter())
                                                        : each)
                        : Optional.empty();
    }

    /// Returns the manifest's entry. Versions that earlier runs wrote may still need the old one.
    @Nullable TieredSource source(BackupManifest previous) {
        var earlier = previous.tieredSource();
        return source.orElse(
                earlier != null && previous.topics().stream().anyMatch(TopicBackup::isTiered)
                        ? earlier.withSelection(null)
                        : null);
    }

    /// Returns a reference to the uploaded records, or `topic` if its records must be copied.
    ///
    /// @param earlier the topic's latest version in the backup
    /// @throws ClientException if the topic cannot be described
    TopicBackup referIfTiered(TopicBackup topic, @Nullable TopicBackup earlier) {
        if (source.isEmpty() || !isSet(topic, TieringConfigKeys.ENABLE)) {
            return topic;
        }
        if (isSet(topic, TieringConfigKeys.COPY_DISABLE)) {
            listener.onWarning(
                    "topic %s has remote.log.copy.disable=true, so all its records are copied"
                            .formatted(topic.name()));
            return topic;
        }
        var remoteEnds =
                admin.describeTopic(topic.name()).getTopic().getPartitionsList().stream()
                        .collect(
                                Collectors.toMap(
                                        PartitionDescription::getPartition,
                                        each -> each.getRemoteLog().getEndOffset()));
        var partitions = new ArrayList<PartitionBackup>();
        for (int i = 0; i < topic.partitions().size(); i++) {
            // The task replaces the start and the end, unless the partition is offline.
            long start =
                    earlier != null && i < earlier.partitions().size()
                            ? earlier.partitions().get(i).logStartOffset()
                            : 0;
            long remoteEnd = remoteEnds.getOrDefault(i, 0L);
            partitions.add(
                    PartitionBackup.tiered(start, remoteEnd, remoteEnd, topic.capturedAtMs()));
        }
        return topic.asTiered(partitions);
    }

    private static boolean isSet(TopicBackup topic, ConfigKey flag) {
        return Boolean.parseBoolean(topic.configs().get(flag.name()));
    }
}
