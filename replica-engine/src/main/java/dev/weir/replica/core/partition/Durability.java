// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.partition;

/// The durability guarantee of a written record, from weakest to strongest.
public enum Durability {
    /// The record is only known to be appended on the leader. Not valid as a topic's setting.
    LEADER,
    /// The record is in the page cache of every in-sync replica.
    REPLICATED,
    /// The record is on the stable storage of every in-sync replica. This is the default for
    /// topics.
    FSYNC
}
