// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageWatchEvent.DropReason;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Holds this node's latest metadata image and notifies listeners, watches and waiters when it
/// changes.
///
/// Only the apply thread may publish. All other methods are thread-safe.
///
/// **Invariant:** no reader or listener ever sees the offset decrease.
public final class ImagePublisher implements AutoCloseable {

    private volatile ClusterImage image = ClusterImage.EMPTY;

    /// Held while listeners run, so that each receives its initial image before any change.
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final List<ImageListener> listeners = new ArrayList<>();

    @GuardedBy("lock")
    private final List<QueuedImageWatch> watches = new ArrayList<>();

    @GuardedBy("lock")
    private final PriorityQueue<Waiter> waiters = new PriorityQueue<>();

    @GuardedBy("lock")
    private boolean isClosed;

    /// Returns the latest image.
    public ClusterImage image() {
        return image;
    }

    /// Replaces the current image with a snapshot. Call it only on the apply thread.
    ///
    /// @throws IllegalStateException if the image is older than the current one
    public void publish(ClusterImage newest) {
        List<Waiter> served;
        synchronized (lock) {
            requireForward(newest, newest.offset() >= image.offset());
            image = newest;
            listeners.forEach(listener -> listener.onSnapshot(newest));
            watches.forEach(watch -> watch.offerSnapshot(newest));
            watches.removeIf(QueuedImageWatch::isClosed);
            served = waitersServedBy(newest);
        }
        served.forEach(waiter -> waiter.future().complete(newest));
    }

    /// Publishes the image that results from one batch. Call it only on the apply thread.
    ///
    /// @throws IllegalStateException if the image is not newer than the current one
    public void publish(ClusterImage newest, ImageDelta delta) {
        List<Waiter> served;
        synchronized (lock) {
            requireForward(newest, newest.offset() > image.offset());
            image = newest;
            listeners.forEach(listener -> listener.onDelta(newest, delta));
            watches.forEach(watch -> watch.offerDelta(newest, delta));
            watches.removeIf(QueuedImageWatch::isClosed);
            served = waitersServedBy(newest);
        }
        served.forEach(waiter -> waiter.future().complete(newest));
    }

    /// Passes the latest image to `listener` on the calling thread, and subscribes it to all later
    /// changes.
    public ImageSubscription subscribe(ImageListener listener) {
        synchronized (lock) {
            listener.onSnapshot(image);
            listeners.add(listener);
        }
        return () -> {
            synchronized (lock) {
                listeners.remove(listener);
            }
        };
    }

    /// Opens an [ImageWatch].
    ///
    /// @param fromOffset the last offset that the reader has seen, if any
    /// @param signal called when the watch has events to poll again; must not block
    public ImageWatch watch(OptionalLong fromOffset, Runnable signal) {
        var watch = new QueuedImageWatch(fromOffset.orElse(0), signal, this::removeWatch);
        synchronized (lock) {
            if (isClosed) {
                watch.drop(DropReason.CLOSING);
                return watch;
            }
            watches.add(watch);
            watch.offerSnapshot(image);
        }
        return watch;
    }

    private void removeWatch(QueuedImageWatch watch) {
        synchronized (lock) {
            watches.remove(watch);
        }
    }

    /// Returns a stage that completes with an image whose offset is at least `offset`: immediately
    /// if there is one, and otherwise on the apply thread. It fails with a [CancellationException]
    /// if the publisher is closed first.
    public CompletionStage<ClusterImage> imageAtLeast(long offset) {
        var future = new CompletableFuture<ClusterImage>();
        synchronized (lock) {
            if (image.offset() < offset) {
                if (isClosed) {
                    future.completeExceptionally(new CancellationException("closed"));
                    return future;
                }
                waiters.removeIf(waiter -> waiter.future().isDone());
                waiters.add(new Waiter(offset, future));
                return future;
            }
        }
        future.complete(image);
        return future;
    }

    /// Ends all watches and cancels all waiters.
    @Override
    public void close() {
        List<Waiter> remaining;
        synchronized (lock) {
            isClosed = true;
            watches.forEach(watch -> watch.drop(DropReason.CLOSING));
            watches.clear();
            remaining = List.copyOf(waiters);
            waiters.clear();
        }
        remaining.forEach(
                waiter ->
                        waiter.future().completeExceptionally(new CancellationException("closed")));
    }

    @GuardedBy("lock")
    private List<Waiter> waitersServedBy(ClusterImage newest) {
        var served = new ArrayList<Waiter>();
        for (var next = waiters.peek();
                next != null && next.offset() <= newest.offset();
                next = waiters.peek()) {
            served.add(waiters.remove());
        }
        return served;
    }

    private void requireForward(ClusterImage newest, boolean isForward) {
        if (!isForward) {
            throw new IllegalStateException(
                    "cannot publish the metadata image at offset "
                            + newest.offset()
                            + " after the one at offset "
                            + image.offset());
        }
    }

    private record Waiter(long offset, CompletableFuture<ClusterImage> future)
            implements Comparable<Waiter> {

        @Override
        public int compareTo(Waiter other) {
            return Long.compare(offset, other.offset);
        }
    }
}
