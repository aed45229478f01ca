// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;

import org.jspecify.annotations.Nullable;

import java.util.function.BiConsumer;

/// Delivers metadata images to a callback on a dedicated thread, so that a slow callback never
/// blocks the thread that applies metadata. If the callback falls behind, it receives only the
/// latest image.
public final class LatestImageDispatcher implements ImageListener, AutoCloseable {

    private record Update(ClusterImage image, ChangeScope scope) {}

    private final BiConsumer<ClusterImage, ChangeScope> consumer;
    private final BiConsumer<String, Throwable> onFailure;

    private final Object signal = new Object();
    private final Thread thread;

    @GuardedBy("signal")
    private @Nullable ClusterImage latest;

    @GuardedBy("signal")
    private ChangeScope scope = new ChangeScope();

    @GuardedBy("signal")
    private boolean closed;

    /// @param consumer receives the latest image, and what has changed since the previous one; may
    ///   block
    /// @param onFailure called once if the consumer throws; no more images are delivered afterwards
    public LatestImageDispatcher(
            BiConsumer<ClusterImage, ChangeScope> consumer,
            BiConsumer<String, Throwable> onFailure) {
        this.consumer = consumer;
        this.onFailure = onFailure;
        this.thread = new Thread(this::run, "weir-metadata-feed");
        thread.setDaemon(true);
    }

    /// Starts the dispatcher thread.
    public void start() {
        thread.start();
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        synchronized (signal) {
            scope = ChangeScope.everything();
            offer(image);
        }
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        synchronized (signal) {
            scope.add(image, delta);
            offer(image);
        }
    }

    /// Stops the dispatcher, waiting for the consumer to finish the current image.
    @Override
    public void close() {
        synchronized (signal) {
            closed = true;
            signal.notifyAll();
        }
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @GuardedBy("signal")
    private void offer(ClusterImage image) {
        if (latest == null || latest.offset() <= image.offset()) {
            latest = image;
        }
        signal.notifyAll();
    }

    private void run() {
        try {
            for (var update = take(); update != null; update = take()) {
                consumer.accept(update.image(), update.scope());
            }
        } catch (Throwable e) {
            // Catch errors too: otherwise heartbeats would continue and the node could still be
            // elected leader.
            onFailure.accept("the node failed to apply a metadata update: " + e, e);
        }
    }

    /// Waits for an image. Returns null if the dispatcher is closed.
    private @Nullable Update take() {
        synchronized (signal) {
            while (!closed && latest == null) {
                try {
                    signal.wait();
                } catch (InterruptedException e) {
                    return null;
                }
            }
            var update = closed || latest == null ? null : new Update(latest, scope);
            latest = null;
            scope = new ChangeScope();
            return update;
        }
    }
}
