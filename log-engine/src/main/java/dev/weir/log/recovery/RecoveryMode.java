// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

/// What to do about damage to bytes that had been durable.
public enum RecoveryMode {

    /// Refuse to open; nothing is changed. The default.
    KEEP_ALL,

    /// After a failure of the directory, where this copy counts: refuse damage below the recovery
    /// point as [#KEEP_ALL] does. Above it, keep every valid batch up to the first bad one; those
    /// may be in memory only, and are copied.
    KEEP_VALID_PREFIX,

    /// After a failure of the directory, where other replicas hold the rest: drop everything above
    /// the recovery point, and of what lies below keep what is valid.
    DROP_UNVERIFIED
}
