// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.gateway;

import dev.weir.broker.foundation.error.InternalErrors;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.net.NonBlockingResolverGroup;
import dev.weir.broker.foundation.net.PeerUnavailableException;
import dev.weir.broker.service.gateway.GatewaySession.Exchange;
import dev.weir.common.Endpoint;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// A TCP connection over which this node relays one client's requests to another node's internal
/// listener. Requests are length-prefixed, and responses arrive in request order. A large response
/// is read only after memory has been reserved for it.
///
/// Not thread-safe: confined to the event loop of the client's connection.
final class PeerConnection extends ChannelInboundHandlerAdapter {

    private static final int CONNECT_TIMEOUT_MS = 2_000;

    /// The time that a closed client's last requests have to reach the node.
    private static final int DRAIN_TIMEOUT_MS = 5_000;

    /// Responses up to this size need no lease: there are few per connection, and they must not
    /// wait behind the records of other clients.
    private static final int MAX_UNCOUNTED_BYTES = 16 << 10;

    private static final int MAX_RESPONSE_BYTES = 1 << 30;

    private final int nodeId;
    private final Channel channel;
    private final ArrayDeque<Pending<?>> pending = new ArrayDeque<>();
    private final ArrayDeque<ByteBuf> inbound = new ArrayDeque<>();
    private boolean isConnected;
    private boolean isDraining;
    private boolean isClosed;

    // The response that is being read.
    private int length;
    private int lengthBytes;
    private FetchMemoryLimiter.@Nullable Lease lease;
    private @Nullable ByteBuf body;

    private record Pending<T>(Exchange<T> exchange, CompletableFuture<T> result) {

        /// Returns whether the caller has taken ownership of the response.
        boolean complete(ByteBuffer bytes, Runnable release) {
            return !result.isDone() && result.complete(exchange.decoder().apply(bytes, release));
        }
    }

    /// Starts connecting. Requests are queued until the connection is established.
    ///
    /// @param encryption the connection's TLS handler, or null for plaintext
    /// @param greeting the frame of the first request, whose response is ignored
    PeerConnection(
            int nodeId,
            Endpoint address,
            Bootstrap bootstrap,
            @Nullable ChannelHandler encryption,
            List<ByteBuf> greeting) {
        this.nodeId = nodeId;
        var connecting =
                bootstrap
                        .resolver(NonBlockingResolverGroup.INSTANCE)
                        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                        .handler(encryption == null ? this : behind(encryption))
                        .connect(address.host(), address.port());
        channel = connecting.channel();
        // Without a file descriptor, the channel has no event loop and must not be used.
        isClosed = !channel.isRegistered();
        // With TLS, no request can have reached the node before the end of the handshake.
        connecting.addListener(
                done -> {
                    if (encryption == null || !done.isSuccess()) {
                        onConnected(done.isSuccess());
                    }
                });
        // Cancelled at once, so that it does not keep an otherwise unused connection open.
        write(new Exchange<>(greeting, _ -> true, null, (_, _) -> true)).cancel(false);
    }

    private ChannelHandler behind(ChannelHandler encryption) {
        return new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel connection) {
                connection.pipeline().addLast(encryption, PeerConnection.this);
            }
        };
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake) {
            onConnected(handshake.isSuccess());
        }
    }

    private void onConnected(boolean isSuccess) {
        if (isSuccess) {
            isConnected = true;
            channel.flush();
        } else {
            close("cannot connect");
        }
    }

    boolean isClosed() {
        return isClosed;
    }

    /// See [GatewaySession#send].
    <T> CompletableFuture<T> send(Exchange<T> exchange) {
        var result = write(exchange);
        var _ = result.whenComplete((_, _) -> closeIfUnused());
        return result;
    }

    private <T> CompletableFuture<T> write(Exchange<T> exchange) {
        if (isClosed) {
            return exchange.reject(nodeId, "cannot connect");
        }
        var result = new CompletableFuture<T>();
        pending.add(new Pending<>(exchange, result));
        for (var part : exchange.request()) {
            var _ = channel.write(part, channel.voidPromise());
        }
        if (isConnected) {
            channel.flush();
        }
        return result;
    }

    /// Closes the connection once its requests have completed, because a producer with `acks=0` may
    /// disconnect before they have been relayed.
    void drain() {
        isDraining = true;
        closeIfUnused();
        if (!isClosed) {
            var _ =
                    channel.eventLoop()
                            .schedule(
                                    () -> close("timeout"),
                                    DRAIN_TIMEOUT_MS,
                                    TimeUnit.MILLISECONDS);
        }
    }

    /// Closes the connection if only cancelled requests remain, which would delay later ones.
    private void closeIfUnused() {
        if (pending.isEmpty()
                ? isDraining
                : pending.stream().allMatch(each -> each.result.isDone())) {
            close("the response is no longer needed");
        }
    }

    private void close(String reason) {
        if (isClosed) {
            return;
        }
        isClosed = true;
        var _ = channel.close();
        inbound.forEach(ByteBuf::release);
        inbound.clear();
        release(body, lease);
        for (var next = pending.poll(); next != null; next = pending.poll()) {
            next.result.completeExceptionally(
                    new PeerUnavailableException(nodeId, reason, isConnected));
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        close("the connection was closed");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        // The TLS handler wraps its exceptions.
        if (isConnected
                && !(cause instanceof IOException || cause.getCause() instanceof IOException)) {
            var _ = InternalErrors.logAndConvert("a request relayed to node " + nodeId, cause);
        }
        close("the connection failed");
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (isClosed) {
            ((ByteBuf) message).release();
        } else {
            inbound.add((ByteBuf) message);
            read();
        }
    }

    private void read() {
        for (var bytes = inbound.peek(); bytes != null && !isWaiting(); bytes = inbound.peek()) {
            if (body != null && !body.isWritable()) {
                complete(body);
            } else if (body == null && lengthBytes == Integer.BYTES) {
                allocate();
            } else if (!bytes.isReadable()) {
                inbound.remove().release();
            } else if (body == null) {
                length = length << 8 | bytes.readUnsignedByte();
                lengthBytes++;
            } else {
                body.writeBytes(bytes, Math.min(bytes.readableBytes(), body.writableBytes()));
            }
        }
        channel.config().setAutoRead(!isWaiting());
    }

    private boolean isWaiting() {
        return lease != null && lease.isWaiting();
    }

    private void allocate() {
        var exchange = pending.element().exchange;
        var leases = exchange.leases();
        if (length <= 0 || length > MAX_RESPONSE_BYTES || !exchange.reserve().test(length)) {
            close("cannot accept a response of " + length + " bytes");
        } else if (leases == null || length <= MAX_UNCOUNTED_BYTES) {
            body = Unpooled.buffer(length, length);
        } else {
            lease = lease == null ? leases.get() : lease;
            if (lease.tryAdd(length)) {
                body = channel.alloc().directBuffer(length, length);
            } else {
                // An empty read resumes inside the pipeline, which handles exceptions.
                lease.await(
                        length,
                        () ->
                                channel.eventLoop()
                                        .execute(
                                                () ->
                                                        channel.pipeline()
                                                                .fireChannelRead(
                                                                        Unpooled.EMPTY_BUFFER)));
            }
        }
    }

    private void complete(ByteBuf frame) {
        var memory = lease;
        body = null;
        lease = null;
        length = 0;
        lengthBytes = 0;
        var request = pending.remove();
        try {
            if (request.complete(frame.nioBuffer(), () -> release(frame, memory))) {
                return;
            }
        } catch (RuntimeException malformed) {
            request.result.completeExceptionally(malformed);
        }
        release(frame, memory);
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
}
