// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.limits.connection.ReceiveBufferLimiter;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

import org.jspecify.annotations.Nullable;

/// Counts a partly received HTTP/2 frame against the client's memory budget, and closes the
/// connection if the budget has no room for the frame.
///
/// Flow control applies only to complete frames, so it does not limit this memory. A frame is not
/// counted if its call has already reserved enough memory for it.
///
/// Not thread-safe: its state is confined to the connection's event loop.
final class IncompleteFrameLimiter extends ChannelInboundHandlerAdapter {

    private final Channel channel;
    private final MemoryBudget budget;
    private final Http2FrameScanner frames = new Http2FrameScanner();
    private final ReceiveBufferLimiter buffers;

    /// Null until the connection is admitted.
    private @Nullable MemoryBudget share;

    private boolean isShared;

    IncompleteFrameLimiter(Channel channel, MemoryBudget budget) {
        this.channel = channel;
        this.budget = budget;
        this.buffers = ReceiveBufferLimiter.install(channel, this::share, frames::missingBytes);
    }

    private @Nullable MemoryBudget share() {
        var owner = share == null ? ConnectionSlot.of(channel).inputOwner() : null;
        if (owner != null) {
            share = budget.forOwner(owner);
        }
        return share;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        frames.scan((ByteBuf) message);
        ctx.fireChannelRead(message);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        ctx.fireChannelReadComplete();
        if (isShared != ConnectionSlot.of(channel).isShared()) {
            isShared = !isShared;
            share = null;
            buffers.release();
        }
        int bytes = frames.incompleteBytes();
        boolean isCharged =
                bytes > 0
                        && bytes > PartialRequestLimiter.reservedBytes(channel, frames.streamId());
        // The start of the frame retains the whole buffer into which it was read.
        if (!buffers.update(isCharged ? (long) bytes + buffers.lastBufferBytes() : 0)) {
            // Bypasses the pipeline, because the HTTP/2 handler's close waits for open streams.
            channel.unsafe().close(channel.voidPromise());
        }
    }
}
