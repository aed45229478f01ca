// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.checkpoint;

import dev.weir.common.TopicIdPartition;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// An in-memory copy of a checkpoint file that stores one offset for each partition
/// ([OffsetCheckpoint]). Each update rewrites the whole file, although usually only a few offsets
/// have changed. This class keeps the encoded bytes, so that the unchanged entries need not be
/// sorted and encoded again.
///
/// If writing the file fails, the offsets in memory keep their previous values. Not thread-safe.
public final class CheckpointedOffsets {
    private final OffsetCheckpoint file;

    /// The partitions in the order of the payload.
    private List<TopicIdPartition> partitions;

    /// The index of each partition in that list.
    private final Map<TopicIdPartition, Integer> indexes = new HashMap<>();

    private byte[] payload;

    /// Reads the file, which counts as empty if it is missing or corrupt. Blocks on disk I/O.
    public CheckpointedOffsets(OffsetCheckpoint file) {
        var stored = file.read().orEmpty();
        this.file = file;
        this.partitions = List.copyOf(stored.keySet());
        this.payload = OffsetCheckpoint.encode(stored);
        buildIndexes();
    }

    private void buildIndexes() {
        indexes.clear();
        partitions.forEach(partition -> indexes.put(partition, indexes.size()));
    }

    /// Returns the offset of a partition, or 0 if it has none.
    public long get(TopicIdPartition partition) {
        return offsetAt(indexes.getOrDefault(partition, -1));
    }

    private long offsetAt(int index) {
        return index < 0
                ? 0
                : ByteBuffer.wrap(payload).getLong(OffsetCheckpoint.offsetPosition(index));
    }

    /// Returns a modifiable copy of all offsets.
    public SortedMap<TopicIdPartition, Long> toMap() {
        var offsets = new TreeMap<TopicIdPartition, Long>();
        for (int i = 0; i < partitions.size(); i++) {
            offsets.put(partitions.get(i), offsetAt(i));
        }
        return offsets;
    }

    /// Changes some offsets, and writes the file if any differs. Durable on return.
    ///
    /// @param changes an offset of 0 removes the entry
    public void update(Map<TopicIdPartition, Long> changes) {
        byte[] next = null;
        for (var change : changes.entrySet()) {
            int index = indexes.getOrDefault(change.getKey(), -1);
            long offset = change.getValue();
            if (offset == offsetAt(index)) {
                continue;
            }
            if (index < 0 || offset == 0) {
                addOrRemove(changes);
                return;
            }
            if (next == null) {
                next = payload.clone();
            }
            ByteBuffer.wrap(next).putLong(OffsetCheckpoint.offsetPosition(index), offset);
        }
        if (next != null) {
            write(next);
        }
    }

    /// Like [#update], but also removes the partitions that are not in `offsets`.
    public void replace(Map<TopicIdPartition, Long> offsets) {
        var changes = new HashMap<>(offsets);
        partitions.forEach(partition -> changes.putIfAbsent(partition, 0L));
        update(changes);
    }

    private void addOrRemove(Map<TopicIdPartition, Long> changes) {
        // Sorting takes about linear time, because only the added partitions are out of order.
        var all = new ArrayList<>(partitions);
        changes.forEach(
                (partition, offset) -> {
                    if (offset != 0 && !indexes.containsKey(partition)) {
                        all.add(partition);
                    }
                });
        Collections.sort(all);
        var sorted = LinkedHashMap.<TopicIdPartition, Long>newLinkedHashMap(all.size());
        for (var partition : all) {
            long offset = changes.getOrDefault(partition, get(partition));
            if (offset != 0) {
                sorted.put(partition, offset);
            }
        }
        write(OffsetCheckpoint.encode(sorted));
        partitions = List.copyOf(sorted.keySet());
        buildIndexes();
    }

    private void write(byte[] next) {
        file.writePayload(next);
        payload = next;
    }
}
