// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// The result of a successful send, like Kafka's `RecordMetadata`: the record's partition and
/// offset, and how durably it is stored.
public interface Receipt {

    /// Returns the topic name.
    String topic();

    /// Returns the partition that the record was written to.
    int partition();

    /// Returns the record's offset; [#NO_OFFSET] with [Acks#NONE].
    long offset();

    /// Returns the epoch of the leader that appended the record; -1 with [Acks#NONE].
    int leaderEpoch();

    /// Returns the durability level that was actually reached, as opposed to the one requested.
    Durability durability();

    /// Returns the IDs of the nodes that have the record, including the leader.
    List<Integer> replicas();

    /// Returns the IDs of the nodes that have the record on stable storage.
    List<Integer> durableReplicas();

    /// Returns the record's timestamp in milliseconds since the Unix epoch if the topic has
    /// `message.timestamp.type=LogAppendTime`; otherwise, and with [Acks#NONE], [#NO_TIME].
    long logAppendTimeMs();

    /// The value of [#offset] when the leader did not report an offset.
    long NO_OFFSET = -1;

    /// The value of [#logAppendTimeMs] when the leader did not report a time.
    long NO_TIME = -1;
}
