// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import java.util.LinkedHashSet;
import java.util.Set;

/// Batches outgoing replication messages, in the same way as `TCP_CORK`. While a thread processes
/// an incoming frame (one gRPC message that covers many partitions), the responses are held back
/// and then sent together in one frame.
///
/// Not thread-safe: each thread has its own instance.
final class FrameCork {

    private static final ThreadLocal<FrameCork> CURRENT = ThreadLocal.withInitial(FrameCork::new);

    private final Set<FrameOutbox> held = new LinkedHashSet<>();
    private boolean corked;

    private FrameCork() {}

    /// Returns the current thread's instance.
    static FrameCork current() {
        return CURRENT.get();
    }

    /// Starts holding back outboxes until [#flush] or [#end].
    void begin() {
        corked = true;
    }

    /// Holds back `outbox` if corked and returns whether it did. If so, the caller leaves the
    /// sending to the flush.
    boolean tryHold(FrameOutbox outbox) {
        if (corked) {
            held.add(outbox);
        }
        return corked;
    }

    /// Drains the outboxes that were held back.
    void flush() {
        if (held.isEmpty()) {
            return;
        }
        var outboxes = held.toArray(FrameOutbox[]::new);
        held.clear();
        for (var outbox : outboxes) {
            outbox.drain();
        }
    }

    /// Drains the outboxes that were held back and stops corking.
    void end() {
        corked = false;
        flush();
    }
}
