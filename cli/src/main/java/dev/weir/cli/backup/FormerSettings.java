// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.TopicBackup;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Keeps ACLs, quotas, blocked users and consumer groups restorable after they have been deleted
/// from the cluster.
///
/// Each run of `weir backup create` replaces these settings in the backup with the cluster's
/// current ones. If that would remove any, this class first saves the previous settings in a
/// separate file of the backup. Not thread-safe.
public final class FormerSettings {
    static final String SECURITY = "security";
    static final String GROUPS = "groups";

    private final BackupDirectory directory;

    /// @param directory closed by the caller
    public FormerSettings(BackupDirectory directory) {
        this.directory = directory;
    }

    /// Returns the runs whose settings are saved.
    public SortedSet<Integer> runs() {
        var runs = new TreeSet<>(directory.settingsRuns(SECURITY));
        runs.addAll(directory.settingsRuns(GROUPS));
        return runs;
    }

    /// Durably saves the settings of `previous` of which `next` lacks some.
    ///
    /// @return whether `next` lacks ACLs, quotas or blocked users
    boolean saveReplaced(BackupManifest previous, BackupManifest next) {
        if (!groups(next).containsAll(groups(previous))
                || !next.groupConfigs().keySet().containsAll(previous.groupConfigs().keySet())) {
            directory.writeSettings(
                    GROUPS,
                    previous.withTopics(
                            previous.currentTopics().stream()
                                    .filter(each -> !each.groups().isEmpty())
                                    .map(each -> each.withPartitions(List.of()))
                                    .toList()));
        }
        var security = previous.security();
        if (security == null || (next.security() != null && next.security().includes(security))) {
            return false;
        }
        directory.writeSettings(SECURITY, previous.withTopics(List.of()));
        return true;
    }

    private static Set<String> groups(BackupManifest manifest) {
        var groups = new HashSet<String>();
        manifest.currentTopics().forEach(topic -> groups.addAll(topic.groups().keySet()));
        return groups;
    }

    /// Returns `manifest` with the ACLs, quotas and blocked users of an earlier run, and with the
    /// groups of that run that it lacks.
    ///
    /// @throws BackupException if the settings of that run are not saved
    BackupManifest applyTo(BackupManifest manifest, int run) {
        var security = directory.readSettings(SECURITY, run);
        var groups = directory.readSettings(GROUPS, run);
        if (security.isEmpty() && groups.isEmpty()) {
            throw new BackupException(
                    "the backup has no settings of run %d: 'weir backup verify' lists the runs that have any"
                            .formatted(run));
        }
        var configs = new TreeMap<>(groups.map(BackupManifest::groupConfigs).orElse(Map.of()));
        configs.putAll(manifest.groupConfigs());
        var saved = groups.map(BackupManifest::latestById).orElse(Map.of());
        return manifest.withTopics(
                        manifest.topics().stream()
                                .map(
                                        topic ->
                                                Optional.ofNullable(saved.get(topic.id()))
                                                        .map(old -> withGroupsOf(topic, old))
                                                        .orElse(topic))
                                .toList())
                .withSettings(configs, security.orElse(manifest).security());
    }

    private static TopicBackup withGroupsOf(TopicBackup topic, TopicBackup old) {
        var groups = new TreeMap<>(old.groups());
        groups.putAll(topic.groups());
        return topic.withGroups(groups);
    }
}
