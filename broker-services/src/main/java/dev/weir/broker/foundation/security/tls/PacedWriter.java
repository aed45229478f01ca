// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.CoalescingBufferQueue;

import java.nio.channels.ClosedChannelException;

/// Passes a connection's output to Netty's `SslHandler` only as fast as the socket can send it.
///
/// By itself, the `SslHandler` encrypts all pending output at each flush. Encrypting a large fetch
/// response in one step would block the event loop and copy the whole response into direct memory.
/// The node's memory limits do not count that encrypted copy, which stays in memory for as long as
/// the client does not read.
///
/// This class instead queues the output unencrypted. Queued bytes still count towards the memory
/// limits and the channel's write buffer watermarks.
///
/// Not thread-safe: its state is confined to the connection's event loop.
final class PacedWriter extends ChannelDuplexHandler {
    /// The amount that is encrypted for one system call: 16 full records.
    static final int CHUNK_BYTES = 16 * RecordBuffers.RECORD_BYTES;

    /// Nothing is encrypted while this much waits for the socket.
    static final int MAX_UNSENT_BYTES = 64 << 10;

    /// Nor while this many chunks do, so that tiny responses are combined into larger records.
    private static final int MAX_UNSENT_CHUNKS = 16;

    /// After this many chunks, the event loop serves its other connections.
    private static final int MAX_CHUNKS_PER_RUN = 8;

    private final ChannelHandlerContext socket;
    private final CoalescingBufferQueue queue;
    private int unsentBytes;
    private int unsentChunks;
    private boolean isDraining;
    private boolean isDrainScheduled;

    /// @param socket the context of a handler between the `SslHandler` and the socket
    PacedWriter(ChannelHandlerContext socket) {
        this.socket = socket;
        this.queue = new CoalescingBufferQueue(socket.channel(), 4, true);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf bytes && ctx.channel().isActive()) {
            queue.add(bytes, promise);
        } else {
            var _ = ctx.write(message, promise);
        }
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
        if (ctx.channel().isActive()) {
            drain(ctx);
        } else {
            ctx.flush();
        }
    }

    private void drain(ChannelHandlerContext ctx) {
        if (isDraining) {
            return;
        }
        isDraining = true;
        try {
            for (int chunks = 0; canSend(); chunks++) {
                if (chunks == MAX_CHUNKS_PER_RUN) {
                    drainLater(ctx);
                    return;
                }
                sendChunk(ctx);
            }
        } finally {
            isDraining = false;
        }
    }

    private boolean canSend() {
        return !queue.isEmpty()
                && unsentBytes < MAX_UNSENT_BYTES
                && unsentChunks < MAX_UNSENT_CHUNKS;
    }

    private void sendChunk(ChannelHandlerContext ctx) {
        var promise = ctx.newPromise();
        var chunk = queue.remove(CHUNK_BYTES, promise);
        int sizeBytes = chunk.readableBytes();
        unsentBytes += sizeBytes;
        unsentChunks++;
        promise.addListener(
                written -> {
                    unsentBytes -= sizeBytes;
                    unsentChunks--;
                    if (!written.isSuccess()) {
                        // The stream has a gap, for example where a mapped file was unreadable.
                        var _ = socket.close();
                    } else if (!isDraining && canSend()) {
                        // This may run inside the SslHandler, which must not be entered again.
                        drainLater(ctx);
                    }
                });
        var _ = ctx.writeAndFlush(chunk, promise);
    }

    private void drainLater(ChannelHandlerContext ctx) {
        if (!isDrainScheduled) {
            isDrainScheduled = true;
            ctx.executor()
                    .execute(
                            () -> {
                                isDrainScheduled = false;
                                drain(ctx);
                            });
        }
    }

    /// Drops unsent output, as closing a plaintext connection does. If the socket is full, it does
    /// not wait to send TLS's `close_notify` either.
    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        discard(ctx);
        var _ = (unsentChunks > 0 && !isDraining ? socket : ctx).close(promise);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        discard(ctx);
        ctx.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        discard(ctx);
    }

    private void discard(ChannelHandlerContext ctx) {
        if (!queue.isEmpty()) {
            queue.releaseAndFailAll(ctx, new ClosedChannelException());
        }
    }
}
