// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.checkpoint;

import dev.weir.common.TopicIdPartition;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// The content of an [OffsetCheckpoint], kept in its encoded form. The file lists every partition,
/// but usually only a few have changed, so an update neither sorts nor encodes the others.
///
/// If a write throws, the offsets are unchanged. Not thread-safe.
public final class CheckpointedOffsets {
    private final OffsetCheckpoint file;

    /// The partitions in the order of the payload.
    private List<TopicIdPartition> partitions;

    private byte[] payload;

    /// Reads the file, which counts as empty if it is missing or corrupt. Blocks on disk I/O.
    public CheckpointedOffsets(OffsetCheckpoint file) {
        var stored = file.read().orEmpty();
        this.file = file;
        this.partitions = List.copyOf(stored.keySet());
        this.payload = OffsetCheckpoint.encode(stored);
    }

    /// Returns the offset of a partition, or 0 if it has none.
    public long get(TopicIdPartition partition) {
        return offsetAt(Collections.binarySearch(partitions, partition));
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
            int index = Collections.binarySearch(partitions, change.getKey());
            long offset = change.getValue();
            if (offset == offsetAt(index)) {
                continue;
            }
            if (index < 0 || offset == 0) {
                var merged = toMap();
                merged.putAll(changes);
                replace(merged);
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
        var sorted = new TreeMap<>(offsets);
        sorted.values().removeIf(offset -> offset == 0);
        byte[] next = OffsetCheckpoint.encode(sorted);
        if (!Arrays.equals(next, payload)) {
            write(next);
            partitions = List.copyOf(sorted.keySet());
        }
    }

    private void write(byte[] next) {
        file.writePayload(next);
        payload = next;
    }
}
