// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.produce;

import dev.weir.replica.core.partition.Durability;

import java.util.List;

/// The acknowledgement of a produced batch: its offsets, and the replicas and durability level that
/// it had reached at the time of the response.
///
/// @param baseOffset the offset of the first record; the others follow consecutively
/// @param recordCount the number of records in the batch
/// @param leaderEpoch the epoch of the responding leader
/// @param durability the level actually reached, not the level requested
/// @param replicas the ids of the nodes known to have the batch, including the leader, in ascending
///   order
/// @param durableReplicas the ids of the nodes known to have it on stable storage, in ascending
///   order
/// @param duplicate whether the batch had been accepted before, so that this request appended
///   nothing
/// @param logAppendTimeMs the timestamp that the leader gave all its records, in milliseconds since
///   the Unix epoch, or [#NO_TIMESTAMP]; for a duplicate, that of the original append
public record ProduceReceipt(
        long baseOffset,
        int recordCount,
        int leaderEpoch,
        Durability durability,
        List<Integer> replicas,
        List<Integer> durableReplicas,
        boolean duplicate,
        long logAppendTimeMs) {

    /// The value of [#logAppendTimeMs] when the records keep their own timestamps.
    public static final long NO_TIMESTAMP = -1;

    public ProduceReceipt {
        replicas = List.copyOf(replicas);
        durableReplicas = List.copyOf(durableReplicas);
    }
}
