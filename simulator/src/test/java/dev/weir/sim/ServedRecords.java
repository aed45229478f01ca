// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.mistakes.model.ReplicaContent;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// Reads the records that a replica in a [MistakeSimulation] serves to a `read_committed` consumer.
final class ServedRecords {

    private ServedRecords() {}

    /// Reads a replica from its start to its last stable offset, and skips corrupt batches.
    static ReplicaContent read(MistakeProcess process, TopicIdPartition id) {
        var partition = process.local(id).orElse(null);
        if (partition == null) {
            return ReplicaContent.unavailable();
        }
        var content = new ReplicaContent.Builder();
        long offset = partition.status().logStartOffset();
        while (offset < partition.status().lastStableOffset()) {
            var outcome = fetch(process, partition, offset);
            long next = offset;
            if (outcome instanceof FetchOutcome.Data data) {
                var slice = data.slice();
                content.add(slice.buffer());
                next = slice.nextOffset();
                slice.release();
            } else {
                content.markIncomplete();
                if (outcome instanceof FetchOutcome.Corrupt corrupt) {
                    next = corrupt.nextOffset().orElse(offset);
                }
            }
            if (next <= offset) {
                content.markIncomplete();
                break;
            }
            offset = next;
        }
        return content.build(offset);
    }

    /// Reads a partition from its leader, or returns no records if it has none.
    static ReplicaContent readFromLeader(MistakeCluster cluster, TopicIdPartition id) {
        return cluster.leaderOf(id)
                .map(leader -> read(leader, id))
                .orElseGet(ReplicaContent::unavailable);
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
}
