// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.limits.FetchMemoryLimiter;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/// A Netty handler that splits the byte stream from another node into length-prefixed Kafka
/// responses and emits each as a [Response]. A large response is read only after memory has been
/// reserved for it; reading is paused until then.
///
/// Not thread-safe: confined to the connection's event loop.
final class UpstreamResponseDecoder extends ChannelInboundHandlerAdapter {

    /// Responses up to this size need no lease: there are few per connection, and they must not
    /// wait behind the records of other clients.
    private static final int MAX_UNCOUNTED_BYTES = 16 << 10;

    private static final int MAX_RESPONSE_BYTES = 1 << 30;

    /// A response frame without its length prefix.
    ///
    /// @param release must be run once, when the bytes are no longer used
    record Response(ByteBuffer bytes, Runnable release) {}

    private final @Nullable Supplier<FetchMemoryLimiter.Lease> leases;
    private final IntPredicate reserve;
    private final ArrayDeque<ByteBuf> inbound = new ArrayDeque<>();
    private int length;
    private int lengthBytes;
    private FetchMemoryLimiter.@Nullable Lease lease;
    private @Nullable ByteBuf body;

    /// Creates a decoder.
    ///
    /// @param leases supplies memory leases; `null` if the responses carry no records, in which
    ///   case they need not be released
    /// @param reserve used if `leases` is `null`: reserves memory for a response of the given
    ///   length and returns whether it fits
    UpstreamResponseDecoder(
            @Nullable Supplier<FetchMemoryLimiter.Lease> leases, IntPredicate reserve) {
        this.reserve = reserve;
        this.leases = leases;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        inbound.add((ByteBuf) message);
        read(ctx);
    }

    private void read(ChannelHandlerContext ctx) {
        for (var bytes = inbound.peek(); bytes != null && !isWaiting(); bytes = inbound.peek()) {
            if (body != null && !body.isWritable()) {
                complete(ctx, body);
            } else if (body == null && lengthBytes == Integer.BYTES) {
                allocate(ctx);
            } else if (!bytes.isReadable()) {
                inbound.remove().release();
            } else if (body == null) {
                length = length << 8 | bytes.readUnsignedByte();
                lengthBytes++;
            } else {
                body.writeBytes(bytes, Math.min(bytes.readableBytes(), body.writableBytes()));
            }
        }
        ctx.channel().config().setAutoRead(!isWaiting());
    }

    private boolean isWaiting() {
        return lease != null && lease.isWaiting();
    }

    private void allocate(ChannelHandlerContext ctx) {
        if (length <= 0 || length > MAX_RESPONSE_BYTES) {
            throw new IllegalArgumentException("invalid response length: " + length + " bytes");
        }
        if (leases == null && !reserve.test(length)) {
            throw new IllegalStateException("no memory for a response of " + length + " bytes");
        }
        if (leases == null || length <= MAX_UNCOUNTED_BYTES) {
            body = Unpooled.buffer(length, length);
            return;
        }
        if (lease == null) {
            lease = leases.get();
        }
        if (lease.tryAdd(length)) {
            body = ctx.alloc().directBuffer(length, length);
        } else {
            lease.await(length, () -> ctx.executor().execute(() -> read(ctx)));
        }
    }

    private void complete(ChannelHandlerContext ctx, ByteBuf frame) {
        var memory = lease;
        body = null;
        lease = null;
        length = 0;
        lengthBytes = 0;
        ctx.fireChannelRead(new Response(frame.nioBuffer(), () -> release(frame, memory)));
    }

    private static void release(
            @Nullable ByteBuf bytes, FetchMemoryLimiter.@Nullable Lease memory) {
        if (bytes != null) {
            bytes.release();
        }
        if (memory != null) {
            memory.close();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        inbound.forEach(ByteBuf::release);
        inbound.clear();
        release(body, lease);
        body = null;
        lease = null;
    }
}
