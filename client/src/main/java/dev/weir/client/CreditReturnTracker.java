// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.ArrayDeque;
import java.util.Queue;

/// Which requests of a stream its node has taken, where it answers none of them: it gives their
/// bytes back as credit, which comes to the same in sum. A stream that is cancelled before drops
/// what is still on its way.
///
/// The stream's credit bounds what waits here. Any thread.
final class CreditReturnTracker {

    /// @param endBytes sum of the stream's requests up to this one
    private record PendingRequest(long endBytes, Runnable onReceived) {}

    private final Queue<PendingRequest> pending = new ArrayDeque<>();
    private long sentBytes;
    private long returnedBytes;
    private boolean isClosed;

    /// A request goes out.
    ///
    /// @param onReceived run once, when the node has it or the stream is over
    void onSent(int sizeBytes, Runnable onReceived) {
        synchronized (this) {
            if (!isClosed) {
                sentBytes += sizeBytes;
                pending.add(new PendingRequest(sentBytes, onReceived));
                return;
            }
        }
        onReceived.run();
    }

    /// The node gave credit back.
    void onCreditReturned(long creditBytes) {
        var done = new ArrayDeque<PendingRequest>();
        synchronized (this) {
            returnedBytes += creditBytes;
            for (var next = pending.peek();
                    next != null && next.endBytes <= returnedBytes;
                    next = pending.peek()) {
                done.add(pending.remove());
            }
        }
        done.forEach(request -> request.onReceived.run());
    }

    /// The stream is over: nothing more is heard of what was sent.
    void close() {
        synchronized (this) {
            isClosed = true;
        }
        onCreditReturned(Long.MAX_VALUE / 2);
    }
}
