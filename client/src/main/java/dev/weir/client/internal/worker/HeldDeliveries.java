// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.worker;

import com.google.protobuf.ByteString;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/// The deliveries that a worker has received, and whose acknowledgements are not answered yet. They
/// outlive their [WorkerStream], because the next stream resumes them.
///
/// [#onAcknowledged] is thread-safe. All other methods belong to the worker's thread.
final class HeldDeliveries {

    private final Runnable wake;
    private final Set<DefaultDelivery> all = new LinkedHashSet<>();
    private final Queue<DefaultDelivery> unsent = new ConcurrentLinkedQueue<>();
    private volatile boolean isClosed;

    /// The token of the last stream that has started.
    ByteString resumeToken = ByteString.EMPTY;

    /// @param wake called on any thread when there is an acknowledgement to send
    HeldDeliveries(Runnable wake) {
        this.wake = wake;
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    List<DefaultDelivery> list() {
        return List.copyOf(all);
    }

    void add(DefaultDelivery delivery) {
        all.add(delivery);
    }

    void remove(DefaultDelivery delivery) {
        all.remove(delivery);
    }

    /// Queues a delivery's acknowledgement for the current or the next stream.
    void onAcknowledged(DefaultDelivery delivery) {
        unsent.add(delivery);
        if (isClosed) {
            failUnsent();
        }
        wake.run();
    }

    /// Removes and returns a delivery whose acknowledgement waits to be sent, if there is one.
    @Nullable DefaultDelivery nextUnsent() {
        return unsent.poll();
    }

    /// Fails the waiting acknowledgements, and all later ones.
    void close() {
        isClosed = true;
        failUnsent();
    }

    private void failUnsent() {
        for (var next = unsent.poll(); next != null; next = unsent.poll()) {
            next.failWithoutLock("the worker has stopped");
        }
    }
}
