// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metadata;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// Delivers metadata images to a callback on a dedicated thread, so that a slow callback never
/// blocks the thread that applies metadata. If the callback falls behind, it receives only the
/// latest image.
public final class LatestImageDispatcher implements ImageListener, AutoCloseable {

    private final Consumer<ClusterImage> consumer;
    private final BiConsumer<String, Throwable> onFailure;
    private final AtomicReference<@Nullable ClusterImage> latest = new AtomicReference<>();
    private final Object signal = new Object();
    private final Thread thread;
    private boolean closed;

    /// @param consumer receives the latest image; may block
    /// @param onFailure called once if the consumer throws; no more images are delivered afterwards
    public LatestImageDispatcher(
            Consumer<ClusterImage> consumer, BiConsumer<String, Throwable> onFailure) {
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
        offer(image);
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        offer(image);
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

    private void offer(ClusterImage image) {
        latest.accumulateAndGet(image, LatestImageDispatcher::newer);
        synchronized (signal) {
            signal.notifyAll();
        }
    }

    private static ClusterImage newer(@Nullable ClusterImage waiting, ClusterImage offered) {
        return waiting != null && waiting.offset() > offered.offset() ? waiting : offered;
    }

    private void run() {
        try {
            while (awaitImage()) {
                var image = latest.getAndSet(null);
                if (image != null) {
                    consumer.accept(image);
                }
            }
        } catch (Throwable e) {
            // Catch errors too: otherwise heartbeats would continue and the node could still be
            // elected leader.
            onFailure.accept("the node failed to apply a metadata update: " + e, e);
        }
    }

    /// Waits for an image. Returns false if the dispatcher is closed.
    private boolean awaitImage() {
        synchronized (signal) {
            while (!closed && latest.get() == null) {
                try {
                    signal.wait();
                } catch (InterruptedException e) {
                    return false;
                }
            }
            return !closed;
        }
    }
}
