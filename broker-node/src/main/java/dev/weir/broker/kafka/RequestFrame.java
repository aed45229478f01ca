// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Arrays;

/// Accumulates the bytes of one Kafka request as they arrive, in an array that grows with them and
/// not with the announced size. The array is never reused, because its batches are passed to logs
/// and to other nodes without a copy.
///
/// Writing the network buffers to the log file without first copying them into an array is
/// untested. In a profile of warmed-up nodes, the copies between the socket and the file took 8% of
/// the CPU time, including the zeroing of their arrays.
///
/// Not thread-safe: used only on the connection's event loop.
final class RequestFrame {

    /// The array is not divided into steps below this size.
    private static final int MIN_DIVIDED_BYTES = 256;

    /// Up to this size, the array grows in large steps, so that ordinary requests are hardly
    /// copied.
    static final int MAX_ORDINARY_BYTES = 2 << 20;

    private static final int ORDINARY_GROWTH_FACTOR = 8;

    private final int sizeBytes;
    private final int capacityBytes;
    private final RequestMemoryTracker memory;
    private final @Nullable OversizedProduceTrimmer oversized;
    private byte[] bytes;
    private int storedBytes;
    private int receivedBytes;

    /// Creates a frame.
    ///
    /// @param apiKey the first two bytes of the request, which have already been read
    /// @param sizeBytes the length that the client announced
    /// @param capacityBytes the number of bytes to keep; below `sizeBytes` only for Produce
    /// @param memory must be charged for [#arrayBytesFor] before each [#append]
    RequestFrame(short apiKey, int sizeBytes, int capacityBytes, RequestMemoryTracker memory) {
        this.sizeBytes = sizeBytes;
        this.capacityBytes = capacityBytes;
        this.memory = memory;
        this.oversized =
                capacityBytes < sizeBytes ? new OversizedProduceTrimmer(capacityBytes) : null;
        this.bytes = new byte[Short.BYTES];
        ByteBuffer.wrap(bytes).putShort(apiKey);
        storedBytes = Short.BYTES;
        receivedBytes = Short.BYTES;
    }

    int sizeBytes() {
        return sizeBytes;
    }

    RequestMemoryTracker memory() {
        return memory;
    }

    /// Returns the trimmer that tracks skipped batches, or null if the request fits.
    @Nullable OversizedProduceTrimmer oversized() {
        return oversized;
    }

    int receivedBytes() {
        return receivedBytes;
    }

    /// Returns the number of bytes that fit without growing the array.
    int freeBytes() {
        return Math.min(bytes.length - storedBytes, sizeBytes - receivedBytes);
    }

    /// Returns the size that the array has after `source` has been appended: at most eight times
    /// the bytes that have arrived, or twice as many if it is large. The steps are fractions of the
    /// final size, so the last one copies no more than such a fraction.
    int arrayBytesFor(ByteBuf source) {
        if (storedBytes < bytes.length) {
            return bytes.length;
        }
        long arrivedBytes = (long) storedBytes + source.readableBytes();
        int size = capacityBytes;
        while (size > MIN_DIVIDED_BYTES) {
            int smaller = size / (size > MAX_ORDINARY_BYTES ? 2 : ORDINARY_GROWTH_FACTOR);
            if (smaller < arrivedBytes) {
                break;
            }
            size = smaller;
        }
        return size;
    }

    /// Consumes some or all of the bytes that belong to this request.
    ///
    /// @throws IllegalArgumentException if an oversized request cannot be shortened to fit
    void append(ByteBuf source) {
        if (storedBytes == capacityBytes) {
            throw new IllegalArgumentException(
                    "a request of "
                            + sizeBytes
                            + " bytes does not fit into the buffer of "
                            + capacityBytes
                            + " bytes");
        }
        if (storedBytes == bytes.length) {
            bytes = Arrays.copyOf(bytes, arrayBytesFor(source));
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

    /// Returns a writable view of the request, without its length prefix.
    ByteBuffer buffer() {
        return ByteBuffer.wrap(bytes, 0, storedBytes);
    }
}
