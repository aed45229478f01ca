// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import io.netty.buffer.ByteBuf;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;

/// Reads the SASL messages that follow `SaslHandshake` version 0, which have a length and no
/// header.
///
/// Not thread-safe: used only on the connection's event loop.
final class RawTokenReader {

    private final int maxBytes;
    private final ByteArrayOutputStream token = new ByteArrayOutputStream();
    private int sizeBytes;
    private int prefixBytes;

    RawTokenReader(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /// Consumes at least one byte, and none beyond the current message.
    ///
    /// @return the message, if it is complete now
    /// @throws IllegalArgumentException if its length is negative or too large
    byte @Nullable [] read(ByteBuf bytes) {
        while (prefixBytes < Integer.BYTES && bytes.isReadable()) {
            sizeBytes = sizeBytes << 8 | bytes.readUnsignedByte();
            prefixBytes++;
        }
        if (prefixBytes < Integer.BYTES) {
            return null;
        }
        if (sizeBytes < 0 || sizeBytes > maxBytes) {
            throw new IllegalArgumentException(
                    "invalid SASL message size of " + sizeBytes + " bytes");
        }
        var part = new byte[Math.min(bytes.readableBytes(), sizeBytes - token.size())];
        bytes.readBytes(part);
        token.writeBytes(part);
        if (token.size() < sizeBytes) {
            return null;
        }
        var complete = token.toByteArray();
        token.reset();
        sizeBytes = 0;
        prefixBytes = 0;
        return complete;
    }
}
