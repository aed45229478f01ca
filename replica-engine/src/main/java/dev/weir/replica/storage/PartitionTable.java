// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.shell.LocalPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Holds the current instance of each partition of a data directory: a [LocalPartition] if its log
/// is open, and otherwise a [LazyPartition] or an [OfflinePartition]. Requests and periodic tasks
/// read this table without waiting for a metadata change.
///
/// Thread-safe.
final class PartitionTable {
    private final ConcurrentHashMap<TopicIdPartition, Partition> partitions =
            new ConcurrentHashMap<>();
    private final ActivePartitions activity;
    private final AtomicInteger version = new AtomicInteger();
    private volatile @Nullable Snapshot snapshot;

    /// @param version the table's version when the lists were built
    private record Snapshot(
            int version, List<LocalPartition> open, List<TopicIdPartition> offline) {}

    /// @param onActivated called when a partition is opened or is no longer idle; must not block
    PartitionTable(Runnable onActivated) {
        activity = new ActivePartitions(this::isRegistered, onActivated);
    }

    ActivePartitions activity() {
        return activity;
    }

    @Nullable Partition get(TopicIdPartition id) {
        return partitions.get(id);
    }

    /// Returns whether lookups find this instance of its partition.
    boolean isRegistered(LocalPartition partition) {
        return partition.equals(partitions.get(partition.id()));
    }

    /// Returns a view of all partitions.
    Collection<Partition> all() {
        return Collections.unmodifiableCollection(partitions.values());
    }

    /// See [PartitionRegistry#active].
    Collection<Partition> active() {
        var active = new ArrayList<Partition>(activity.list());
        for (var id : snapshot().offline()) {
            if (partitions.get(id) instanceof OfflinePartition offline) {
                active.add(offline);
            }
        }
        return active;
    }

    List<LocalPartition> openPartitions() {
        return snapshot().open();
    }

    List<LazyPartition> lazyPartitions() {
        return ofType(LazyPartition.class);
    }

    /// Returns whether any partition is offline because its log is not open.
    boolean hasOffline() {
        return partitions.values().stream().anyMatch(OfflinePartition.class::isInstance);
    }

    boolean isEmpty() {
        return partitions.isEmpty();
    }

    /// Returns a number that changes whenever a partition has been opened or removed.
    int version() {
        return version.get();
    }

    /// Adds a partition whose log is not open yet, which leaves the [#version] unchanged.
    void addLazy(LazyPartition partition) {
        partitions.put(partition.id(), partition);
    }

    /// Gives an offline partition a new assignment, which leaves the [#version] unchanged.
    void update(OfflinePartition partition, PartitionAssignment assignment) {
        partitions.put(partition.id(), partition.with(assignment));
    }

    /// Makes an open or offline partition visible to lookups, in place of any earlier instance.
    void publish(Partition partition) {
        partitions.put(partition.id(), partition);
        version.incrementAndGet();
    }

    /// Replaces the lazy partition with the opened one, unless it was removed in the meantime.
    void replace(LazyPartition lazy, Partition opened) {
        partitions.replace(lazy.id(), lazy, opened);
        version.incrementAndGet();
    }

    /// Removes a partition, and returns its last instance.
    @Nullable Partition remove(TopicIdPartition id) {
        var last = partitions.remove(id);
        version.incrementAndGet();
        return last;
    }

    /// Makes a partition active, if its log is open.
    void activate(TopicIdPartition id) {
        if (partitions.get(id) instanceof LocalPartition partition) {
            activity.activate(partition);
        }
    }

    /// Prevents requests from opening any more partitions. Must be called before the open
    /// partitions are closed.
    ///
    /// @return futures that complete when no partition is being opened
    List<CompletableFuture<Void>> closeLazyPartitions() {
        return lazyPartitions().stream()
                .map(lazy -> lazy.close().<Void>thenApply(_ -> null))
                .toList();
    }

    private Snapshot snapshot() {
        // Cached, because timers call this many times a second.
        var cached = snapshot;
        int current = version.get();
        if (cached == null || cached.version() != current) {
            cached =
                    new Snapshot(
                            current,
                            ofType(LocalPartition.class),
                            ofType(OfflinePartition.class).stream().map(Partition::id).toList());
            snapshot = cached;
        }
        return cached;
    }

    private <T extends Partition> List<T> ofType(Class<T> type) {
        return partitions.values().stream().filter(type::isInstance).map(type::cast).toList();
    }
}
