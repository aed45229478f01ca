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
final class Frame {

    /// The whole array is allocated only after this many bytes have arrived.
    private static final int FIRST_BYTES_MAX = 1 << 20;

    private final int sizeBytes;
    private final int capacityBytes;
    private final RequestMemory memory;
    private final @Nullable OversizedProduce oversized;
    private byte[] bytes;
    private int storedBytes;
    private int receivedBytes;
    private long awaitedMs;
    private int countThen;

    /// @param apiKey the first two bytes of the request, which have been read already
    /// @param sizeBytes the length that the client announced
    /// @param capacityBytes the number of bytes to keep; below `sizeBytes` only for Produce
    /// @param memory holds `capacityBytes`
    Frame(short apiKey, int sizeBytes, int capacityBytes, RequestMemory memory, long nowMs) {
        this.sizeBytes = sizeBytes;
        this.capacityBytes = capacityBytes;
        this.memory = memory;
        this.oversized = capacityBytes < sizeBytes ? new OversizedProduce(capacityBytes) : null;
        this.awaitedMs = nowMs;
        this.bytes = new byte[Math.min(capacityBytes, FIRST_BYTES_MAX)];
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
    @Nullable OversizedProduce oversized() {
        return oversized;
    }

    /// Its bytes are awaited from now on; before, nobody took them.
    void await(long nowMs) {
        awaitedMs = nowMs;
        countThen = receivedBytes;
    }

    /// Since when its bytes are awaited.
    long awaitedMs() {
        return awaitedMs;
    }

    /// Bytes that came since then.
    int cameBytes() {
        return receivedBytes - countThen;
    }

    /// Consumes some or all of the bytes that belong to this request.
    ///
    /// @throws IllegalArgumentException if an oversized request cannot be shortened to fit
    void take(ByteBuf arrived) {
        if (storedBytes == capacityBytes) {
            throw new IllegalArgumentException(
                    "a request of " + sizeBytes + " bytes does not fit into " + capacityBytes);
        }
        if (storedBytes == bytes.length) {
            bytes = Arrays.copyOf(bytes, capacityBytes);
        }
        int wanted = Math.min(sizeBytes - receivedBytes, bytes.length - storedBytes);
        int taken = Math.min(arrived.readableBytes(), wanted);
        arrived.readBytes(bytes, storedBytes, taken);
        receivedBytes += taken;
        storedBytes += taken;
        if (oversized != null) {
            storedBytes = oversized.shorten(bytes, storedBytes);
        }
    }

    boolean isWhole() {
        return receivedBytes == sizeBytes;
    }

    /// The request without its length, writable.
    ByteBuffer buffer() {
        return ByteBuffer.wrap(bytes, 0, storedBytes);
    }
}
