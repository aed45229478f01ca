// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/// A bounded queue of events for one owner, whose state is touched only while the queue is drained.
///
/// ```
///   event loop ── offerInline ──┐            ┌── drained here, if the mailbox was idle
///   reader, RPC ─ offer ────────┼─▶ queue ───┤
///   flush ────────── postInline ┤            └── else by a worker, one turn at a time
///   image, timer ───────── post ┘
/// ```
///
/// A turn is at most [#MAX_EVENTS_PER_TURN] events, and ends early after [#MAX_TURN_NS]; what a
/// long turn leaves goes to the workers, behind the other mailboxes that wait there. A mailbox
/// filled during a turn, be it the turn's own, is never drained inside it, but after it, by the
/// same thread: a chain of partitions that wake each other neither recurses nor holds two of them
/// at a time, and a reader that asks for more when it is answered wakes no worker.
///
/// **Threading:** any thread may fill it. Whoever raises the count of ready events from zero owns
/// it until he has brought the count back to zero; that hand-over orders the turns.
///
/// **Bound:** at most `capacity` events from [#offer] and [#offerInline] wait; then they are
/// refused, and the caller tells its sender to slow down. [#post] and [#postInline] are never
/// refused: they are for the owner's own completions, of which there are a few for each accepted
/// event.
///
/// @param <E> the events
public final class Mailbox<E> {

    /// Most events of one turn.
    public static final int MAX_EVENTS_PER_TURN = 32;

    /// A turn takes no further event after this time, in nanoseconds.
    public static final long MAX_TURN_NS = 100_000;

    private final int capacity;
    private final MailboxHandler<E> handler;
    private final Executor workers;
    private final LongSupplier clockNs;

    private final Queue<E> queue = new ConcurrentLinkedQueue<>();

    /// Events taken in and not yet dealt with; only this is held against `capacity`.
    private final AtomicInteger accepted = new AtomicInteger();

    /// Events that are in the queue or in the current turn. **Invariant:** above zero exactly while
    /// someone owns the mailbox, or is about to. Raised after the event is in the queue, so that an
    /// owner finds as many events as this says.
    private final AtomicInteger ready = new AtomicInteger();

    /// @param capacity events that may wait
    /// @param workers runs turns that no event loop has time for; holds each mailbox at most once
    /// @param clockNs monotonic
    public Mailbox(
            int capacity, MailboxHandler<E> handler, Executor workers, LongSupplier clockNs) {
        if (capacity < 1) {
            throw new IllegalArgumentException("capacity " + capacity + " < 1");
        }
        this.capacity = capacity;
        this.handler = handler;
        this.workers = workers;
        this.clockNs = clockNs;
    }

    /// Puts an event in; a worker will take it.
    ///
    /// @return `false` if the mailbox is full: the event was not taken
    public boolean offer(E event) {
        if (!reserve()) {
            return false;
        }
        if (enqueue(event)) {
            Trampoline.runLater(this);
        }
        return true;
    }

    /// Puts an event in and, if nobody owns the mailbox and this thread is in no turn, takes one
    /// turn now. For event loops.
    ///
    /// @return `false` if the mailbox is full: the event was not taken
    public boolean offerInline(E event) {
        if (!reserve()) {
            return false;
        }
        if (enqueue(event)) {
            Trampoline.runNow(this);
        }
        return true;
    }

    /// Puts in an event that must not be refused; a worker will take it.
    public void post(E event) {
        accepted.incrementAndGet();
        if (enqueue(event)) {
            Trampoline.runLater(this);
        }
    }

    /// Puts in an event that must not be refused and, if nobody owns the mailbox and this thread is
    /// in no turn, takes one turn now. For threads that somebody waits for.
    public void postInline(E event) {
        postInline(event, () -> {});
    }

    /// As [#postInline(Object)].
    ///
    /// @param afterEnqueue runs when the event is in, and before a turn that this thread takes:
    ///   whatever it lets others put in comes after the event
    public void postInline(E event, Runnable afterEnqueue) {
        accepted.incrementAndGet();
        var isOwner = enqueue(event);
        afterEnqueue.run();
        if (isOwner) {
            Trampoline.runNow(this);
        }
    }

    /// Events that wait, for status and metrics.
    public int size() {
        return accepted.get();
    }

    private boolean reserve() {
        while (true) {
            var current = accepted.get();
            if (current >= capacity) {
                return false;
            }
            if (accepted.compareAndSet(current, current + 1)) {
                return true;
            }
        }
    }

    /// @return whether the caller now owns the mailbox and has to see to its turns
    private boolean enqueue(E event) {
        queue.add(event);
        return ready.getAndIncrement() == 0;
    }

    /// Leaves the next turn to a worker. By the owner, who then owns it no more.
    void handToWorker() {
        workers.execute(() -> Trampoline.runNow(this));
    }

    /// Takes one turn. By the owner.
    void runTurn() {
        var maxEvents = Math.min(ready.get(), MAX_EVENTS_PER_TURN);
        var startNs = clockNs.getAsLong();
        var processed = 0;
        do {
            deliver();
            processed++;
        } while (processed < maxEvents && hasTime(startNs));
        try {
            handler.onTurnEnd();
        } catch (Throwable failure) {
            handler.onFailure(failure);
        }
        accepted.addAndGet(-processed);
        if (ready.addAndGet(-processed) > 0) {
            if (processed < MAX_EVENTS_PER_TURN && hasTime(startNs)) {
                Trampoline.runLater(this);
            } else {
                handToWorker();
            }
        }
    }

    private boolean hasTime(long startNs) {
        return clockNs.getAsLong() - startNs < MAX_TURN_NS;
    }

    private void deliver() {
        var event = queue.poll();
        if (event == null) {
            throw new IllegalStateException("a mailbox lost an event that it had counted");
        }
        try {
            handler.onEvent(event);
        } catch (Throwable failure) {
            handler.onFailure(failure);
        }
    }
}
