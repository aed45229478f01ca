// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.security.ClientAddress;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLException;

/// Guards the TLS handshake of one incoming connection, as a Netty handler between the socket and
/// the `SslHandler`. It detects plaintext clients by their first byte, and limits the time and
/// memory that the handshake may use. If the connection is refused, it reports the cause once.
///
/// Not thread-safe, except for [#evict]: its state is confined to the connection's event loop.
final class HandshakeGate extends ChannelDuplexHandler {
    /// How long a refused peer may keep sending. Closing a socket with unread data resets the
    /// connection, and the peer would then see that instead of the alert.
    private static final long LINGER_MS = 1_000;

    /// The maximum number of records without data in one window. They are key updates, each of
    /// which costs the event loop a key derivation and may require a reply. Real peers send a few a
    /// day.
    private static final int MAX_EMPTY_RECORDS = 100;

    private static final long EMPTY_RECORDS_WINDOW_NS = TimeUnit.MINUTES.toNanos(1);

    private enum State {
        AWAITING_FIRST_BYTE,
        HANDSHAKING,
        ESTABLISHED,
        /// Refused or closed. Further input is discarded.
        ENDED
    }

    private final TlsAcceptor acceptor;
    private final Channel channel;
    private final InetSocketAddress peer;
    private final Runnable onEstablished;
    private final TrickleDetector trickle = new TrickleDetector();
    private State state = State.AWAITING_FIRST_BYTE;
    private @Nullable ChannelHandlerContext context;
    private @Nullable Future<?> timeout;

    /// The handshake task that is queued or running. The socket is not read meanwhile, because the
    /// `SslHandler` would buffer the input without a limit.
    private @Nullable Runnable task;

    private boolean isLingering;
    private long decryptedRecords;
    private int incompleteRecordBytes;

    HandshakeGate(TlsAcceptor acceptor, Channel channel, Runnable onEstablished) {
        this.onEstablished = onEstablished;
        this.acceptor = acceptor;
        this.channel = channel;
        this.peer = (InetSocketAddress) ClientAddress.of(channel);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
        Runnable onTimeout = () -> abort(RefusalCause.HANDSHAKE_TIMEOUT);
        timeout =
                ctx.executor()
                        .schedule(onTimeout, acceptor.handshakeTimeoutMs(), TimeUnit.MILLISECONDS);
        acceptor.handshakes().addReplacing(peer.getAddress(), this).ifPresent(HandshakeGate::evict);
    }

    /// Returns the size of the record that the latest reads have left incomplete.
    int incompleteRecordBytes() {
        return incompleteRecordBytes;
    }

    /// Closes the connection because there are too many handshakes. Thread-safe.
    private void evict() {
        channel.eventLoop()
                .execute(
                        () -> {
                            if (state != State.ESTABLISHED) {
                                abort(RefusalCause.HANDSHAKE_LIMIT);
                            }
                        });
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        var bytes = (ByteBuf) message;
        if (state == State.AWAITING_FIRST_BYTE && bytes.isReadable()) {
            onFirstBytes(ctx, bytes);
        }
        switch (state) {
            case AWAITING_FIRST_BYTE, ENDED -> bytes.release();
            case HANDSHAKING -> ctx.fireChannelRead(bytes);
            case ESTABLISHED -> readEstablished(ctx, bytes);
        }
    }

    private void onFirstBytes(ChannelHandlerContext ctx, ByteBuf bytes) {
        if (!PlaintextReply.isPlaintext(bytes)) {
            state = State.HANDSHAKING;
            var ssl = new RecordCountingHandler();
            RecordBuffers.configure(ssl);
            ctx.pipeline().addAfter(ctx.name(), null, ssl);
            var sslName = ctx.pipeline().context(ssl).name();
            ctx.pipeline().addAfter(sslName, null, new PacedWriter(ctx));
            ctx.pipeline().addAfter(sslName, null, new SslObserver());
        } else if (acceptor.isPlaintextAccepted()) {
            state = State.ESTABLISHED;
            endHandshake();
            onEstablished.run();
            ctx.pipeline().remove(this);
        } else {
            state = State.ENDED;
            acceptor.refusals().record(RefusalCause.PLAINTEXT, peer);
            var _ = ctx.write(PlaintextReply.to(bytes));
            linger(ctx);
        }
    }

    private void readEstablished(ChannelHandlerContext ctx, ByteBuf bytes) {
        int sizeBytes = bytes.readableBytes();
        long decryptedBefore = decryptedRecords;
        ctx.fireChannelRead(bytes);
        if (decryptedRecords > decryptedBefore) {
            trickle.onComplete();
        } else if (trickle.onPiece(sizeBytes)) {
            abort(RefusalCause.SLOW_REQUEST);
        }
    }

    private void runTask(Runnable handshakeTask) {
        Runnable queued =
                new Runnable() {
                    @Override
                    public void run() {
                        try {
                            handshakeTask.run();
                        } finally {
                            channel.eventLoop().execute(() -> onTaskDone(this));
                        }
                    }
                };
        task = queued;
        channel.config().setAutoRead(false);
        acceptor.threads().execute(queued);
    }

    private void onTaskDone(Runnable done) {
        // The handshake has resumed by now, and may have started its next task.
        if (done.equals(task)) {
            task = null;
            channel.config().setAutoRead(true);
        }
    }

    @Override
    public void read(ChannelHandlerContext ctx) {
        if (task == null) {
            ctx.read();
        }
    }

    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        if (state == State.ENDED && channel.isActive()) {
            linger(ctx);
            channel.closeFuture().addListener(_ -> promise.trySuccess());
        } else {
            var _ = ctx.close(promise);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (state == State.AWAITING_FIRST_BYTE || state == State.HANDSHAKING) {
            acceptor.refusals().record(RefusalCause.CLOSED_BY_PEER, peer);
        }
        state = State.ENDED;
        endHandshake();
        if (task != null) {
            acceptor.threads().remove(task);
        }
        ctx.fireChannelInactive();
    }

    /// Sends what has been written, and closes the connection when the peer has closed it too.
    private void linger(ChannelHandlerContext ctx) {
        if (isLingering) {
            return;
        }
        isLingering = true;
        ctx.writeAndFlush(Unpooled.EMPTY_BUFFER)
                .addListener(
                        _ -> {
                            var _ = ((DuplexChannel) channel).shutdownOutput();
                        });
        channel.config().setAutoRead(true);
        var _ = ctx.executor().schedule(this::closeSocket, LINGER_MS, TimeUnit.MILLISECONDS);
    }

    private void abort(RefusalCause cause) {
        if (state != State.ENDED) {
            state = State.ENDED;
            acceptor.refusals().record(cause, peer);
        }
        closeSocket();
    }

    private void closeSocket() {
        var _ = Objects.requireNonNull(context).close();
    }

    private void endHandshake() {
        acceptor.handshakes().remove(peer.getAddress(), this);
        if (timeout != null) {
            timeout.cancel(false);
            timeout = null;
        }
    }

    /// The connection's `SslHandler`. With the JDK's engine, it decodes one record for each call.
    private final class RecordCountingHandler extends SslHandler {
        private long windowStartNs = System.nanoTime();
        private int emptyRecords;

        RecordCountingHandler() {
            super(acceptor.newEngine(), HandshakeGate.this::runTask);
            // The gate has its own timeout, which starts before the first byte.
            setHandshakeTimeoutMillis(0);
        }

        @Override
        protected void decode(ChannelHandlerContext ctx, ByteBuf input, List<Object> out)
                throws SSLException {
            if (emptyRecords > MAX_EMPTY_RECORDS) {
                input.skipBytes(input.readableBytes());
                return;
            }
            int readableBefore = input.readableBytes();
            long decryptedBefore = decryptedRecords;
            super.decode(ctx, input, out);
            if (state == State.ESTABLISHED
                    && decryptedRecords == decryptedBefore
                    && input.readableBytes() < readableBefore) {
                onEmptyRecord();
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
            if (state == State.ESTABLISHED
                    && actualReadableBytes() > 0
                    && internalBuffer().hasArray()) {
                // See HeapCumulator.
                channelRead(ctx, Unpooled.EMPTY_BUFFER);
            }
            incompleteRecordBytes = actualReadableBytes();
            super.channelReadComplete(ctx);
        }

        private void onEmptyRecord() {
            long nowNs = System.nanoTime();
            if (nowNs - windowStartNs > EMPTY_RECORDS_WINDOW_NS) {
                windowStartNs = nowNs;
                emptyRecords = 0;
            }
            if (++emptyRecords > MAX_EMPTY_RECORDS) {
                abort(RefusalCause.KEY_UPDATE_FLOOD);
            }
        }
    }

    /// Receives the results of the `SslHandler`, and keeps its exceptions from the protocols, which
    /// would log them as their own.
    private final class SslObserver extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            decryptedRecords++;
            ctx.fireChannelRead(message);
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (!(event instanceof SslHandshakeCompletionEvent completion)) {
                ctx.fireUserEventTriggered(event);
            } else if (state == State.HANDSHAKING && completion.isSuccess()) {
                state = State.ESTABLISHED;
                endHandshake();
                ServerTls.forbidRenegotiation(ctx.pipeline().get(SslHandler.class).engine());
                // From here on, the protocol decides when to read.
                task = null;
                channel.config().setAutoRead(true);
                onEstablished.run();
            } else if (state == State.HANDSHAKING) {
                // The SslHandler sends the alert and then closes the connection.
                state = State.ENDED;
                acceptor.tls().onHandshakeFailed(completion.cause(), peer);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
            var cause = failure instanceof DecoderException ? failure.getCause() : failure;
            if (state == State.HANDSHAKING) {
                state = State.ENDED;
                acceptor.tls().onHandshakeFailed(failure, peer);
                closeSocket();
            } else if (state == State.ESTABLISHED && cause instanceof SSLException) {
                abort(RefusalCause.INVALID_RECORD);
            } else if (state == State.ESTABLISHED) {
                ctx.fireExceptionCaught(failure);
            }
        }
    }
}
