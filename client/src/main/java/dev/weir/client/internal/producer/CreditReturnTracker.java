// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import java.util.ArrayDeque;
import java.util.Queue;

/// Tells an `acks=0` producer which of its requests have reached the broker. Such requests get no
/// response, but the broker returns flow-control credit for each byte that it reads, so the total
/// returned credit shows how many have arrived.
///
/// This matters because cancelling a stream discards the requests that are still in transit. The
/// stream's credit limits the number of pending requests. Thread-safe.
final class CreditReturnTracker {

    /// A request whose credit has not been returned yet.
    ///
    /// @param endBytes the total size of the stream's requests up to and including this one
    private record PendingRequest(long endBytes, Runnable onReceived) {}

    private final Queue<PendingRequest> pending = new ArrayDeque<>();
    private long sentBytes;
    private long returnedBytes;
    private boolean isClosed;

    /// Records a sent request.
    ///
    /// @param onReceived runs once, when the broker has received the request or the stream has
    ///   ended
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

    /// Records returned credit and completes the requests that it covers.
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

    /// Completes all pending requests, because the stream has ended.
    void close() {
        synchronized (this) {
            isClosed = true;
        }
        onCreditReturned(Long.MAX_VALUE / 2);
    }
}
