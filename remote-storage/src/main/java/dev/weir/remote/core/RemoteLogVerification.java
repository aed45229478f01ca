// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import dev.weir.common.RemoteLogState;

/// The result of comparing a partition's committed [RemoteLogState] with the object store, in one
/// leader epoch (ADR 0066). After a rollback, the state can refer to objects that have been
/// deleted.
public enum RemoteLogVerification {
    /// The comparison has not finished.
    PENDING,

    /// The store has the committed manifest, and no newer history.
    VERIFIED,

    /// The store lacks the committed manifest, or has another history.
    CONFLICT
}
