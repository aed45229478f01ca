// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import dev.weir.record.Record;
import dev.weir.record.RecordBatches;

import java.nio.ByteBuffer;
import java.util.SortedMap;
import java.util.TreeMap;

/// The records that a `read_committed` consumer reads from one replica.
///
/// @param values the latest value of each key, or an empty string for a tombstone. A record without
///   a key is listed under its offset.
/// @param markers the number of transaction markers
/// @param endOffset the offset at which reading ended
/// @param isComplete whether every offset up to the last stable offset could be read
public record ReplicaContent(
        SortedMap<String, String> values, int markers, long endOffset, boolean isComplete) {

    /// Returns the content of a replica that serves nothing.
    public static ReplicaContent unavailable() {
        return new ReplicaContent(new TreeMap<>(), 0, 0, false);
    }

    /// Returns the keys and values without tombstones, which each replica removes at its own time.
    SortedMap<String, String> withoutTombstones() {
        var live = new TreeMap<>(values);
        live.values().removeIf(String::isEmpty);
        return live;
    }

    /// Collects the responses to the fetches from one replica.
    public static final class Builder {
        private final SortedMap<String, String> values = new TreeMap<>();
        private int markers;
        private boolean isComplete = true;

        public void add(ByteBuffer batches) {
            StoredRecords.forEachRecord(batches, this::addRecord);
            for (var batch : RecordBatches.in(batches)) {
                markers += batch.isControl() ? 1 : 0;
            }
        }

        private void addRecord(Record record) {
            var key =
                    record.key() == null ? "@" + record.offset() : StoredRecords.text(record.key());
            values.put(key, StoredRecords.valueOf(record));
        }

        /// Records that offsets could not be read.
        public void markIncomplete() {
            isComplete = false;
        }

        public ReplicaContent build(long endOffset) {
            return new ReplicaContent(values, markers, endOffset, isComplete);
        }
    }
}
