// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The acknowledgement that a producer waits for before it considers a record delivered, like
/// Kafka's `acks` setting.
public enum Acks {
    /// Waits until every in-sync replica has the record at the topic's durability level
    /// (`acks=all`).
    ALL,
    /// Waits until the leader has appended the record (`acks=1`). The record can be lost if the
    /// leader fails.
    LEADER,
    /// Does not wait for an acknowledgement (`acks=0`). Nothing is retried, errors on the server
    /// are not reported, and receipts have no offset.
    NONE
}
