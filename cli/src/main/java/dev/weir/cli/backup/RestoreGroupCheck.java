// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.copy.ShareGroupOffsets;
import dev.weir.client.Admin;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Checks that the target cluster can take the group offsets of a restore.
///
/// A restore sets the offsets after it has written all records, which can take hours. This check
/// runs before anything is changed. A group must have no members and the same type (consumer group
/// or share group) as in the backup, and the cluster must support that type.
final class RestoreGroupCheck {
    private final Admin admin;
    private final ClusterRetrier retrier;

    RestoreGroupCheck(Admin admin, ClusterRetrier retrier) {
        this.admin = admin;
        this.retrier = retrier;
    }

    /// @throws BackupException if the offsets of a group in these topics cannot be restored
    void requireRestorable(List<RestorePlan.Topic> topics) {
        var isShareByGroup = types(topics);
        var shareGroups = new ShareGroupOffsets(admin);
        for (var group :
                retrier.call("list the groups", () -> admin.listGroups().getGroupsList())) {
            checkExisting(group.getGroup(), false, group.getMembers(), isShareByGroup);
        }
        for (var group : retrier.call("list the share groups", shareGroups::list)) {
            checkExisting(group.getGroup(), true, group.getMembers(), isShareByGroup);
        }
        for (var entry : isShareByGroup.entrySet()) {
            if (entry.getValue()) {
                // Unlike a listing, this call fails if the cluster does not serve share groups.
                var group = entry.getKey();
                var _ =
                        retrier.call(
                                "restore share group " + group, () -> shareGroups.started(group));
            }
        }
    }

    /// Returns whether each group to restore is a share group.
    private static Map<String, Boolean> types(List<RestorePlan.Topic> topics) {
        var isShareByGroup = new HashMap<String, Boolean>();
        for (var planned : topics) {
            if (planned.action() == RestorePlan.Action.CONFIGURE) {
                continue;
            }
            var topic = planned.backup();
            for (var group : topic.groups().keySet()) {
                boolean isShare = topic.isShareGroup(group);
                // Former versions and former settings can be older than a change of type.
                if (isShareByGroup.computeIfAbsent(group, _ -> isShare) != isShare) {
                    throw new BackupException(
                            "group %s is a %s in %s, but not in another selected topic: restore one of the topics separately with --as"
                                    .formatted(group, typeName(isShare), topic.label()));
                }
            }
        }
        return isShareByGroup;
    }

    private static void checkExisting(
            String group, boolean isShare, int members, Map<String, Boolean> isShareByGroup) {
        var isShareInBackup = isShareByGroup.get(group);
        if (isShareInBackup == null) {
            return;
        }
        if (isShareInBackup != isShare) {
            throw new BackupException(
                    "group %s is a %s in the backup, but a %s in this cluster: delete it from the cluster first"
                            .formatted(group, typeName(isShareInBackup), typeName(isShare)));
        }
        if (members > 0) {
            throw new BackupException(
                    "group %s has %d active member(s), so its offsets cannot be restored: stop its consumers first"
                            .formatted(group, members));
        }
    }

    private static String typeName(boolean isShare) {
        return isShare ? "share group" : "consumer group";
    }
}
