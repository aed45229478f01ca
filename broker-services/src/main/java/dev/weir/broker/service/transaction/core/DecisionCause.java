// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

/// The reason why a transaction ended. A transaction that ends at the application's request
/// ([#REQUESTED]) is either committed or aborted. Every other cause aborts it.
public enum DecisionCause {
    /// The application committed or aborted it.
    REQUESTED,
    /// The transactional id was initialized again.
    INITIALIZED,
    /// It exceeded its timeout, or the group member that committed offsets in it is gone.
    TIMED_OUT,
    /// The application's stream broke, or the node that held the stream stopped.
    DISCONNECTED,
    /// An operator aborted it.
    OPERATOR,
    /// The transactional id is about to expire.
    EXPIRED
}
