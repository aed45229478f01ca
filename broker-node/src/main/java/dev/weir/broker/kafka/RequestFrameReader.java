// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.MemoryBudget;
import dev.weir.kafka.KafkaApi;
import dev.weir.mailbox.StreamTimer;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

/// Splits the byte stream of a Kafka connection into requests. It reads the length and the API key,
/// and acquires the request's memory from the budget for that API before it reads any further.
///
/// Not thread-safe: used only on the connection's event loop.
final class RequestFrameReader {

    private static final int PREFIX_BYTES = Integer.BYTES + Short.BYTES;

    /// The largest request other than Produce. Parsing multiplies its size.
    private static final int MAX_NON_PRODUCE_BYTES = 8 << 20;

    /// The largest request other than Produce that does not wait behind larger ones.
    private static final int MAX_SMALL_BYTES = 4 << 10;

    private final KafkaListenerContext context;
    private final KafkaConnection host;
    private final Runnable onAdmitted;

    /// The length, followed by the API key.
    private long prefix;

    private int prefixBytes;
    private @Nullable RequestFrame frame;
    private MemoryBudget.@Nullable Waiter waiter;
    private boolean isWaiting;
    private boolean isEnded;

    /// Creates a reader.
    ///
    /// @param onAdmitted run when a request that had to wait for memory can be read
    RequestFrameReader(KafkaListenerContext context, KafkaConnection host, Runnable onAdmitted) {
        this.context = context;
        this.host = host;
        this.onAdmitted = onAdmitted;
    }

    /// Returns whether the next request is waiting for memory or for the client's quota.
    boolean isWaiting() {
        return isWaiting;
    }

    /// Returns the partially received request, or null if there is none.
    @Nullable RequestFrame partialFrame() {
        return frame;
    }

    /// Consumes at least one byte, and none beyond the current request.
    ///
    /// @return the request, if it is complete now; the caller must release its memory
    @Nullable RequestFrame read(ByteBuf bytes) {
        var current = frame;
        if (current == null) {
            readPrefix(bytes);
            return null;
        }
        try {
            current.append(bytes);
        } catch (IllegalArgumentException e) {
            host.disconnect("request", "cannot parse the request: " + e);
            return null;
        }
        if (!current.isComplete()) {
            return null;
        }
        frame = null;
        return current;
    }

    private void readPrefix(ByteBuf bytes) {
        // Validate the length before waiting for the API key, because a client that sent a bad
        // length may send nothing more.
        int end = prefixBytes < Integer.BYTES ? Integer.BYTES : PREFIX_BYTES;
        while (prefixBytes < end && bytes.isReadable()) {
            prefix = prefix << 8 | bytes.readUnsignedByte();
            prefixBytes++;
        }
        if (prefixBytes == PREFIX_BYTES) {
            startFrame((short) prefix, (int) (prefix >>> Short.SIZE));
            prefix = 0;
            prefixBytes = 0;
        } else if (prefixBytes == Integer.BYTES) {
            var _ = checkLength((int) prefix, OversizedProduceTrimmer.MAX_REQUEST_BYTES);
        }
    }

    private boolean checkLength(int sizeBytes, int maxBytes) {
        boolean isValid = sizeBytes >= InFlightRequest.MIN_HEADER_BYTES && sizeBytes <= maxBytes;
        if (!isValid) {
            host.disconnect(
                    "request",
                    "invalid request size of %d bytes; it must be between %d and %d"
                            .formatted(sizeBytes, InFlightRequest.MIN_HEADER_BYTES, maxBytes));
        }
        return isValid;
    }

    private void startFrame(short apiKey, int sizeBytes) {
        if (apiKey != KafkaApi.PRODUCE.key() && !checkLength(sizeBytes, MAX_NON_PRODUCE_BYTES)) {
            return;
        }
        if (apiKey == KafkaApi.PRODUCE.key()
                && context.quotas().isActive()
                && !host.throttle().tryReadProduce(() -> onQuotaAvailable(apiKey, sizeBytes))) {
            isWaiting = true;
            return;
        }
        var budget = context.budget(apiKey);
        var login = host.login();
        if (login != null && login.isRestricted()) {
            if (sizeBytes > ConnectionLogin.MAX_REQUEST_BYTES) {
                login.refuseOversized();
                return;
            }
            budget = login.budget();
        }
        int capacityBytes = Math.min(sizeBytes, context.maxFrameBytes());
        var memory = new RequestMemoryTracker(budget, capacityBytes);
        boolean isSmall = apiKey != KafkaApi.PRODUCE.key() && sizeBytes <= MAX_SMALL_BYTES;
        if (isSmall ? budget.tryAcquireAhead(capacityBytes) : budget.tryAcquire(capacityBytes)) {
            frame = new RequestFrame(apiKey, sizeBytes, capacityBytes, memory, StreamTimer.nowMs());
            return;
        }
        isWaiting = true;
        context.metrics().budgetWait();
        Runnable admitted = () -> onMemoryGranted(apiKey, sizeBytes, capacityBytes, memory);
        waiter = budget.await(capacityBytes, () -> host.execute(admitted));
    }

    private void onQuotaAvailable(short apiKey, int sizeBytes) {
        isWaiting = false;
        startFrame(apiKey, sizeBytes);
        onAdmitted.run();
    }

    private void onMemoryGranted(
            short apiKey, int sizeBytes, int capacityBytes, RequestMemoryTracker memory) {
        if (isEnded) {
            memory.releaseAll();
            return;
        }
        isWaiting = false;
        frame = new RequestFrame(apiKey, sizeBytes, capacityBytes, memory, StreamTimer.nowMs());
        onAdmitted.run();
    }

    /// Releases the memory of a partial request and stops waiting for memory.
    void close() {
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
