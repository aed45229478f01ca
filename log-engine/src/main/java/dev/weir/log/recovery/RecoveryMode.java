// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

/// Selects how log recovery treats corrupt data and data that may not have been flushed. The mode
/// depends on whether the data directory had an I/O error before the restart.
public enum RecoveryMode {

    /// The default. Recovery fails without discarding anything if data that was durable is corrupt.
    KEEP_ALL,

    /// For a directory that had an I/O error, if this replica's records may be needed. Corruption
    /// below the recovery point fails recovery, as with [#KEEP_ALL]. Above it, all batches before
    /// the first invalid one are kept. They may exist only in the page cache, so they are copied to
    /// a new file.
    KEEP_VALID_PREFIX,

    /// For a directory that had an I/O error, if other replicas have the records. Discards
    /// everything above the recovery point, and everything after the first corruption that recovery
    /// cannot skip.
    DROP_UNVERIFIED
}
