// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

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

    /// `FAILED_PRECONDITION` for a gRPC call that a proxy has forwarded over HTTP/1. Most gRPC
    /// clients would not show the body of an HTTP error.
    private static final String GRPC_RESPONSE =
            """
            HTTP/1.1 200 OK\r
            content-type: application/grpc\r
            grpc-status: 9\r
            grpc-message: this port requires TLS and HTTP/2: configure the proxy to use both; \
            if it also offers HTTP/1, set client.tls.prefer.http2=true on the node\r
            weir-reason: HTTP2_REQUIRED\r
            content-length: 0\r
            connection: close\r
            \r
            """;

    private static final int MAX_INSPECTED_BYTES = 8 << 10;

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
                ? Unpooled.copiedBuffer(
                        isGrpc(first) ? GRPC_RESPONSE : HTTP_RESPONSE, StandardCharsets.US_ASCII)
                : Unpooled.copiedBuffer(TLS_ALERT);
    }

    private static boolean isGrpc(ByteBuf request) {
        int sizeBytes = Math.min(request.readableBytes(), MAX_INSPECTED_BYTES);
        return request.toString(request.readerIndex(), sizeBytes, StandardCharsets.ISO_8859_1)
                .toLowerCase(Locale.ROOT)
                .contains("\ncontent-type: application/grpc");
    }
}
