// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

/// Selects how log recovery treats corrupt data and data that may not have been flushed. No mode
/// discards data that was known to be durable.
public enum RecoveryMode {

    /// The default. Recovery fails without discarding anything if data that was durable is corrupt.
    KEEP_ALL,

    /// For a directory that had an I/O error or lost its journal. Corruption below the recovery
    /// point or in a sealed segment fails recovery, as with [#KEEP_ALL]. Otherwise all batches
    /// before the first invalid one are kept. Those above the recovery point may exist only in the
    /// page cache, so they are copied to a new file.
    KEEP_VALID_PREFIX,

    /// Like [#KEEP_ALL], but also discards a last batch whose base offset may be corrupt; see
    /// [SegmentRecoveryPolicy#isAmbiguousGap]. For a log whose committed records another replica
    /// has.
    TRUNCATE_AMBIGUOUS_GAP,

    /// Like [#TRUNCATE_AMBIGUOUS_GAP], but throws [TornTailException] instead of discarding invalid
    /// data above the recovery point. That point is only written periodically, so such data may be
    /// a corrupt record that was flushed and acknowledged.
    REJECT_TORN_TAIL
}
