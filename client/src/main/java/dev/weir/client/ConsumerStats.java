// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.concurrent.atomic.LongAdder;

/// What a consumer read and has to read. The polling thread counts once a batch, and looks at the
/// partitions once a second; any thread reads.
final class ConsumerStats {

    final LongAdder readRecords = new LongAdder();
    final LongAdder readBytes = new LongAdder();
    final LongAdder lostPartitions = new LongAdder();

    /// Records between position and high watermark, of all partitions.
    volatile long lagRecords;

    volatile int assignedPartitions;

    void recordBatch(FetchedBatch fetched) {
        readRecords.add(fetched.batch().recordCount());
        readBytes.add(fetched.batch().sizeBytes());
    }
}
