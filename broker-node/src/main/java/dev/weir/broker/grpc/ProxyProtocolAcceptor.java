// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.config.AddressRange;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.tls.FairShareLimiter;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Reads the client's address from the header that a trusted TCP proxy sends before any other byte
/// (HAProxy's "The PROXY protocol", versions 1 and 2).
///
/// The header is required from trusted addresses. If it were optional, the clients of a proxy that
/// does not send it could send their own. It is never read from other addresses.
///
/// Thread-safe.
final class ProxyProtocolAcceptor {

    private static final long TIMEOUT_S = 10;
    private static final int MAX_WAITING = 1_024;

    /// The limit for the optional fields of version 2, which are ignored.
    private static final int MAX_TLV_BYTES = 2 << 10;

    private final List<AddressRange> trusted;
    private final ConnectionRefusals refusals;

    /// The connections without a complete header, which no other limit counts yet.
    private final FairShareLimiter<HeaderReceiver> waiting =
            new FairShareLimiter<>(MAX_WAITING, MAX_WAITING);

    /// Gives gRPC calls the client's address instead of the proxy's.
    static final class AddressFilter extends ServerTransportFilter {
        @Override
        public Attributes transportReady(Attributes transport) {
            var channel = Objects.requireNonNull(transport.get(ProtocolDetector.CHANNEL));
            return transport.toBuilder()
                    .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, ClientAddress.of(channel))
                    .build();
        }
    }

    ProxyProtocolAcceptor(List<AddressRange> trusted, ConnectionRefusals refusals) {
        this.trusted = List.copyOf(trusted);
        this.refusals = refusals;
        refusals.register(RefusalCause.PROXY_HEADER);
    }

    /// Determines the [ClientAddress] of a new connection, or closes it. Event loop only.
    ///
    /// @param onIdentified run before the client's first byte is passed on; may add handlers at the
    ///   start of the pipeline
    void accept(Channel connection, Runnable onIdentified) {
        if (!(connection.remoteAddress() instanceof InetSocketAddress peer)
                || trusted.stream().noneMatch(range -> range.contains(peer.getAddress()))) {
            onIdentified.run();
            return;
        }
        var receiver = new HeaderReceiver(connection, peer, onIdentified);
        var decoder =
                new HAProxyMessageDecoder(MAX_TLV_BYTES) {
                    @Override
                    public void channelRead(ChannelHandlerContext ctx, Object bytes)
                            throws Exception {
                        super.channelRead(ctx, bytes);
                        // After the header, the decoder removes itself and passes on the rest.
                        if (ctx.isRemoved()) {
                            receiver.finish();
                        }
                    }
                };
        connection.pipeline().addFirst(decoder, receiver);
        waiting.addReplacing(peer.getAddress(), receiver)
                .ifPresent(evicted -> evicted.channel.eventLoop().execute(evicted::refuse));
    }

    /// Receives a header, and the bytes that were read with it. Confined to the event loop.
    private final class HeaderReceiver extends ChannelInboundHandlerAdapter {
        private final Channel channel;
        private final InetSocketAddress proxy;
        private final Runnable onIdentified;
        private final Future<?> timeout;
        private @Nullable ByteBuf rest;
        private boolean isEnded;

        HeaderReceiver(Channel channel, InetSocketAddress proxy, Runnable onIdentified) {
            this.channel = channel;
            this.proxy = proxy;
            this.onIdentified = onIdentified;
            this.timeout = channel.eventLoop().schedule(this::refuse, TIMEOUT_S, TimeUnit.SECONDS);
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (!(message instanceof HAProxyMessage header)) {
                rest = (ByteBuf) message;
                return;
            }
            try {
                // A proxy's own connections, such as health checks, name no client.
                var protocol = header.proxiedProtocol();
                if (protocol == HAProxyProxiedProtocol.TCP4
                        || protocol == HAProxyProxiedProtocol.TCP6) {
                    var host = InetAddress.ofLiteral(header.sourceAddress());
                    ClientAddress.set(channel, new InetSocketAddress(host, header.sourcePort()));
                }
            } finally {
                header.release();
            }
        }

        void finish() {
            if (!channel.isOpen()) {
                return;
            }
            var bytes = rest;
            rest = null;
            channel.pipeline().remove(this);
            onIdentified.run();
            if (bytes != null && channel.isOpen()) {
                channel.pipeline().fireChannelRead(bytes);
            } else if (bytes != null) {
                bytes.release();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            // Port checks reset their connections, which is not worth a warning.
            if (cause instanceof IOException) {
                channel.unsafe().close(channel.voidPromise());
            } else {
                refuse();
            }
        }

        private void refuse() {
            if (!isEnded) {
                isEnded = true;
                refusals.record(RefusalCause.PROXY_HEADER, proxy);
                channel.unsafe().close(channel.voidPromise());
            }
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            isEnded = true;
            timeout.cancel(false);
            waiting.remove(proxy.getAddress(), this);
            if (rest != null) {
                rest.release();
            }
        }
    }
}
