// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.produce;

/// The acknowledgement level of a produce request, like Kafka's `acks` setting.
public enum Acks {
    /// `acks=0`. The request completes once the batch is appended or rejected, but success is not
    /// reported to the producer, so there is no guarantee.
    NONE,
    /// `acks=1`. The request completes when the leader has appended the batch, which can be lost if
    /// the leader fails.
    LEADER,
    /// `acks=all`. The request completes when the high watermark has passed the batch, so every
    /// in-sync replica has it at the topic's durability level.
    ALL
}
