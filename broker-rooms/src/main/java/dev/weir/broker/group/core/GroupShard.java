// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ConfigsImage;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// The groups whose records are in one partition, for as long as one node leads it in one epoch.
///
/// ```
///   replay* ─▶ begin ─▶ (event ─▶ records to append, one lot at a time)*
///                           committed ─▶ what may be said now, and the next lot
/// ```
///
/// Nothing is said before every record decided until then is committed. So what anybody heard from
/// one coordinator, the next one knows.
///
/// **Ownership:** not thread-safe; one shell, or the simulator, drives it. If an append may be
/// lost, the shell ends this shard and reads the log again: what is decided here cannot be taken
/// back.
public final class GroupShard {

    private final GroupSettings settings;
    private final GroupMemory memory;
    private final SortedMap<String, Group> groups = new TreeMap<>();
    private ClusterImage image = ClusterImage.EMPTY;
    private ConfigsImage configs = ConfigsImage.EMPTY;
    private long offsetsRetentionMs = Long.MAX_VALUE;

    /// Being appended. **Invariant:** at most one at a time.
    private @Nullable GroupTurn underWay;

    /// Decided since.
    private GroupTurn next = new GroupTurn();

    /// Groups to which something happened since members were last told anything. While an append is
    /// under way they wait: a thousand members that join at once are spread a few times, not a
    /// thousand.
    private final SortedSet<String> unsettled = new TreeSet<>();

    /// What the shell has to do.
    ///
    /// @param records to be appended, in order, and reported with [#committed]; mostly none
    /// @param effects to be carried out now, in order
    public record Output(List<GroupRecord> records, List<GroupEffect> effects) {

        /// Nothing.
        public static final Output NONE = new Output(List.of(), List.of());
    }

    /// Creates a shard without a memory limit.
    public GroupShard(GroupSettings settings) {
        this(settings, new GroupMemory(Long.MAX_VALUE));
    }

    /// @param settings times and bounds
    /// @param memory shared by the shards of a node
    public GroupShard(GroupSettings settings, GroupMemory memory) {
        this.memory = memory;
        this.settings = settings;
    }

    /// A record of the log, in its order.
    public void replay(GroupRecord record) {
        var group = group(record.group());
        group.replay(record);
        if (group.isBlank()) {
            // The log may hold any number of deleted groups until it is compacted.
            groups.remove(record.group());
        }
    }

    /// Releases the memory of all groups. The shard must not be used afterwards.
    public void close() {
        groups.values().forEach(Group::release);
    }

    /// The whole log is replayed: begins to coordinate.
    ///
    /// @param current at least as new as the metadata offset of every record
    public Output begin(ClusterImage current, GroupTime time) {
        configs = current.configs();
        groups.values().removeIf(group -> group.isVoid());
        groups.values().forEach(group -> group.begin(time));
        return topicsChanged(current, time);
    }

    /// The groups there are, by name.
    public List<GroupSnapshot> groups() {
        return groups.values().stream().map(group -> group.snapshot(image)).toList();
    }

    /// Something happened to a group.
    public Output on(String name, GroupEvent event, GroupTime time) {
        boolean isNew = !groups.containsKey(name);
        var group = group(name);
        group.on(event, time, image, next);
        if (isNew && group.isBlank()) {
            groups.remove(name);
        } else {
            unsettled.add(name);
        }
        return flow(time);
    }

    /// The metadata has changed.
    public Output topicsChanged(ClusterImage current, GroupTime time) {
        boolean isNews = !current.topics().equals(image.topics());
        if (!current.brokers().equals(image.brokers())) {
            var processes =
                    current.brokers().all().stream()
                            .filter(broker -> !broker.isFenced())
                            .map(BrokerState::incarnation)
                            .collect(Collectors.toSet());
            groups.values().forEach(group -> group.nodesChanged(processes, time));
        }
        image = current;
        configs = current.configs();
        offsetsRetentionMs = settings.offsetsRetentionMsIn(current);
        if (isNews) {
            groups.values().forEach(Group::topicsChanged);
            unsettled.addAll(groups.keySet());
        }
        return flow(time);
    }

    /// Time has passed.
    public Output tick(GroupTime time) {
        groups.values().forEach(group -> group.expire(time, next));
        unsettled.addAll(groups.keySet());
        return flow(time);
    }

    /// When a [#tick] next finds a member to remove, monotonic; [Long#MAX_VALUE] if none is due.
    public long deadlineMs() {
        return groups.values().stream().mapToLong(Group::deadlineMs).min().orElse(Presence.NEVER);
    }

    /// The records of the last [Output] are committed.
    public Output committed(GroupTime time) {
        if (underWay == null) {
            throw new IllegalStateException("nothing was to be appended");
        }
        var said = underWay.said(time);
        underWay = null;
        var after = flow(time);
        var effects = new ArrayList<>(said);
        effects.addAll(after.effects());
        return new Output(after.records(), effects);
    }

    private Group group(String name) {
        return groups.computeIfAbsent(
                name,
                _ ->
                        new Group(
                                name,
                                settings,
                                () -> GroupConfig.of(name, configs, settings),
                                () -> offsetsRetentionMs,
                                memory));
    }

    private Output flow(GroupTime time) {
        if (underWay != null) {
            return Output.NONE;
        }
        for (var name : unsettled) {
            var group = group(name);
            group.settle(image, time, next);
            if (group.isVoid()) {
                groups.remove(name);
            }
        }
        unsettled.clear();
        var turn = next;
        next = new GroupTurn();
        var records = turn.records();
        if (records.isEmpty()) {
            return new Output(List.of(), turn.said(time));
        }
        underWay = turn;
        return new Output(records, List.of());
    }
}
