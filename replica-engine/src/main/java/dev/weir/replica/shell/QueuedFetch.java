// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.core.fetch.FetchTicket;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// An in-flight fetch request and its listener. It is either completed or cancelled, whichever
/// happens first.
///
/// Thread-safe.
final class QueuedFetch implements FetchTicket, PendingFetch {

    private static final Logger LOG = LoggerFactory.getLogger(QueuedFetch.class);

    private final FetchParams command;
    private final FetchListener listener;
    private final Runnable onCancel;
    private final AtomicBoolean done = new AtomicBoolean();
    private final AtomicInteger corruptReads = new AtomicInteger();
    private volatile @Nullable Future<?> download;

    /// @param onCancel removes the given fetch from the delayed fetches
    QueuedFetch(
            FetchParams command,
            FetchListener listener,
            java.util.function.Consumer<QueuedFetch> onCancel) {
        this.command = command;
        this.listener = listener;
        this.onCancel = () -> onCancel.accept(this);
    }

    FetchParams command() {
        return command;
    }

    /// Counts a read that hit corruption and returns the total, including this one.
    int recordCorruptRead() {
        return corruptReads.incrementAndGet();
    }

    /// Makes [#cancel] end a wait for the remote tier.
    void setDownload(Future<?> wait) {
        download = wait;
        if (isDone()) {
            wait.cancel(false);
        }
    }

    boolean isDone() {
        return done.get();
    }

    @Override
    public boolean cancel() {
        if (!done.compareAndSet(false, true)) {
            return false;
        }
        var wait = download;
        if (wait != null) {
            wait.cancel(false);
        }
        onCancel.run();
        return true;
    }

    /// Passes the outcome to the listener. If the fetch was cancelled, releases the outcome's data
    /// instead.
    void complete(FetchOutcome outcome) {
        if (!done.compareAndSet(false, true)) {
            releaseSlice(outcome);
            return;
        }
        try {
            listener.onOutcome(outcome);
        } catch (RuntimeException e) {
            LOG.error("A fetch listener threw an exception", e);
        }
    }

    private static void releaseSlice(FetchOutcome outcome) {
        if (outcome instanceof FetchOutcome.Data data) {
            data.slice().release();
        }
    }
}
