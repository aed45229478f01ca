// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.watch;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageWatchEvent.DropReason;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.Consumer;

/// A bounded queue between the apply thread and one watcher.
///
/// **Bound:** [#MAX_EVENTS] changes wait unread. Whoever lets more pile up is dropped: holding
/// every image since then would cost memory without limit.
final class QueuedImageWatch implements ImageWatch {

    static final int MAX_EVENTS = 1_024;

    private final long fromOffset;
    private final Runnable signal;
    private final Consumer<QueuedImageWatch> onClose;

    private final ArrayDeque<ImageWatchEvent> queue = new ArrayDeque<>();
    private boolean isStarted;
    private boolean isClosed;

    QueuedImageWatch(long fromOffset, Runnable signal, Consumer<QueuedImageWatch> onClose) {
        this.fromOffset = fromOffset;
        this.signal = signal;
        this.onClose = onClose;
    }

    /// Begins the watch, or begins it anew, unless the reader has already seen more.
    void offerSnapshot(ClusterImage image) {
        if (image.offset() < fromOffset) {
            return;
        }
        enqueue(new ImageWatchEvent.Snapshot(image), true);
    }

    void offerDelta(ClusterImage image, ImageDelta delta) {
        boolean started;
        synchronized (this) {
            started = isStarted;
        }
        if (started) {
            enqueue(new ImageWatchEvent.Delta(image, delta), false);
        } else {
            offerSnapshot(image);
        }
    }

    /// Ends the watch from this side. What waits unread is lost, except for the reason.
    void drop(DropReason reason) {
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
            queue.clear();
            queue.add(new ImageWatchEvent.Dropped(reason));
        }
        signal.run();
    }

    synchronized boolean isClosed() {
        return isClosed;
    }

    private void enqueue(ImageWatchEvent event, boolean replacesOlder) {
        boolean wasEmpty;
        synchronized (this) {
            if (isClosed) {
                return;
            }
            wasEmpty = queue.isEmpty();
            if (replacesOlder) {
                queue.clear();
            }
            isStarted = true;
            if (queue.size() < MAX_EVENTS) {
                queue.add(event);
            } else {
                isClosed = true;
                queue.clear();
                queue.add(new ImageWatchEvent.Dropped(DropReason.TOO_SLOW));
            }
        }
        if (wasEmpty) {
            signal.run();
        }
    }

    @Override
    public synchronized Optional<ImageWatchEvent> poll() {
        return Optional.ofNullable(queue.poll());
    }

    @Override
    public void close() {
        synchronized (this) {
            isClosed = true;
            queue.clear();
        }
        onClose.accept(this);
    }
}
