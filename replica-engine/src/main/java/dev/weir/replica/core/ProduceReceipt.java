// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.List;

/// Where an accepted batch is, and how safe it was when this was written.
///
/// @param baseOffset offset of its first record; the others follow densely
/// @param recordCount records in it
/// @param leaderEpoch epoch of the leader that answers
/// @param durability the level that is reached, never the one merely asked for
/// @param replicas ids of the nodes known to hold it, the leader included, ascending
/// @param durableReplicas ids of the nodes known to have it on stable storage, ascending
/// @param duplicate the same batch had been accepted before; nothing was appended now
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
