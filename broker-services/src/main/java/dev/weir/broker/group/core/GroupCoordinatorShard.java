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
public final class GroupCoordinatorShard {

    private final GroupSettings settings;
    private final GroupMemoryBudget memory;
    private final SortedMap<String, Group> groups = new TreeMap<>();
    private ClusterImage image = ClusterImage.EMPTY;
    private ConfigsImage configs = ConfigsImage.EMPTY;
    private long offsetsRetentionMs = Long.MAX_VALUE;

    /// Being appended. **Invariant:** at most one at a time.
    private @Nullable CoordinatorResult inFlight;

    /// Decided since.
    private CoordinatorResult pending = new CoordinatorResult();

    /// Groups to which something happened since members were last told anything. While an append is
    /// under way they wait: a thousand members that join at once are spread a few times, not a
    /// thousand.
    private final SortedSet<String> dirtyGroups = new TreeSet<>();

    /// What the shell has to do.
    ///
    /// @param records to be appended, in order, and reported with [#onCommitted]; mostly none
    /// @param effects to be carried out now, in order
    public record Output(List<GroupRecord> records, List<GroupEffect> effects) {

        /// Nothing.
        public static final Output NONE = new Output(List.of(), List.of());
    }

    /// Creates a shard without a memory limit.
    public GroupCoordinatorShard(GroupSettings settings) {
        this(settings, new GroupMemoryBudget(Long.MAX_VALUE));
    }

    /// @param settings times and bounds
    /// @param memory shared by the shards of a node
    public GroupCoordinatorShard(GroupSettings settings, GroupMemoryBudget memory) {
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
    public Output onLoaded(ClusterImage current, GroupTime time) {
        configs = current.configs();
        groups.values().removeIf(group -> group.hasNoState());
        groups.values().forEach(group -> group.onLoaded(time));
        return onMetadataChanged(current, time);
    }

    /// The groups there are, by name.
    public List<GroupSnapshot> groups() {
        return groups.values().stream().map(group -> group.snapshot(image)).toList();
    }

    /// Something happened to a group.
    public Output handle(String name, GroupEvent event, GroupTime time) {
        boolean isNew = !groups.containsKey(name);
        var group = group(name);
        group.handle(event, time, image, pending);
        if (isNew && group.isBlank()) {
            groups.remove(name);
        } else {
            dirtyGroups.add(name);
        }
        return advance(time);
    }

    /// The metadata has changed.
    public Output onMetadataChanged(ClusterImage current, GroupTime time) {
        boolean topicsChanged = !current.topics().equals(image.topics());
        if (!current.brokers().equals(image.brokers())) {
            var incarnations =
                    current.brokers().all().stream()
                            .filter(broker -> !broker.isFenced())
                            .map(BrokerState::incarnation)
                            .collect(Collectors.toSet());
            groups.values().forEach(group -> group.onBrokersChanged(incarnations, time));
        }
        image = current;
        configs = current.configs();
        offsetsRetentionMs = settings.effectiveOffsetsRetentionMs(current);
        if (topicsChanged) {
            groups.values().forEach(Group::onTopicsChanged);
            dirtyGroups.addAll(groups.keySet());
        }
        return advance(time);
    }

    /// Time has passed.
    public Output tick(GroupTime time) {
        groups.values().forEach(group -> group.expire(time, pending));
        dirtyGroups.addAll(groups.keySet());
        return advance(time);
    }

    /// When a [#tick] next finds a member to remove, monotonic; [Long#MAX_VALUE] if none is due.
    public long deadlineMs() {
        return groups.values().stream()
                .mapToLong(Group::deadlineMs)
                .min()
                .orElse(MemberSession.NEVER);
    }

    /// The records of the last [Output] are committed.
    public Output onCommitted(GroupTime time) {
        if (inFlight == null) {
            throw new IllegalStateException("nothing was to be appended");
        }
        var committedEffects = inFlight.onCommitted(time);
        inFlight = null;
        var after = advance(time);
        var effects = new ArrayList<>(committedEffects);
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

    private Output advance(GroupTime time) {
        if (inFlight != null) {
            return Output.NONE;
        }
        for (var name : dirtyGroups) {
            var group = group(name);
            group.reconcile(image, time, pending);
            if (group.hasNoState()) {
                groups.remove(name);
            }
        }
        dirtyGroups.clear();
        var result = pending;
        pending = new CoordinatorResult();
        var records = result.records();
        if (records.isEmpty()) {
            return new Output(List.of(), result.onCommitted(time));
        }
        inFlight = result;
        return new Output(records, List.of());
    }
}
