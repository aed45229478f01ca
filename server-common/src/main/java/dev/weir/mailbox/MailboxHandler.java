// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

/// Processes the events of a [Mailbox], an actor-style event queue. Events are delivered in groups;
/// processing one group is called a *turn*.
///
/// Called by one thread at a time, with a happens-before relation between consecutive turns.
///
/// @param <E> the type of the events
public interface MailboxHandler<E> {

    /// Processes one event to completion, without blocking. Side effects are deferred to
    /// [#onTurnEnd].
    void onEvent(E event);

    /// Executes the effects of the turn's events, while the thread still owns the mailbox. Turns
    /// that this triggers on the same thread, including for this mailbox, run after it returns.
    void onTurnEnd();

    /// Handles an exception from [#onEvent] or [#onTurnEnd]. The mailbox continues with the next
    /// event.
    void onFailure(Throwable failure);
}
