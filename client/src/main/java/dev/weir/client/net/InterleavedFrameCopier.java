// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;

/// Copies small HTTP/2 DATA frames out of the socket read buffer to limit memory use on connections
/// with many streams. gRPC retains the frames of a message until it is complete, and each frame
/// would otherwise keep a whole read buffer allocated, most of which belongs to other streams.
///
/// Not thread-safe: runs on the connection's event loop.
final class InterleavedFrameCopier extends Http2FrameListenerDecorator {

    private static final int MIN_STREAMS = 8;
    private static final int MAX_FRAME_BYTES = 64 << 10;

    private final Http2Connection connection;

    private InterleavedFrameCopier(Http2ConnectionDecoder decoder) {
        super(decoder.frameListener());
        this.connection = decoder.connection();
    }

    /// Wraps the decoder's current listener.
    static void install(Http2ConnectionDecoder decoder) {
        decoder.frameListener(new InterleavedFrameCopier(decoder));
    }

    @Override
    public int onDataRead(
            ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean isLast)
            throws Http2Exception {
        int sizeBytes = data.readableBytes();
        if (isLast || sizeBytes > MAX_FRAME_BYTES || connection.numActiveStreams() < MIN_STREAMS) {
            return super.onDataRead(ctx, streamId, data, padding, isLast);
        }
        var copy =
                ctx.alloc()
                        .ioBuffer(sizeBytes, sizeBytes)
                        .writeBytes(data, data.readerIndex(), sizeBytes);
        try {
            return super.onDataRead(ctx, streamId, copy, padding, false);
        } finally {
            copy.release();
        }
    }
}
