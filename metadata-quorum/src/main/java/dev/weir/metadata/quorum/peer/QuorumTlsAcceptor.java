// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.metadata.quorum.peer.QuorumTls.Refusal;

import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiationEvent;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.ProtocolNegotiationEvent;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFutureListener;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandshakeCompletionEvent;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;
import org.apache.ratis.thirdparty.io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Performs the TLS handshake of each incoming connection on the metadata quorum's Raft port.
/// Unless the port is configured to accept plaintext too, no byte reaches the HTTP/2 implementation
/// before the peer has authenticated as a node of the cluster.
///
/// This class replaces the TLS support of the Raft library, Apache Ratis, which can neither accept
/// plaintext and TLS on one port nor report refused connections. It uses the internals of the gRPC
/// version that Ratis bundles, so retest it with each Ratis upgrade.
///
/// Thread-safe.
final class QuorumTlsAcceptor implements InternalProtocolNegotiator.ProtocolNegotiator {
    /// The maximum number of unfinished handshakes. Beyond it the oldest one of the busiest address
    /// is closed rather than the newest refused, so that idle connections cannot lock voters out.
    private static final int MAX_HANDSHAKES = 256;

    /// Bounds the input that the `SslHandler` buffers while a handshake task waits.
    private static final int MAX_HANDSHAKE_BYTES = 64 << 10;

    private static final long IDLE_THREAD_TIMEOUT_S = 30;
    private static final byte HANDSHAKE_RECORD = 22;

    /// A fatal `unexpected_message` alert, from which a plaintext peer learns that TLS is required.
    private static final byte[] ALERT = {21, 3, 3, 0, 2, 2, 10};

    private final QuorumTls tls;
    private final InternalProtocolNegotiator.ProtocolNegotiator http2 =
            InternalProtocolNegotiators.serverPlaintext();

    /// The unfinished handshakes, oldest first.
    @GuardedBy("itself")
    private final Map<ChannelHandlerContext, InetAddress> pending = new LinkedHashMap<>();

    /// Runs the cryptography of handshakes, which must not delay Raft's heartbeats on the event
    /// loops. Its queue holds at most one task for each unfinished handshake.
    private final ThreadPoolExecutor tasks =
            new ThreadPoolExecutor(
                    0,
                    1,
                    IDLE_THREAD_TIMEOUT_S,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(),
                    Thread.ofPlatform().daemon().name("weir-tls-quorum").factory());

    private QuorumTlsAcceptor(QuorumTls tls) {
        this.tls = tls;
    }

    static void install(NettyServerBuilder builder, QuorumTls tls) {
        builder.protocolNegotiator(new QuorumTlsAcceptor(tls));
    }

    @Override
    public AsciiString scheme() {
        return AsciiString.of("https");
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
        return new Handshake(connection);
    }

    @Override
    public void close() {
        http2.close();
    }

    /// Registers a handshake, and returns the one that must make room for it, if any.
    private Optional<ChannelHandlerContext> addPending(
            ChannelHandlerContext added, InetAddress address) {
        synchronized (pending) {
            pending.put(added, address);
            if (pending.size() <= MAX_HANDSHAKES) {
                return Optional.empty();
            }
            var counts =
                    pending.values().stream()
                            .collect(Collectors.groupingBy(each -> each, Collectors.counting()));
            var most = Collections.max(counts.values());
            var oldest =
                    pending.entrySet().stream()
                            .filter(each -> most.equals(counts.get(each.getValue())))
                            .map(Map.Entry::getKey)
                            .findFirst();
            oldest.ifPresent(pending::remove);
            return oldest;
        }
    }

    /// Handles one connection until it is refused or passed on to gRPC. Confined to its event loop.
    private final class Handshake extends ChannelInboundHandlerAdapter {
        private final GrpcHttp2ConnectionHandler connection;
        private ProtocolNegotiationEvent negotiation =
                InternalProtocolNegotiationEvent.getDefault();
        private InetSocketAddress peer = new InetSocketAddress(0);
        private final InputLimit inputLimit = new InputLimit();
        private @Nullable Runnable task;
        private @Nullable Future<?> timeout;
        private @Nullable SslHandler ssl;
        private boolean isRefused;

        Handshake(GrpcHttp2ConnectionHandler connection) {
            this.connection = connection;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            if (ctx.channel().remoteAddress() instanceof InetSocketAddress remote) {
                peer = remote;
            }
            timeout =
                    ctx.executor()
                            .schedule(
                                    () -> userEventTriggered(ctx, new Refusal.TimedOut()),
                                    tls.handshakeTimeoutMs(),
                                    TimeUnit.MILLISECONDS);
            addPending(ctx, peer.getAddress())
                    .ifPresent(
                            oldest ->
                                    oldest.pipeline()
                                            .fireUserEventTriggered(new Refusal.Evicted()));
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            if (timeout != null) {
                timeout.cancel(false);
            }
            if (task != null) {
                tasks.remove(task);
            }
            synchronized (pending) {
                pending.remove(ctx);
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            var bytes = (ByteBuf) message;
            if (isRefused || !bytes.isReadable()) {
                ReferenceCountUtil.release(bytes);
            } else if (bytes.getByte(bytes.readerIndex()) == HANDSHAKE_RECORD) {
                ssl = newSslHandler();
                ctx.pipeline()
                        .addBefore(ctx.name(), null, inputLimit)
                        .addBefore(ctx.name(), null, ssl)
                        .fireChannelRead(bytes);
            } else if (tls.acceptsPlaintext()) {
                accept(ctx);
                ctx.pipeline().fireChannelRead(bytes);
            } else {
                bytes.release();
                report(new Refusal.Plaintext());
                var _ =
                        ctx.writeAndFlush(Unpooled.wrappedBuffer(ALERT))
                                .addListener(ChannelFutureListener.CLOSE);
            }
        }

        private SslHandler newSslHandler() {
            var engine = tls.newServerEngine();
            engine.setHandshakeApplicationProtocolSelector(
                    (_, offered) -> offered.contains("h2") ? "h2" : "");
            var handler =
                    new SslHandler(
                            engine,
                            next -> {
                                task = next;
                                tasks.execute(next);
                            });
            handler.setHandshakeTimeoutMillis(0);
            return handler;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            switch (event) {
                case ProtocolNegotiationEvent start -> negotiation = start;
                case SslHandshakeCompletionEvent done when done.isSuccess() -> accept(ctx);
                // The SslHandler closes the connection after it has sent its alert.
                case SslHandshakeCompletionEvent done -> onFailure(done.cause());
                case Refusal refusal -> {
                    report(refusal);
                    var _ = ctx.close();
                }
                default -> ctx.fireUserEventTriggered(event);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            onFailure(cause);
            var _ = ctx.close();
        }

        /// Ignores peers that merely disconnect, as failure detectors and cancelled calls do.
        private void onFailure(Throwable cause) {
            if (ssl != null && !(cause instanceof ClosedChannelException)) {
                report(new Refusal.HandshakeFailed(cause));
            }
            isRefused = true;
        }

        private void report(Refusal refusal) {
            if (!isRefused) {
                isRefused = true;
                tls.onRefused(peer, refusal);
            }
        }

        private void accept(ChannelHandlerContext ctx) {
            if (isRefused) {
                return;
            }
            var attributes =
                    InternalProtocolNegotiationEvent.getAttributes(negotiation).toBuilder();
            if (ssl != null) {
                ctx.pipeline().remove(inputLimit);
                attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, ssl.engine().getSession());
            }
            ctx.pipeline().replace(this, null, http2.newHandler(connection));
            ctx.fireUserEventTriggered(
                    InternalProtocolNegotiationEvent.withAttributes(
                            negotiation, attributes.build()));
        }
    }

    /// Ends a handshake that has received too many bytes.
    private static final class InputLimit extends ChannelInboundHandlerAdapter {
        private long receivedBytes;

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            var bytes = (ByteBuf) message;
            receivedBytes += bytes.readableBytes();
            if (receivedBytes > MAX_HANDSHAKE_BYTES) {
                bytes.release();
                ctx.fireUserEventTriggered(new Refusal.Evicted());
            } else {
                ctx.fireChannelRead(bytes);
            }
        }
    }
}
