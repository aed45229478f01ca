// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import java.util.List;

/// A leader's acknowledgement that a batch was stored, with its offset and durability.
///
/// @param baseOffset the offset of the first record, or -1 with `acks=none`
/// @param leaderEpoch the epoch of the leader that appended the batch
/// @param durability the protobuf enum number of the durability level reached
/// @param replicas the IDs of the nodes that have the batch
/// @param durableReplicas the IDs of the nodes that have it on stable storage
/// @param logAppendTimeMs the timestamp that the leader gave its records, or -1
public record ProduceAck(
        long baseOffset,
        int leaderEpoch,
        int durability,
        List<Integer> replicas,
        List<Integer> durableReplicas,
        long logAppendTimeMs) {

    /// The placeholder for `acks=none`, which gets no acknowledgement.
    public static final ProduceAck NONE = new ProduceAck(-1, -1, 1, List.of(), List.of(), -1);
}
