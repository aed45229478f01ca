// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.cli.copy.GroupOffsets;
import dev.weir.client.Admin;
import dev.weir.client.TopicPartition;
import dev.weir.common.StableConstants;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Records in the target cluster which topics have an unfinished restore, and which backup each is
/// being restored from.
///
/// Each such topic has a *marker*: a dummy offset for partition 0, committed for the consumer group
/// [#GROUP]. The offset's metadata string holds the state of the restore. The cluster stores
/// offsets by topic ID, so a topic that is deleted and created again does not inherit the marker.
/// The group is deleted when its last marker is removed.
///
/// Markers expire like other offsets, so a restore cannot be resumed after `offsets.retention.ms`.
/// Its topics must then be deleted and restored again.
final class RestoreMarkers {
    static final String GROUP = "weir-backup-restore";

    private final Admin admin;

    /// How far the restore of a topic has come.
    @StableConstants
    enum Stage {
        /// The topic has its temporary configuration, and holds a prefix of the records.
        COPYING,
        /// The records are complete, and so are the group offsets for which the cluster had memory.
        /// The real configuration may be set, so retention and compaction may have changed the
        /// records.
        COPIED
    }

    RestoreMarkers(Admin admin) {
        this.admin = admin;
    }

    /// Returns the stages of those of `topics` that have an unfinished restore of the same version,
    /// by topic name.
    Map<String, Stage> read(List<TopicBackup> topics) {
        var markers = new GroupOffsets(admin).committed(GROUP);
        var stages = new HashMap<String, Stage>();
        for (var topic : topics) {
            var marker = markers.get(partition(topic));
            for (var stage : Stage.values()) {
                if (marker != null && marker.metadata().equals(text(topic, stage))) {
                    stages.put(topic.name(), stage);
                }
            }
        }
        return stages;
    }

    /// Sets the markers of all topics atomically.
    void write(List<TopicBackup> topics, Stage stage) {
        if (!topics.isEmpty()) {
            admin.commitGroupOffsets(
                    GROUP,
                    topics.stream().collect(Collectors.toMap(RestoreMarkers::partition, _ -> 0L)),
                    topics.stream()
                            .collect(
                                    Collectors.toMap(
                                            RestoreMarkers::partition,
                                            topic -> text(topic, stage))));
        }
    }

    /// Removes the markers of all topics atomically, which completes their restore.
    void remove(List<TopicBackup> topics) {
        var partitions = topics.stream().map(RestoreMarkers::partition).collect(Collectors.toSet());
        var marked = new GroupOffsets(admin).committed(GROUP).keySet();
        if (!partitions.containsAll(marked)) {
            admin.deleteGroupOffsets(GROUP, partitions);
        } else if (!marked.isEmpty()) {
            admin.deleteGroup(GROUP);
        }
    }

    private static TopicPartition partition(TopicBackup topic) {
        return new TopicPartition(topic.name(), 0);
    }

    private static String text(TopicBackup topic, Stage stage) {
        return "%s %s %d".formatted(stage, topic.id(), topic.capturedAtMs());
    }
}
