// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.kafka.protocol.KafkaApi;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

import java.util.Objects;

/// Splits the byte stream of a Kafka connection into requests. It reads the length and the API key,
/// and then acquires memory from the budget for that API as the request's bytes arrive. A client
/// that only announces a size therefore holds none.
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
    private @Nullable RequestFrameCharge charge;
    private boolean isProduce;
    private boolean isWaiting;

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

    /// Returns whether a request has started to arrive, and does not wait for memory.
    boolean isReceiving() {
        return frame != null && !isWaiting;
    }

    /// Returns the number of bytes for which the current request has memory.
    int expectedBytes() {
        return frame == null ? 0 : frame.freeBytes();
    }

    /// Returns whether others wait for the memory of the current request.
    boolean isDelayingOthers() {
        return charge != null && charge.isDelayingOthers();
    }

    /// Returns whether the current request is too slow; see [RequestFrameCharge#checkArrival].
    boolean checkArrival() {
        if (frame == null || charge == null) {
            return false;
        }
        boolean mayMove = isProduce && !context.isInternal();
        return charge.checkArrival(
                frame.receivedBytes(),
                mayMove ? context.slowRequests().forOwner(host.owner()) : null);
    }

    /// Consumes at least one byte, and none beyond the current request, unless it must wait for
    /// memory.
    ///
    /// @return the request, if it is complete now; the caller must release its memory
    @Nullable RequestFrame read(ByteBuf bytes) {
        var current = frame;
        if (current == null) {
            readPrefix(bytes);
            return null;
        }
        if (!acquireMemory(current.arrayBytesFor(bytes))) {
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
        charge = null;
        return current;
    }

    private boolean acquireMemory(int arrayBytes) {
        var current = Objects.requireNonNull(charge);
        if (current.tryGrowTo(arrayBytes)) {
            return true;
        }
        isWaiting = true;
        context.metrics().budgetWait();
        current.awaitGrowthTo(arrayBytes, host::execute, this::onMemoryGranted);
        return false;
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
        var login = host.login();
        if (login != null && !login.mayRead(apiKey, sizeBytes)) {
            return;
        }
        isProduce = apiKey == KafkaApi.PRODUCE.key();
        if (!isProduce
                && !checkLength(
                        sizeBytes, Math.min(MAX_NON_PRODUCE_BYTES, context.maxFrameBytes()))) {
            return;
        }
        if (context.quotas().isActive()
                && !host.throttle().tryRead(apiKey, () -> onQuotaAvailable(apiKey, sizeBytes))) {
            isWaiting = true;
            return;
        }
        var budget = context.budget(apiKey).forOwner(host.owner());
        if (login != null && login.isRestricted()) {
            budget = login.budget();
        }
        int capacityBytes = Math.min(sizeBytes, context.maxFrameBytes());
        boolean isSmall = !isProduce && sizeBytes <= MAX_SMALL_BYTES;
        var started = new RequestFrameCharge(budget, capacityBytes, isSmall);
        charge = started;
        frame = new RequestFrame(apiKey, sizeBytes, capacityBytes, started.memory());
    }

    private void onQuotaAvailable(short apiKey, int sizeBytes) {
        isWaiting = false;
        startFrame(apiKey, sizeBytes);
        onAdmitted.run();
    }

    private void onMemoryGranted() {
        isWaiting = false;
        onAdmitted.run();
    }

    /// Releases the memory of a partial request and stops waiting for memory.
    void close() {
        if (charge != null) {
            charge.cancel();
            charge = null;
            frame = null;
        }
    }
}
