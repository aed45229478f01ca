// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// The result of a successful send, like Kafka's `RecordMetadata`: the record's partition and
/// offset, and how durably it is stored.
///
/// @param topic the topic name
/// @param partition the partition that the record was written to
/// @param offset the record's offset; [#NO_OFFSET] with [Acks#NONE]
/// @param leaderEpoch the epoch of the leader that appended the record; -1 with [Acks#NONE]
/// @param durability the durability level that was actually reached, as opposed to the one
///   requested
/// @param replicas the IDs of the nodes that have the record, including the leader
/// @param durableReplicas the IDs of the nodes that have the record on stable storage
/// @param logAppendTimeMs the record's timestamp in milliseconds since the Unix epoch if the topic
///   has `message.timestamp.type=LogAppendTime`; otherwise, and with [Acks#NONE], [#NO_TIME]
public record Receipt(
        String topic,
        int partition,
        long offset,
        int leaderEpoch,
        Durability durability,
        List<Integer> replicas,
        List<Integer> durableReplicas,
        long logAppendTimeMs) {

    /// The value of [#offset] when the leader did not report an offset.
    public static final long NO_OFFSET = -1;

    /// The value of [#logAppendTimeMs] when the leader did not report a time.
    public static final long NO_TIME = -1;
}
