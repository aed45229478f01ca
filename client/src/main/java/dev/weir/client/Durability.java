// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The level of durability that a record had reached when it was acknowledged.
public enum Durability {
    /// The leader has appended the record. It may not be replicated or flushed.
    LEADER,
    /// Every in-sync replica has the record, at least in its page cache.
    REPLICATED,
    /// Every in-sync replica has flushed the record to stable storage.
    FSYNC
}
