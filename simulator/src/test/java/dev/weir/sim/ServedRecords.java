// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.record.Record;
import dev.weir.record.RecordBatches;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// The records that a `read_committed` consumer reads from one replica in a [MistakeSimulation].
///
/// @param values the latest value of each key, or an empty string for a tombstone. A record without
///   a key is listed under its offset.
/// @param markers the number of transaction markers
/// @param endOffset the offset at which reading ended
/// @param isComplete whether every offset up to the last stable offset could be read
record ServedRecords(
        SortedMap<String, String> values, int markers, long endOffset, boolean isComplete) {

    /// Reads a replica from its start to its last stable offset, and skips corrupt batches.
    static ServedRecords read(MistakeProcess process, TopicIdPartition id) {
        var values = new TreeMap<String, String>();
        var partition = process.local(id).orElse(null);
        if (partition == null) {
            return new ServedRecords(values, 0, 0, false);
        }
        long offset = partition.status().logStartOffset();
        int markers = 0;
        boolean isComplete = true;
        while (offset < partition.status().lastStableOffset()) {
            var outcome = fetch(process, partition, offset);
            long next = offset;
            if (outcome instanceof FetchOutcome.Data data) {
                var slice = data.slice();
                StoredRecords.forEachRecord(slice.buffer(), record -> add(record, values));
                for (var batch : RecordBatches.in(slice.buffer())) {
                    markers += batch.isControl() ? 1 : 0;
                }
                next = slice.nextOffset();
                slice.release();
            } else {
                isComplete = false;
                if (outcome instanceof FetchOutcome.Corrupt corrupt) {
                    next = corrupt.nextOffset().orElse(offset);
                }
            }
            if (next <= offset) {
                return new ServedRecords(values, markers, offset, false);
            }
            offset = next;
        }
        return new ServedRecords(values, markers, offset, isComplete);
    }

    /// Reads a partition from its leader, or returns no records if it has none.
    static ServedRecords readFromLeader(MistakeCluster cluster, TopicIdPartition id) {
        return cluster.leaderOf(id)
                .map(leader -> read(leader, id))
                .orElseGet(() -> new ServedRecords(new TreeMap<>(), 0, 0, false));
    }

    private static FetchOutcome fetch(MistakeProcess process, Partition partition, long offset) {
        var params =
                new FetchParams(
                        offset,
                        16 << 10,
                        OptionalInt.empty(),
                        false,
                        true,
                        IsolationLevel.READ_COMMITTED);
        var outcome = new CompletableFuture<FetchOutcome>();
        FetchListener listener =
                result -> {
                    if (!outcome.complete(result) && result instanceof FetchOutcome.Data late) {
                        late.slice().release();
                    }
                };
        process.threads().runNow(() -> partition.fetch(params, listener));
        // A fetch that waits for a retry counts as failed.
        outcome.complete(new FetchOutcome.Failed());
        return outcome.join();
    }

    private static void add(Record record, Map<String, String> values) {
        var key = record.key() == null ? "@" + record.offset() : StoredRecords.text(record.key());
        values.put(key, StoredRecords.text(record.value()));
    }

    /// Returns the keys and values that remain after compaction.
    SortedMap<String, String> withoutTombstones() {
        var live = new TreeMap<>(values);
        live.values().removeIf(String::isEmpty);
        return live;
    }
}
