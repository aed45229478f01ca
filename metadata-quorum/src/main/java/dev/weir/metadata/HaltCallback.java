// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata;

import org.jspecify.annotations.Nullable;

/// Halts the process after a fatal metadata error, such as a failed log or an invariant violation.
/// Continuing could make this node's state diverge from the other voters' or lose its persisted
/// vote.
///
/// A server logs one error and calls `Runtime.halt`. If the cause is a lack of disk space, it
/// closes the quorum member instead, and starts a new one later (ADR 0047). Tests record the call.
/// Callers must therefore do nothing further after it returns.
@FunctionalInterface
public interface HaltCallback {

    /// Halts the process. May be called on any thread and more than once, but never under a lock
    /// that shutdown needs.
    ///
    /// @param reason a one-line explanation for the operator
    /// @param cause the exception that was caught, if any
    void halt(String reason, @Nullable Throwable cause);

    /// Reports that Ratis has stopped this node's quorum member, which it does after a failure but
    /// also after the removal of the voter. Halts the process by default.
    default void onMemberStopped(String reason) {
        halt(reason, null);
    }
}
