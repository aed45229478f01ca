// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.concurrent.atomic.LongAdder;

/// Counters for the records, bytes and batches that a producer has delivered or failed to deliver.
/// Updated once per batch. Thread-safe.
final class ProducerStats {

    final LongAdder deliveredRecords = new LongAdder();
    final LongAdder deliveredBytes = new LongAdder();
    final LongAdder deliveredBatches = new LongAdder();

    /// The time from batch creation to acknowledgement, summed over all delivered batches.
    final LongAdder deliveryNs = new LongAdder();

    final LongAdder failedRecords = new LongAdder();

    /// Counts an acknowledged batch that was created at the `System.nanoTime()` value `createdNs`.
    void recordDelivery(int recordCount, long sizeBytes, long createdNs) {
        deliveredRecords.add(recordCount);
        deliveredBytes.add(sizeBytes);
        deliveredBatches.increment();
        deliveryNs.add(System.nanoTime() - createdNs);
    }

    /// A producer whose metrics can be exported. Any thread can call these methods.
    interface Source {
        ProducerStats stats();

        /// Returns the buffer memory held by unacknowledged records, in bytes.
        long usedMemoryBytes();
    }
}
