// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import dev.weir.time.Clock;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/// A bounded, actor-style event queue that delivers events to its handler on one thread at a time,
/// so that the handler's state needs no locks. It has no thread of its own.
///
/// ```
///   event loop ── offerInline ──┐            ┌── drained by the caller, if the mailbox was idle
///   reader, RPC ─ offer ────────┼─▶ queue ───┤
///   flush ────────── postInline ┤            └── otherwise by a worker, one turn at a time
///   image, timer ───────── post ┘
/// ```
///
/// A turn is one run of the mailbox. It processes at most [#MAX_EVENTS_PER_TURN] events and ends
/// early after [#MAX_TURN_NS]. The events that remain after such a full turn are queued for the
/// workers, behind other mailboxes.
///
/// Turns never nest. If a turn adds an event to an idle mailbox, or to its own, the same thread
/// processes that event after the turn. A chain of partitions that trigger each other therefore
/// neither recurses nor owns two mailboxes at once, and a reader that requests more data from its
/// callback does not wake a worker.
///
/// Thread-safe. The thread that raises the count of ready events from zero owns the mailbox until
/// the count is zero again or it hands the mailbox to a worker. This handover establishes a
/// happens-before relation between turns.
///
/// [#offer] and [#offerInline] reject events once `capacity` events are pending, and the caller
/// then applies backpressure. [#post] and [#postInline] never reject. They are meant for the
/// handler's own completions, of which there are only a few per accepted event.
///
/// @param <E> the type of the events
public final class Mailbox<E> {

    /// The maximum number of events in one turn.
    public static final int MAX_EVENTS_PER_TURN = 32;

    /// The time after which a turn starts no further event, in nanoseconds.
    public static final long MAX_TURN_NS = 100_000;

    private final int capacity;
    private final MailboxHandler<E> handler;
    private final Executor workers;
    private final Clock clock;

    private final Queue<E> queue = new ConcurrentLinkedQueue<>();

    /// The number of events accepted and not yet processed, which is compared with `capacity`.
    private final AtomicInteger accepted = new AtomicInteger();

    /// The number of events in the queue or in the current turn. It is above zero exactly while a
    /// thread owns the mailbox or is about to. It is incremented after the event is enqueued, so
    /// the owner always finds at least this many events.
    private final AtomicInteger ready = new AtomicInteger();

    /// @param capacity the number of pending events at which offers are rejected
    /// @param workers runs the turns that do not run inline; its queue holds each mailbox at most
    ///   once
    public Mailbox(int capacity, MailboxHandler<E> handler, Executor workers, Clock clock) {
        if (capacity < 1) {
            throw new IllegalArgumentException("capacity " + capacity + " < 1");
        }
        this.capacity = capacity;
        this.handler = handler;
        this.workers = workers;
        this.clock = clock;
    }

    /// Enqueues an event without processing it during this call.
    ///
    /// @return `false` if the event was rejected because the mailbox is full
    public boolean offer(E event) {
        if (!reserve()) {
            return false;
        }
        if (enqueue(event)) {
            Trampoline.runLater(this);
        }
        return true;
    }

    /// Enqueues an event, and runs one turn on the calling thread if the mailbox is idle and the
    /// thread is not already in a turn. Intended for event loops.
    ///
    /// @return `false` if the event was rejected because the mailbox is full
    public boolean offerInline(E event) {
        if (!reserve()) {
            return false;
        }
        if (enqueue(event)) {
            Trampoline.runNow(this);
        }
        return true;
    }

    /// Enqueues an event that is slow to process. If the mailbox is idle, its next turn runs on
    /// `executor`, where it delays neither the caller nor the mailboxes that wait for a worker.
    ///
    /// @param executor must not reject the turn
    /// @return `false` if the event was rejected because the mailbox is full
    public boolean offer(E event, Executor executor) {
        if (!reserve()) {
            return false;
        }
        if (enqueue(event)) {
            executor.execute(() -> Trampoline.runNow(this));
        }
        return true;
    }

    /// Like [#offer(Object)], but ignores the capacity.
    public void post(E event) {
        accepted.incrementAndGet();
        if (enqueue(event)) {
            Trampoline.runLater(this);
        }
    }

    /// Like [#offerInline], but ignores the capacity. Intended for latency-sensitive completions,
    /// such as flushes.
    public void postInline(E event) {
        postInline(event, () -> {});
    }

    /// Like [#postInline(Object)], with a callback.
    ///
    /// @param afterEnqueue runs after the event is enqueued and before this thread runs a turn, so
    ///   any events that it triggers are ordered after this one
    public void postInline(E event, Runnable afterEnqueue) {
        accepted.incrementAndGet();
        var isOwner = enqueue(event);
        afterEnqueue.run();
        if (isOwner) {
            Trampoline.runNow(this);
        }
    }

    /// Returns the number of events that are queued or being processed.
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

    /// Enqueues an event, and returns whether the caller now owns the mailbox and must schedule its
    /// turn.
    private boolean enqueue(E event) {
        queue.add(event);
        return ready.getAndIncrement() == 0;
    }

    /// Transfers ownership to a worker, which runs the next turn. Only the owner may call this.
    void handToWorker() {
        TurnBatch.schedule(this, workers);
    }

    /// Runs one turn. Only the owner may call this.
    void runTurn() {
        var maxEvents = Math.min(ready.get(), MAX_EVENTS_PER_TURN);
        var startNs = clock.monotonicNs();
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
        return clock.monotonicNs() - startNs < MAX_TURN_NS;
    }

    private void deliver() {
        var event = queue.poll();
        if (event == null) {
            throw new IllegalStateException(
                    "the mailbox's queue is empty although its count of ready events is positive");
        }
        try {
            handler.onEvent(event);
        } catch (Throwable failure) {
            handler.onFailure(failure);
        }
    }
}
