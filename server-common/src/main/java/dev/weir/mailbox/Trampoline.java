// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import java.util.ArrayDeque;

/// Prevents recursion when the handler of one [Mailbox] (an actor-style event queue) triggers
/// another mailbox on the same thread. The second mailbox is queued here and runs after the current
/// run (a *turn*) ends.
///
/// Not thread-safe: each thread has its own instance.
final class Trampoline {

    /// The maximum number of mailboxes run by one outermost call. The rest go to the worker pool,
    /// so that an event loop returns to its connections.
    private static final int MAX_MAILBOXES = 16;

    private static final ThreadLocal<Trampoline> CURRENT = ThreadLocal.withInitial(Trampoline::new);

    private final ArrayDeque<Mailbox<?>> waiting = new ArrayDeque<>();
    private boolean inTurn;

    private Trampoline() {}

    /// Runs a turn of a mailbox that the caller owns, immediately or after this thread's current
    /// turn.
    static void runNow(Mailbox<?> mailbox) {
        CURRENT.get().run(mailbox);
    }

    /// Schedules a turn of a mailbox that the caller owns: after this thread's current turn if
    /// there is one, otherwise on a worker.
    static void runLater(Mailbox<?> mailbox) {
        var current = CURRENT.get();
        if (current.inTurn) {
            current.defer(mailbox);
        } else {
            mailbox.handToWorker();
        }
    }

    private void run(Mailbox<?> mailbox) {
        if (inTurn) {
            defer(mailbox);
            return;
        }
        inTurn = true;
        try {
            mailbox.runTurn();
            for (var served = 1; served < MAX_MAILBOXES && !waiting.isEmpty(); served++) {
                waiting.remove().runTurn();
            }
        } finally {
            inTurn = false;
            while (!waiting.isEmpty()) {
                waiting.remove().handToWorker();
            }
        }
    }

    private void defer(Mailbox<?> mailbox) {
        if (waiting.size() < MAX_MAILBOXES) {
            waiting.add(mailbox);
        } else {
            mailbox.handToWorker();
        }
    }
}
