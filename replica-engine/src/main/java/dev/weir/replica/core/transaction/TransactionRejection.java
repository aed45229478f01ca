// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

import dev.weir.common.StableConstants;

/// The reason why a partition leader or group coordinator did not accept a transactional write.
/// Nothing was stored.
@StableConstants
public enum TransactionRejection {
    /// The coordinator's grant, or the outcome of the previous transaction, did not arrive in time.
    /// The write can be retried unchanged.
    PENDING,
    /// The epoch has ended: its transaction was committed or aborted, or another instance of the
    /// application has taken over the transactional id.
    EPOCH_ENDED,
    /// A legacy client has not added the participant to an open transaction.
    NOT_OPEN,
    /// The coordinator has not assigned this identity to this transactional id, or the id has
    /// expired.
    UNKNOWN_PRODUCER,
    /// The participant or the coordinator has reached a limit. The write can be retried later.
    OVERLOADED
}
