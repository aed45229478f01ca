// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.gateway;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.net.PeerEncryption;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;

import org.jspecify.annotations.Nullable;

import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// Limits the TLS handshakes that a gateway, a node that relays client requests, has in progress
/// with each other node. Further connections wait for their turn before they connect.
///
/// A gateway opens connections for each of its clients. If all clients reconnected at once, an
/// unthrottled gateway would exceed the other node's `tls.handshakes.max.per.ip`. The other node
/// would then also refuse this node's replication and controller connections.
///
/// Thread-safe; never blocks.
final class HandshakeThrottle implements PeerEncryption {
    /// A quarter of the default `tls.handshakes.max.per.ip`.
    static final int MAX_HANDSHAKES = 64;

    /// A connection that has waited this long is closed, so that its requests are retried.
    static final long MAX_WAIT_MS = 2_000;

    private final PeerEncryption encryption;

    /// The nodes that have a handshake in progress.
    @GuardedBy("this")
    private final Map<OptionalInt, Handshakes> nodes = new HashMap<>();

    /// @param waiting the action that starts each waiting connection, oldest first
    private record Handshakes(Set<Connector> running, LinkedHashMap<Connector, Runnable> waiting) {}

    HandshakeThrottle(PeerEncryption encryption) {
        this.encryption = encryption;
    }

    @Override
    public ChannelHandler newHandler(OptionalInt nodeId) {
        return new Connector(nodeId);
    }

    /// Returns whether the connection may start now. Otherwise `start` runs when it is its turn.
    private synchronized boolean acquire(Connector connector, Runnable start) {
        var node =
                nodes.computeIfAbsent(
                        connector.nodeId,
                        _ -> new Handshakes(new HashSet<>(), new LinkedHashMap<>()));
        if (node.running().size() < MAX_HANDSHAKES) {
            node.running().add(connector);
            return true;
        }
        node.waiting().put(connector, start);
        return false;
    }

    /// Removes a connection, and returns the action that starts its successor. Idempotent.
    private synchronized Optional<Runnable> release(Connector connector) {
        var node = nodes.get(connector.nodeId);
        if (node == null) {
            return Optional.empty();
        }
        node.waiting().remove(connector);
        if (node.running().remove(connector) && !node.waiting().isEmpty()) {
            var next = node.waiting().pollFirstEntry();
            node.running().add(next.getKey());
            return Optional.of(next.getValue());
        }
        if (node.running().isEmpty()) {
            nodes.remove(connector.nodeId);
        }
        return Optional.empty();
    }

    /// Delays the connect of one connection. Confined to its event loop.
    private final class Connector extends ChannelDuplexHandler {
        private final OptionalInt nodeId;
        private boolean isWaiting;

        Connector(OptionalInt nodeId) {
            this.nodeId = nodeId;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            ctx.pipeline().addBefore(ctx.name(), null, encryption.newHandler(nodeId));
        }

        @Override
        public void connect(
                ChannelHandlerContext ctx,
                SocketAddress remote,
                @Nullable SocketAddress local,
                ChannelPromise promise) {
            Runnable connect =
                    () -> {
                        isWaiting = false;
                        if (!promise.isDone()) {
                            var _ = ctx.connect(remote, local, promise);
                        }
                    };
            if (acquire(this, () -> ctx.executor().execute(connect))) {
                connect.run();
            } else {
                isWaiting = true;
                Runnable giveUp = () -> closeIfWaiting(ctx);
                var _ = ctx.executor().schedule(giveUp, MAX_WAIT_MS, TimeUnit.MILLISECONDS);
            }
            ctx.channel().closeFuture().addListener(_ -> onClosed(promise));
        }

        private void closeIfWaiting(ChannelHandlerContext ctx) {
            if (isWaiting) {
                var _ = ctx.close();
            }
        }

        private void onClosed(ChannelPromise connected) {
            release(this).ifPresent(Runnable::run);
            if (isWaiting) {
                connected.tryFailure(new ClosedChannelException());
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof SslHandshakeCompletionEvent) {
                release(this).ifPresent(Runnable::run);
            }
            ctx.fireUserEventTriggered(event);
        }
    }
}
