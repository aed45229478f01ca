// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Arrays;

/// Collects the bytes of one request. The array is never reused, because batches in it go to logs
/// and to other nodes without a copy.
///
/// **Threading:** the connection's event loop.
final class RequestFrame {

    /// The whole array is allocated only after this many bytes have arrived.
    private static final int MAX_INITIAL_BYTES = 1 << 20;

    private final int sizeBytes;
    private final int capacityBytes;
    private final RequestMemory memory;
    private final @Nullable OversizedProduceTrimmer oversized;
    private byte[] bytes;
    private int storedBytes;
    private int receivedBytes;
    private long waitStartMs;
    private int bytesAtWaitStart;

    /// @param apiKey the first two bytes of the request, which have been read already
    /// @param sizeBytes the length that the client announced
    /// @param capacityBytes the number of bytes to keep; below `sizeBytes` only for Produce
    /// @param memory holds `capacityBytes`
    RequestFrame(short apiKey, int sizeBytes, int capacityBytes, RequestMemory memory, long nowMs) {
        this.sizeBytes = sizeBytes;
        this.capacityBytes = capacityBytes;
        this.memory = memory;
        this.oversized =
                capacityBytes < sizeBytes ? new OversizedProduceTrimmer(capacityBytes) : null;
        this.waitStartMs = nowMs;
        this.bytes = new byte[Math.min(capacityBytes, MAX_INITIAL_BYTES)];
        ByteBuffer.wrap(bytes).putShort(apiKey);
        storedBytes = Short.BYTES;
        receivedBytes = Short.BYTES;
    }

    int sizeBytes() {
        return sizeBytes;
    }

    RequestMemory memory() {
        return memory;
    }

    /// The record of skipped batches; `null` if the request fit.
    @Nullable OversizedProduceTrimmer oversized() {
        return oversized;
    }

    /// Its bytes are awaited from now on; before, nobody took them.
    void startWaiting(long nowMs) {
        waitStartMs = nowMs;
        bytesAtWaitStart = receivedBytes;
    }

    /// Since when its bytes are awaited.
    long waitStartMs() {
        return waitStartMs;
    }

    /// Bytes that came since then.
    int bytesSinceWaitStart() {
        return receivedBytes - bytesAtWaitStart;
    }

    /// Consumes some or all of the bytes that belong to this request.
    ///
    /// @throws IllegalArgumentException if an oversized request cannot be shortened to fit
    void append(ByteBuf source) {
        if (storedBytes == capacityBytes) {
            throw new IllegalArgumentException(
                    "a request of " + sizeBytes + " bytes does not fit into " + capacityBytes);
        }
        if (storedBytes == bytes.length) {
            bytes = Arrays.copyOf(bytes, capacityBytes);
        }
        int needed = Math.min(sizeBytes - receivedBytes, bytes.length - storedBytes);
        int taken = Math.min(source.readableBytes(), needed);
        source.readBytes(bytes, storedBytes, taken);
        receivedBytes += taken;
        storedBytes += taken;
        if (oversized != null) {
            storedBytes = oversized.trim(bytes, storedBytes);
        }
    }

    boolean isComplete() {
        return receivedBytes == sizeBytes;
    }

    /// The request without its length, writable.
    ByteBuffer buffer() {
        return ByteBuffer.wrap(bytes, 0, storedBytes);
    }
}
