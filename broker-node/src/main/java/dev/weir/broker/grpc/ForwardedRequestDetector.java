// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.security.ClientAddress;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;

/// Marks the slot of a pending HTTP/2 connection as forwarded when a request has `X-Forwarded-For`,
/// and as draining after a GOAWAY. It inspects frames, because an invalid request reaches no
/// handler.
///
/// Not thread-safe: confined to the connection's event loop.
final class ForwardedRequestDetector extends Http2FrameListenerDecorator {

    private static final AsciiString FORWARDED_FOR =
            AsciiString.cached(ClientAddress.FORWARDED_FOR);

    private final ConnectionSlot slot;

    private ForwardedRequestDetector(Http2ConnectionHandler http2, ConnectionSlot slot) {
        super(http2.decoder().frameListener());
        this.slot = slot;
    }

    /// Starts watching a connection. Call it after adding the frame listeners that serve requests.
    static void install(Http2ConnectionHandler http2, ConnectionSlot slot) {
        http2.decoder().frameListener(new ForwardedRequestDetector(http2, slot));
        http2.connection()
                .addListener(
                        new Http2ConnectionAdapter() {
                            @Override
                            public void onGoAwaySent(
                                    int lastStreamId, long code, ByteBuf debugData) {
                                slot.markDraining();
                            }
                        });
    }

    /// Netty's decoder calls only this overload.
    @Override
    public void onHeadersRead(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean isExclusive,
            int padding,
            boolean isLast)
            throws Http2Exception {
        if (!slot.isAdmitted() && headers.get(FORWARDED_FOR) != null) {
            slot.markForwarded();
        }
        super.onHeadersRead(
                ctx, streamId, headers, dependency, weight, isExclusive, padding, isLast);
    }
}
