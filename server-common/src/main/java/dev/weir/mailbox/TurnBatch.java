// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Reduces thread wake-ups when one thread posts events to many partitions.
///
/// Each partition has an event queue, its *mailbox*. Posting to an idle mailbox schedules a *turn*:
/// a task in which a worker thread processes the queued events. This class collects the turns that
/// are scheduled during [#forEach], and submits many of them as a single task. Only one worker
/// wakes up for that task, and it can combine the partitions' network and disk writes (see
/// [OutputCork]).
///
/// Thread-safe: each call of [#forEach] uses its own instance.
public final class TurnBatch {

    private static final ThreadLocal<@Nullable TurnBatch> CURRENT = new ThreadLocal<>();

    private final List<Mailbox<?>> mailboxes = new ArrayList<>();
    private @Nullable Executor workers;

    private TurnBatch() {}

    /// Processes items on the calling thread, and schedules the turns that they cause, in order,
    /// before it returns or throws.
    ///
    /// @param action must not block, because the mailboxes of earlier items may still be held back
    public static <T> void forEach(Iterable<T> items, Consumer<? super T> action) {
        var outer = CURRENT.get();
        var batch = new TurnBatch();
        CURRENT.set(batch);
        try {
            items.forEach(action);
        } finally {
            CURRENT.set(outer);
            batch.submit();
        }
    }

    /// Schedules a turn of a mailbox that the caller owns, with the current batch if there is one.
    static void schedule(Mailbox<?> mailbox, Executor workers) {
        var batch = CURRENT.get();
        if (batch == null) {
            workers.execute(() -> Trampoline.runNow(mailbox));
            return;
        }
        if (!workers.equals(batch.workers)
                || batch.mailboxes.size() >= OutputCork.MAX_CORKED_ITEMS) {
            batch.submit();
        }
        batch.workers = workers;
        batch.mailboxes.add(mailbox);
    }

    private void submit() {
        if (workers != null && !mailboxes.isEmpty()) {
            var turns = List.copyOf(mailboxes);
            mailboxes.clear();
            workers.execute(() -> OutputCork.forEach(turns, Trampoline::runNow));
        }
    }
}
