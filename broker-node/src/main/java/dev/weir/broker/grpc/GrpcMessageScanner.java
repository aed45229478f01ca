// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import io.netty.buffer.ByteBuf;

/// Reads the length prefixes in the incoming bytes of a gRPC call, to tell how large the latest
/// message is and whether it has fully arrived. Positions are byte offsets from the start of the
/// call's data.
///
/// Not thread-safe.
final class GrpcMessageScanner {

    /// The compression flag and the length that precede each message.
    static final int PREFIX_BYTES = 5;

    private long receivedBytes;
    private long messageStart;
    private long messageEnd;
    private int prefixBytes;
    private int length;
    private long maxLength;

    /// Scans the readable bytes without consuming them.
    void scan(ByteBuf bytes) {
        long start = receivedBytes;
        receivedBytes += bytes.readableBytes();
        while (messageEnd + prefixBytes < receivedBytes) {
            int index = bytes.readerIndex() + (int) (messageEnd + prefixBytes - start);
            // The fifth shift drops the flag.
            length = length << 8 | bytes.getUnsignedByte(index);
            if (++prefixBytes == PREFIX_BYTES) {
                prefixBytes = 0;
                messageStart = messageEnd;
                messageEnd += PREFIX_BYTES + Integer.toUnsignedLong(length);
                maxLength = Math.max(maxLength, Integer.toUnsignedLong(length));
            }
        }
    }

    /// Returns the largest length in a prefix so far, in bytes.
    long maxLength() {
        return maxLength;
    }

    long receivedBytes() {
        return receivedBytes;
    }

    /// Returns whether the message that starts at `position` has a length but is incomplete.
    boolean isIncomplete(long position) {
        return position == messageStart && receivedBytes < messageEnd;
    }

    /// Returns the size of the latest message that has a length, including its prefix.
    long messageBytes() {
        return messageEnd - messageStart;
    }
}
