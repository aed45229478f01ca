// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.DeadlineIndex;

import java.util.Collection;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/// Finds the consumer groups in one partition of `__consumer_offsets` for which a timeout is due,
/// without scanning all groups. Each group is indexed by two times: when its next member times out,
/// and when its retention period ends.
///
/// Computing these times takes a pass over a group's members or offsets. They are therefore not
/// recomputed on every change to the group, but only when the index is next read.
///
/// Not thread-safe: driven by its [GroupCoordinatorShard].
final class GroupTimeouts {
    private final Map<String, Group> groups;
    private final SortedSet<String> changed = new TreeSet<>();
    private final DeadlineIndex members = new DeadlineIndex();
    private final DeadlineIndex retention = new DeadlineIndex();

    /// @param groups the shard's current groups, by name
    GroupTimeouts(Map<String, Group> groups) {
        this.groups = groups;
    }

    /// Marks groups that have changed or were removed.
    void onChanged(Collection<String> names) {
        changed.addAll(names);
    }

    /// Returns the earliest [Group#deadlineMs].
    long deadlineMs() {
        update();
        return members.firstMs();
    }

    /// Returns the names of the groups that need a call of [Group#expire].
    SortedSet<String> due(CoordinatorTimestamp time) {
        update();
        var names = new TreeSet<>(members.due(time.nowMs(), Integer.MAX_VALUE));
        if (time.mayExpire()) {
            names.addAll(retention.due(time.wallMs(), Integer.MAX_VALUE));
        }
        return names;
    }

    private void update() {
        for (var name : changed) {
            var group = groups.get(name);
            members.set(name, group == null ? DeadlineIndex.NEVER : group.deadlineMs());
            retention.set(name, group == null ? DeadlineIndex.NEVER : group.retentionEndMs());
        }
        changed.clear();
    }
}
