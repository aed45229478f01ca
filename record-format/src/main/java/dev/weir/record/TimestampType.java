// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

/// Indicates whether the timestamps of a batch were set by the producer or by the leader, like
/// Kafka's `message.timestamp.type` (KIP-32).
public enum TimestampType {
    /// The producer set the timestamp of each record.
    CREATE_TIME,
    /// The leader set the timestamp on append. Every record has the batch's `maxTimestampMs`.
    LOG_APPEND_TIME
}
