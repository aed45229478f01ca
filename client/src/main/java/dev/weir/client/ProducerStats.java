// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.core.ProducerBatch;

import java.util.concurrent.atomic.LongAdder;

/// What became of a producer's batches. Counted once a batch; any thread reads.
final class ProducerStats {

    final LongAdder deliveredRecords = new LongAdder();
    final LongAdder deliveredBytes = new LongAdder();
    final LongAdder deliveredBatches = new LongAdder();

    /// From a batch's first record to its answer, over all of them.
    final LongAdder deliveryNs = new LongAdder();

    final LongAdder failedRecords = new LongAdder();

    void recordDelivery(ProducerBatch<?> batch) {
        deliveredRecords.add(batch.recordCount());
        deliveredBytes.add(batch.sizeBytes());
        deliveredBatches.increment();
        deliveryNs.add(System.nanoTime() - batch.createdNs());
    }
}
