// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.stats;

import java.util.concurrent.atomic.LongAdder;

/// Counters for the records, bytes and batches that a producer has delivered or failed to deliver.
/// Updated once per batch. Thread-safe.
public final class ProducerStats {

    public final LongAdder deliveredRecords = new LongAdder();
    public final LongAdder deliveredBytes = new LongAdder();
    public final LongAdder deliveredBatches = new LongAdder();

    /// The time from batch creation to acknowledgement, summed over all delivered batches.
    public final LongAdder deliveryNs = new LongAdder();

    public final LongAdder failedRecords = new LongAdder();

    /// Counts an acknowledged batch that was created at the `System.nanoTime()` value `createdNs`.
    public void recordDelivery(int recordCount, long sizeBytes, long createdNs) {
        deliveredRecords.add(recordCount);
        deliveredBytes.add(sizeBytes);
        deliveredBatches.increment();
        deliveryNs.add(System.nanoTime() - createdNs);
    }

    /// A producer whose metrics can be exported. Any thread can call these methods.
    public interface Source {
        ProducerStats stats();

        /// Returns the buffer memory held by unacknowledged records, in bytes.
        long usedMemoryBytes();
    }
}
