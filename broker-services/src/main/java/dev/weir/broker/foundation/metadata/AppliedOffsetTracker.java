// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import java.util.ArrayList;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Tracks the offset of the last metadata image applied to this node's replicas, and lets callers
/// wait for an offset.
///
/// Thread-safe. Futures complete on the thread that calls [#advance].
public final class AppliedOffsetTracker {

    private final TreeMap<Long, CompletableFuture<Void>> waiting = new TreeMap<>();
    private long offset;

    /// Records that the image at `newOffset` has been applied.
    public void advance(long newOffset) {
        var reached = new ArrayList<CompletableFuture<Void>>();
        synchronized (waiting) {
            offset = Math.max(offset, newOffset);
            var due = waiting.headMap(offset, true);
            reached.addAll(due.values());
            due.clear();
        }
        reached.forEach(waiter -> waiter.complete(null));
    }

    /// Returns the highest applied offset.
    public long offset() {
        synchronized (waiting) {
            return offset;
        }
    }

    /// Returns a future that completes once the applied offset is at least `minOffset`. Each caller
    /// gets its own copy, so a timeout on it does not affect other callers.
    public CompletableFuture<Void> awaitAtLeast(long minOffset) {
        synchronized (waiting) {
            return offset >= minOffset
                    ? CompletableFuture.completedFuture(null)
                    : waiting.computeIfAbsent(minOffset, _ -> new CompletableFuture<>()).copy();
        }
    }
}
