// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.replica.core.produce.ProduceOutcome;

/// Receives the outcome of one produce request, and is notified when the batch's buffer can be
/// reused.
///
/// Called on the caller's thread for requests that are rejected before they are queued, on an event
/// loop after a [confirmation][ReplicaLinks#confirmLeadership], and otherwise on the event loop or
/// worker thread that drains the partition's mailbox. Must not block. Any task that it submits to a
/// mailbox runs after the current turn.
public interface ProduceListener {

    /// Called once, when the batch's buffer may be reused. This is as soon as the bytes have been
    /// copied, possibly long before [#onOutcome]. If they were never copied, it is right after
    /// [#onOutcome], so that the code that handles the rejection can still use them, unless the
    /// rejection waits for a confirmation.
    default void onBatchReleased() {}

    /// Called once with the outcome.
    void onOutcome(ProduceOutcome outcome);
}
