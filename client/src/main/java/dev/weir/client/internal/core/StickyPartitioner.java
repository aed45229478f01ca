// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import java.util.SplittableRandom;

/// Chooses partitions for records without a key. It stays on one partition for about one batch of
/// bytes and then switches to another at random, so that batches fill up (KIP-794).
///
/// Not thread-safe.
public final class StickyPartitioner {

    private final int stickyBatchBytes;
    private final SplittableRandom random;
    private int current = -1;
    private int remainingBytes;

    /// Creates a partitioner.
    ///
    /// @param stickyBatchBytes the number of bytes after which it switches partitions
    public StickyPartitioner(int stickyBatchBytes, long seed) {
        this.stickyBatchBytes = stickyBatchBytes;
        this.random = new SplittableRandom(seed);
    }

    /// Returns the partition for the next record.
    ///
    /// @param partitionCount the number of partitions, at least 1
    /// @param recordBytes the approximate size of the record
    public int choose(int partitionCount, int recordBytes) {
        if (current < 0 || remainingBytes <= 0 || current >= partitionCount) {
            int next = Math.floorMod(random.nextLong(), partitionCount);
            current = next == current ? (next + 1) % partitionCount : next;
            remainingBytes = stickyBatchBytes;
        }
        remainingBytes -= recordBytes;
        return current;
    }
}
