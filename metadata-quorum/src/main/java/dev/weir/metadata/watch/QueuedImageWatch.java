// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.watch;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageWatchEvent.DropReason;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.Consumer;

/// An [ImageWatch] that buffers metadata changes in a bounded queue between the apply thread and
/// one reader.
///
/// A reader that falls more than [#MAX_EVENTS] events behind is dropped, because retaining all of
/// those images would use unbounded memory.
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

    /// Replaces all queued events with a snapshot, unless the image is older than `fromOffset`.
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

    /// Ends the watch, replacing all queued events with the reason.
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
