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

/// The deterministic state machine for all consumer groups stored in one `__consumer_offsets`
/// partition, valid for one leader epoch. It turns events into records to append and responses to
/// send.
///
/// ```
///   replay* ─▶ onLoaded ─▶ (event ─▶ records to append, one append at a time)*
///                           onCommitted ─▶ responses to send, and the next append
/// ```
///
/// No response is released until every record produced before it is committed. The next coordinator
/// therefore knows everything that a client has been told.
///
/// Not thread-safe: driven by one runtime or by the simulator. State changes cannot be undone, so
/// if an append may have been lost, the caller must discard the shard and replay the log into a new
/// one.
public final class GroupCoordinatorShard {

    private final GroupCoordinatorSettings settings;
    private final GroupMemoryBudget memory;
    private final SortedMap<String, Group> groups = new TreeMap<>();
    private ClusterImage image = ClusterImage.EMPTY;
    private ConfigsImage configs = ConfigsImage.EMPTY;
    private long offsetsRetentionMs = Long.MAX_VALUE;

    /// The result whose records are being appended. At most one append is in flight.
    private @Nullable CoordinatorResult inFlight;

    /// The result accumulated since that append started.
    private CoordinatorResult pending = new CoordinatorResult();

    /// The groups that have changed since their last reconciliation. Reconciliation waits for the
    /// append in flight, so a thousand simultaneous joins cause a few assignments instead of a
    /// thousand.
    private final SortedSet<String> dirtyGroups = new TreeSet<>();

    /// The actions that the caller must perform.
    ///
    /// @param records the records to append in order and then confirm with [#onCommitted]; usually
    ///   empty
    /// @param effects the effects to deliver now, in order
    public record Output(List<GroupStateRecord> records, List<GroupEffect> effects) {

        /// No records and no effects.
        public static final Output NONE = new Output(List.of(), List.of());
    }

    /// Creates a shard without a memory limit.
    public GroupCoordinatorShard(GroupCoordinatorSettings settings) {
        this(settings, new GroupMemoryBudget(Long.MAX_VALUE));
    }

    /// Creates a shard.
    ///
    /// @param memory the budget shared by all shards of a node
    public GroupCoordinatorShard(GroupCoordinatorSettings settings, GroupMemoryBudget memory) {
        this.memory = memory;
        this.settings = settings;
    }

    /// Applies a record that was read from the log. Records must be replayed in log order.
    public void replay(GroupStateRecord record) {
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

    /// Starts coordinating after the whole log has been replayed.
    ///
    /// @param current must be at least as new as the metadata offset of every record
    public Output onLoaded(ClusterImage current, CoordinatorTimestamp time) {
        configs = current.configs();
        groups.values().removeIf(group -> group.hasNoState());
        groups.values().forEach(group -> group.onLoaded(time));
        return onMetadataChanged(current, time);
    }

    /// Returns snapshots of all groups, sorted by name.
    public List<GroupSnapshot> groups() {
        return groups.values().stream().map(group -> group.snapshot(image)).toList();
    }

    /// Handles an event for the group `name`.
    public Output handle(String name, GroupEvent event, CoordinatorTimestamp time) {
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

    /// Applies a new metadata image.
    public Output onMetadataChanged(ClusterImage current, CoordinatorTimestamp time) {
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

    /// Expires members and offsets whose timeouts have passed.
    public Output tick(CoordinatorTimestamp time) {
        groups.values().forEach(group -> group.expire(time, pending));
        dirtyGroups.addAll(groups.keySet());
        return advance(time);
    }

    /// Returns the monotonic time at which the next membership deadline needs a [#tick], or
    /// [Long#MAX_VALUE] if there is none.
    public long deadlineMs() {
        return groups.values().stream()
                .mapToLong(Group::deadlineMs)
                .min()
                .orElse(MemberSession.NEVER);
    }

    /// Confirms that the records of the last [Output] are committed.
    ///
    /// @throws IllegalStateException if no append is in flight
    public Output onCommitted(CoordinatorTimestamp time) {
        if (inFlight == null) {
            throw new IllegalStateException("no append of group records is in flight");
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

    private Output advance(CoordinatorTimestamp time) {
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
