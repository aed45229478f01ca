// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.MemoryBudget;
import dev.weir.kafka.Api;
import dev.weir.turns.StreamTimers;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

/// Splits a connection's bytes into requests. It reads the length and the API key, and acquires the
/// request's memory from the budget for that API before it reads any further.
///
/// **Threading:** the connection's event loop.
final class FrameReader {

    private static final int PREFIX_BYTES = Integer.BYTES + Short.BYTES;

    /// The largest request other than Produce. Parsing multiplies its size.
    private static final int OTHER_BYTES_MAX = 8 << 20;

    /// The largest request other than Produce that does not wait behind larger ones.
    private static final int SMALL_BYTES_MAX = 4 << 10;

    private final KafkaContext context;
    private final OpenCall.Host host;
    private final Runnable onAdmitted;

    /// The length, followed by the API key.
    private long prefix;

    private int prefixBytes;
    private @Nullable Frame frame;
    private MemoryBudget.@Nullable Waiter waiter;
    private boolean isWaiting;
    private boolean isEnded;

    /// @param onAdmitted run when a request that had to wait for memory can be read
    FrameReader(KafkaContext context, OpenCall.Host host, Runnable onAdmitted) {
        this.context = context;
        this.host = host;
        this.onAdmitted = onAdmitted;
    }

    /// Whether the next request is waiting for memory.
    boolean isWaiting() {
        return isWaiting;
    }

    /// A request of which more is to come.
    @Nullable Frame begun() {
        return frame;
    }

    /// Consumes at least one byte, and none beyond the current request.
    ///
    /// @return the request, if it is complete now; the caller must release its memory
    @Nullable Frame take(ByteBuf bytes) {
        var current = frame;
        if (current == null) {
            takePrefix(bytes);
            return null;
        }
        try {
            current.take(bytes);
        } catch (IllegalArgumentException e) {
            host.disconnect("request", "a request that cannot be read: " + e);
            return null;
        }
        if (!current.isWhole()) {
            return null;
        }
        frame = null;
        return current;
    }

    private void takePrefix(ByteBuf bytes) {
        // The length is checked by itself: a client with a bad one may send nothing more.
        int end = prefixBytes < Integer.BYTES ? Integer.BYTES : PREFIX_BYTES;
        while (prefixBytes < end && bytes.isReadable()) {
            prefix = prefix << 8 | bytes.readUnsignedByte();
            prefixBytes++;
        }
        if (prefixBytes == PREFIX_BYTES) {
            begin((short) prefix, (int) (prefix >>> Short.SIZE));
            prefix = 0;
            prefixBytes = 0;
        } else if (prefixBytes == Integer.BYTES) {
            var _ = checkLength((int) prefix, OversizedProduce.REQUEST_BYTES_MAX);
        }
    }

    private boolean checkLength(int sizeBytes, int bytesMax) {
        boolean isValid = sizeBytes >= OpenCall.HEADER_BYTES_MIN && sizeBytes <= bytesMax;
        if (!isValid) {
            host.disconnect(
                    "request",
                    "a request has %d bytes, but must have %d to %d"
                            .formatted(sizeBytes, OpenCall.HEADER_BYTES_MIN, bytesMax));
        }
        return isValid;
    }

    private void begin(short apiKey, int sizeBytes) {
        if (apiKey != Api.PRODUCE.key() && !checkLength(sizeBytes, OTHER_BYTES_MAX)) {
            return;
        }
        int capacityBytes = Math.min(sizeBytes, context.frameBytesMax());
        var budget = context.budget(apiKey);
        var memory = new RequestMemory(budget, capacityBytes);
        boolean isSmall = apiKey != Api.PRODUCE.key() && sizeBytes <= SMALL_BYTES_MAX;
        if (isSmall ? budget.tryAcquireAhead(capacityBytes) : budget.tryAcquire(capacityBytes)) {
            frame = new Frame(apiKey, sizeBytes, capacityBytes, memory, StreamTimers.nowMs());
            return;
        }
        isWaiting = true;
        context.metrics().budgetWait();
        Runnable admitted = () -> admitLate(apiKey, sizeBytes, capacityBytes, memory);
        waiter = budget.await(capacityBytes, () -> host.later(admitted));
    }

    private void admitLate(short apiKey, int sizeBytes, int capacityBytes, RequestMemory memory) {
        if (isEnded) {
            memory.releaseAll();
            return;
        }
        isWaiting = false;
        frame = new Frame(apiKey, sizeBytes, capacityBytes, memory, StreamTimers.nowMs());
        onAdmitted.run();
    }

    /// The connection is gone.
    void end() {
        isEnded = true;
        if (waiter != null) {
            waiter.cancel();
        }
        if (frame != null) {
            frame.memory().releaseAll();
            frame = null;
        }
    }
}
