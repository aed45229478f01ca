// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.stats;

import dev.weir.record.RecordBatch;

import java.util.concurrent.atomic.LongAdder;

/// The counters and gauges behind a consumer's metrics. The polling thread updates the counters for
/// each batch and the gauges once per second. Any thread can read them.
public final class ConsumerStats {

    public final LongAdder readRecords = new LongAdder();
    public final LongAdder readBytes = new LongAdder();
    public final LongAdder lostPartitions = new LongAdder();

    /// The total lag of all assigned partitions, in records.
    public volatile long lagRecords;

    public volatile int assignedPartitions;

    public void recordBatch(RecordBatch batch) {
        readRecords.add(batch.recordCount());
        readBytes.add(batch.sizeBytes());
    }

    /// A consumer whose metrics can be exported. Any thread can call these methods.
    public interface Source {
        ConsumerStats stats();

        /// Returns the number of corrupt batches that were skipped.
        long skippedBatches();
    }
}
