// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.security.authn.AuthenticationService;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/// Limits the bytes that an HTTP/2 client may send, and the streams that it may open, before it has
/// authenticated. Once the client is authenticated and its connection is accepted, this handler
/// removes itself from the Netty pipeline.
///
/// A client that reaches a limit is normally disconnected. Three kinds of legitimate client need
/// different treatment:
///
/// - A client may keep sending while its password or token is being checked. If it reaches a limit
///   during the check, the handler only pauses reading.
/// - Some clients, such as health probes, never authenticate. They get a GOAWAY before they reach a
///   limit, so that they can reconnect without losing a call.
/// - A proxy's first requests may all come from one failing client. The handler removes itself if
///   [ConnectionSlot#tryExempt] allows it.
///
/// Not thread-safe: its state is confined to the connection's event loop.
final class Http2LoginGate extends ChannelDuplexHandler {

    /// The bytes after which the client is asked to reconnect. They include the largest headers
    /// without a token.
    private static final int GO_AWAY_BYTES = 12 << 10;

    /// The further bytes that may be in transit by then.
    private static final int TRANSIT_BYTES = 12 << 10;

    private static final int MAX_STREAMS = 16;

    /// The limits are checked after each piece, because a few bytes suffice to open a stream.
    private static final int PIECE_BYTES = 128;

    /// The time in which the responses to earlier calls may close their streams.
    private static final long RETRY_DELAY_MS = 100;

    /// The time for the client to read its errors. Closing a socket with unread data resets the
    /// connection, which would discard them.
    private static final long CLOSE_DELAY_MS = 1_000;

    private final ConnectionSlot slot;
    private final GrpcHttp2ConnectionHandler http2;
    private final int goAwayBytes;

    /// At most one read of the socket.
    private final ArrayDeque<ByteBuf> held = new ArrayDeque<>();

    private @Nullable ChannelHandlerContext context;
    private int passedBytes;
    private int pendingLogins;
    private boolean isPassing;
    private boolean isPaused;
    private boolean isRetryScheduled;
    private boolean isGoAwaySent;
    private boolean isRefused;

    Http2LoginGate(ConnectionSlot slot, GrpcHttp2ConnectionHandler http2, boolean acceptsTokens) {
        this.slot = slot;
        this.http2 = http2;
        this.goAwayBytes =
                GO_AWAY_BYTES + (acceptsTokens ? AuthenticationService.MAX_TOKEN_BYTES : 0);
    }

    /// Tells the connection's gate, if it has one, that credentials are being checked.
    ///
    /// @return must be run on the event loop, after the outcome has been applied
    static Runnable onLoginStarted(Channel connection) {
        var gate = connection.pipeline().get(Http2LoginGate.class);
        if (gate == null) {
            return () -> {};
        }
        gate.pendingLogins++;
        return () -> {
            gate.pendingLogins--;
            gate.resume();
        };
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
        slot.onDeadline(this::goAway);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        discardHeld();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        var bytes = (ByteBuf) message;
        if (isRefused) {
            bytes.release();
        } else {
            held.add(bytes);
            pass();
        }
    }

    /// The HTTP/2 handler requests more input even if automatic reading is off.
    @Override
    public void read(ChannelHandlerContext ctx) {
        if (!isPaused) {
            ctx.read();
        }
    }

    private void resume() {
        if (!context().isRemoved()) {
            pass();
            context().fireChannelReadComplete();
        }
    }

    private void pass() {
        if (isPassing || isRefused) {
            return;
        }
        var ctx = context();
        isPassing = true;
        while (!held.isEmpty() && (isLifted() || !isAtLimit())) {
            ctx.fireChannelRead(slot.isCharged() ? held.remove() : takePiece());
        }
        isPassing = false;
        setPaused(!held.isEmpty());
        if (slot.isCharged()) {
            ctx.pipeline().remove(this);
        } else if (pendingLogins == 0) {
            if (passedBytes >= goAwayBytes) {
                goAway();
            }
            if (isPaused && !isRetryScheduled) {
                isRetryScheduled = true;
                var _ = ctx.executor().schedule(this::retry, RETRY_DELAY_MS, TimeUnit.MILLISECONDS);
            }
        }
    }

    private boolean isLifted() {
        return slot.isCharged()
                || ((passedBytes >= goAwayBytes || isAtLimit()) && slot.tryExempt());
    }

    private boolean isAtLimit() {
        return passedBytes >= goAwayBytes + TRANSIT_BYTES
                || http2.connection().numActiveStreams() > MAX_STREAMS;
    }

    /// Returns a copy, so that a piece does not retain the whole buffer.
    private ByteBuf takePiece() {
        var bytes = held.element();
        var piece = bytes.readBytes(Math.min(bytes.readableBytes(), PIECE_BYTES));
        if (!bytes.isReadable()) {
            held.remove().release();
        }
        passedBytes += piece.readableBytes();
        return piece;
    }

    private void retry() {
        isRetryScheduled = false;
        if (context().isRemoved() || isRefused) {
            return;
        }
        if (pendingLogins == 0 && !slot.isAdmitted() && isAtLimit() && !held.isEmpty()) {
            refuse();
        } else {
            resume();
        }
    }

    /// Starts gRPC's graceful shutdown of the connection. Calls in progress continue.
    private void goAway() {
        if (!isGoAwaySent) {
            isGoAwaySent = true;
            var _ = context().channel().close();
        }
    }

    /// Tells the client which calls have not been started, discards its further input, and closes
    /// the connection.
    private void refuse() {
        var ctx = context();
        isRefused = true;
        isGoAwaySent = true;
        slot.recordExcess();
        discardHeld();
        setPaused(false);
        var http2Context = ctx.pipeline().context(http2);
        if (http2Context != null) {
            var _ =
                    http2.goAway(
                            http2Context,
                            http2.connection().remote().lastStreamCreated(),
                            Http2Error.NO_ERROR.code(),
                            ByteBufUtil.writeAscii(ctx.alloc(), "unauthenticated_traffic"),
                            http2Context.newPromise());
            http2Context.flush();
        }
        Runnable close = slot::closeUnlessAdmitted;
        var _ = ctx.executor().schedule(close, CLOSE_DELAY_MS, TimeUnit.MILLISECONDS);
    }

    private void setPaused(boolean shouldPause) {
        if (isPaused != shouldPause) {
            isPaused = shouldPause;
            context().channel().config().setAutoRead(!shouldPause);
        }
    }

    private void discardHeld() {
        held.forEach(ByteBuf::release);
        held.clear();
    }

    private ChannelHandlerContext context() {
        return Objects.requireNonNull(context);
    }
}
