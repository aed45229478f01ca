// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

import dev.weir.record.RecordBatchFormat;

/// Defines the layout of the producer ids that transaction coordinators assign. Each id encodes the
/// partition of `__transaction_state` that stores the producer's state. A partition leader can
/// therefore find the coordinator for a transactional batch from the batch's producer id alone.
///
/// An id is `2^52 + shard * 2^46 + n`. Here `shard` is the partition number in
/// `__transaction_state`, and `n` distinguishes the ids of that partition. All ids are below 2^53,
/// so JavaScript numbers represent them exactly.
public final class TransactionalProducerIds {
    /// The number of partitions of `__transaction_state`. It can never change.
    public static final int SHARD_COUNT = 24;

    private static final long FIRST_ID = RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;
    private static final int SHARD_SHIFT = 46;

    private TransactionalProducerIds() {}

    /// Returns the `n`th id of a shard, counting from 0.
    public static long of(int shard, long n) {
        return FIRST_ID + ((long) shard << SHARD_SHIFT) + n;
    }

    /// Returns whether a producer id is in the transactional range.
    public static boolean contains(long producerId) {
        return producerId >= FIRST_ID && producerId < of(SHARD_COUNT, 0);
    }

    /// Returns the partition of `__transaction_state` for an id in the transactional range.
    public static int shardOf(long producerId) {
        return (int) ((producerId - FIRST_ID) >> SHARD_SHIFT);
    }
}
