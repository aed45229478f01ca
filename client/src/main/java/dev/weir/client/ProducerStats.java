// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.core.ProducerBatch;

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

    void recordDelivery(ProducerBatch<?> batch) {
        deliveredRecords.add(batch.recordCount());
        deliveredBytes.add(batch.sizeBytes());
        deliveredBatches.increment();
        deliveryNs.add(System.nanoTime() - batch.createdNs());
    }
}
