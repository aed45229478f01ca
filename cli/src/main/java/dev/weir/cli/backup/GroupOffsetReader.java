// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.GroupListing;
import dev.weir.api.v1.TopicListing;
import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.GroupOffsetSelector.Reading;
import dev.weir.cli.copy.CommittedOffset;
import dev.weir.cli.copy.GroupOffsets;
import dev.weir.cli.copy.ShareGroupOffsets;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Reads the offsets of all consumer groups and share groups for one run of `weir backup create`.
/// Not thread-safe.
final class GroupOffsetReader {
    private final Admin admin;
    private final ClusterRetrier retrier;
    private final BackupListener listener;

    /// The offsets by topic name, group and partition.
    private final Map<String, Map<String, Map<Integer, CommittedOffset>>> byTopic = new HashMap<>();

    /// The names that belong to a share group in the cluster or in the previous backup.
    private final Set<String> shareGroups = new HashSet<>();

    private @Nullable ClientException failure;

    GroupOffsetReader(Admin admin, ClusterRetrier retrier, BackupListener listener) {
        this.admin = admin;
        this.retrier = retrier;
        this.listener = listener;
    }

    /// Reads the offsets, and stops at the first group that stays unavailable.
    void read(BackupManifest previous) {
        // A listing can miss a group whose coordinator is changing, so known groups are always
        // read.
        var names = new TreeSet<>(previous.groups());
        for (var topic : previous.currentTopics()) {
            topic.groups().keySet().stream().filter(topic::isShareGroup).forEach(shareGroups::add);
        }
        failure = retrier.tryRun("list the groups", () -> 0, () -> addListed(names)).orElse(null);
        for (var group : names) {
            if (failure != null) {
                return;
            }
            failure =
                    retrier.tryRun("read the offsets of group " + group, () -> 0, () -> read(group))
                            .orElse(null);
            if (failure != null && failure.reason().equals(ErrorReasons.ACL_DENIED)) {
                failure = null;
                keepEarlier(group, previous, "this user may not describe group " + group);
            }
        }
    }

    private void read(String group) {
        committed(group)
                .forEach(
                        (partition, committed) -> {
                            // A Kafka client can commit a negative offset, which means that there
                            // is none.
                            if (committed.offset() >= 0) {
                                offsets(partition.topic(), group)
                                        .put(partition.partition(), committed);
                            }
                        });
    }

    private void addListed(Set<String> names) {
        admin.listGroups().getGroupsList().stream().map(GroupListing::getGroup).forEach(names::add);
        new ShareGroupOffsets(admin).list().forEach(each -> shareGroups.add(each.getGroup()));
        names.addAll(shareGroups);
    }

    private Map<TopicPartition, CommittedOffset> committed(String group) {
        if (shareGroups.contains(group)) {
            try {
                return new ShareGroupOffsets(admin).committed(group);
            } catch (ClientException.Rejected e) {
                if (!e.reason().equals(ErrorReasons.GROUP_TYPE_MISMATCH)) {
                    throw e;
                }
                // The name may now belong to a consumer group.
            }
        }
        return new GroupOffsets(admin).committed(group);
    }

    private void keepEarlier(String group, BackupManifest previous, String cause) {
        listener.onWarning(cause + ", so the backup keeps its earlier offsets");
        for (var topic : previous.currentTopics()) {
            var earlier = topic.groups().get(group);
            if (earlier != null) {
                offsets(topic.name(), group).putAll(earlier);
            }
        }
    }

    private Map<Integer, CommittedOffset> offsets(String topic, String group) {
        return byTopic.computeIfAbsent(topic, _ -> new TreeMap<>())
                .computeIfAbsent(group, _ -> new TreeMap<>());
    }

    /// Returns whether a restore of the topic is unfinished.
    boolean isBeingRestored(String topic) {
        return byTopic.getOrDefault(topic, Map.of()).containsKey(RestoreMarkers.GROUP);
    }

    /// Returns the offsets of the topics that exist after [#read].
    ///
    /// @param before the topics that existed before it. The offsets of any other topic are set to
    ///   0, because they may belong to an earlier topic of the same name.
    Reading result(List<TopicListing> before, List<TopicListing> after) {
        if (failure != null) {
            return new Reading.Failed(ClusterRetrier.describe(failure));
        }
        var knownIds =
                before.stream()
                        .map(each -> AdminResults.hex(each.getId()))
                        .collect(Collectors.toSet());
        var byId = new TreeMap<String, Map<String, Map<Integer, CommittedOffset>>>();
        for (var topic : after) {
            var groups = new TreeMap<>(byTopic.getOrDefault(topic.getName(), Map.of()));
            groups.remove(RestoreMarkers.GROUP);
            if (!knownIds.contains(AdminResults.hex(topic.getId()))) {
                groups.values().forEach(each -> each.replaceAll((_, offset) -> offset.resetTo(0)));
            }
            byId.put(AdminResults.hex(topic.getId()), groups);
        }
        return new Reading.Succeeded(byId);
    }
}
