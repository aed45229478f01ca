// SPDX-License-Identifier: Apache-2.0
/// Recovers a partition's log at startup, and repairs corrupt batch headers.
///
/// [dev.weir.log.recovery.SegmentRecoveryScanner] examines each segment,
/// [dev.weir.log.recovery.SegmentRecoveryPolicy] chooses an action from a decision table, and
/// [dev.weir.log.recovery.LogRecovery] applies it.
///
/// Recovery keeps no state after it returns, and reads through file channels, never through
/// mappings. This package must not depend on `PartitionLog`.
@NullMarked
package dev.weir.log.recovery;

import org.jspecify.annotations.NullMarked;
