// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import java.nio.charset.StandardCharsets;

/// Builds the error reply for a client that connects to a TLS port without TLS. The reply depends
/// on the client's protocol, so that the client can show the cause to its user.
final class PlaintextReply {
    /// The record type of a TLS handshake, and so the first byte of every TLS connection.
    private static final byte HANDSHAKE_RECORD = 0x16;

    /// A fatal `unexpected_message` alert (RFC 8446, section 6).
    private static final byte[] TLS_ALERT = {0x15, 3, 3, 0, 2, 2, 10};

    private static final String HTTP_RESPONSE =
            """
            HTTP/1.1 400 Bad Request\r
            Content-Type: text/plain\r
            Connection: close\r
            \r
            This port requires TLS: use https://
            """;

    private PlaintextReply() {}

    /// Returns whether a connection that starts with these bytes, at least one, is not TLS.
    static boolean isPlaintext(ByteBuf first) {
        return first.getByte(first.readerIndex()) != HANDSHAKE_RECORD;
    }

    /// Returns the reply to a connection that starts with these bytes.
    static ByteBuf to(ByteBuf first) {
        var start =
                first.toString(
                        first.readerIndex(),
                        Math.min(first.readableBytes(), 4),
                        StandardCharsets.ISO_8859_1);
        if (start.charAt(0) < 0x10) {
            // Kafka's Java client would take an alert for the length of a response, and allocate
            // 336 MiB for it (KAFKA-4090).
            return Unpooled.EMPTY_BUFFER;
        }
        boolean isHttp1 = start.matches("[A-Z]{3}[A-Z ]") && !start.equals("PRI ");
        return isHttp1
                ? Unpooled.copiedBuffer(HTTP_RESPONSE, StandardCharsets.US_ASCII)
                : Unpooled.copiedBuffer(TLS_ALERT);
    }
}
