// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.sun.net.httpserver.HttpHandler;

import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.net.ClientConnectionRegistry;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.net.ssl.SSLSession;

/// Serves the web console over HTTPS (HTTP/1) on the port that Kafka and gRPC clients use, with
/// that port's TLS configuration.
///
/// The console's handler runs directly on the browser's connection. Requests are not proxied over a
/// second connection, so the handler sees the browser's own address and certificate, and no other
/// process can forge them.
///
/// Thread-safe.
public final class BrowserProtocol implements ProtocolDetector.AlternateProtocol {

    /// The first four bytes of each HTTP method that a browser may send.
    private static final Set<Integer> METHODS =
            Stream.of("GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "PATC")
                    .map(
                            start ->
                                    ByteBuffer.wrap(start.getBytes(StandardCharsets.US_ASCII))
                                            .getInt())
                    .collect(Collectors.toUnmodifiableSet());

    /// The limit that users share. Super users, and connections that have not logged in, have their
    /// own limits.
    private static final int MAX_BROWSERS = 2 * HttpListener.MAX_CONNECTIONS;

    private final HttpHandler console;
    private final Function<Channel, @Nullable SSLSession> sessions;
    private final ConnectionRefusals refusals;
    private final Http1Rejection plaintext;

    @GuardedBy("this")
    private final FairShare browsers = new FairShare(MAX_BROWSERS);

    /// @param sessions returns a connection's TLS session, or null if it is plaintext
    public BrowserProtocol(
            ConsoleServer console,
            Function<Channel, @Nullable SSLSession> sessions,
            ConnectionRefusals refusals) {
        this.console = console::handle;
        this.sessions = sessions;
        this.refusals = refusals;
        this.plaintext = new Http1Rejection(refusals, "The console requires TLS: use https://");
    }

    @Override
    public boolean matches(int firstBytes) {
        return isHttp1(firstBytes);
    }

    static boolean isHttp1(int firstBytes) {
        return METHODS.contains(firstBytes);
    }

    @Override
    public ChannelHandler handler(Channel channel) {
        ClientConnectionRegistry.identifyProtocol(channel, "console");
        var session = sessions.apply(channel);
        if (session == null) {
            refusals.record(RefusalCause.PLAINTEXT, channel.remoteAddress());
            return plaintext.handler(channel);
        }
        var isCounted = new AtomicBoolean();
        return new BrowserConnection(
                channel,
                refusals,
                browser ->
                        BrowserExchange.serveAll(
                                browser, session, console, () -> tryCount(channel, isCounted)));
    }

    /// Counts a connection for its user, as soon as that is known. Returns false if the user has
    /// its share of the connections.
    private boolean tryCount(Channel channel, AtomicBoolean isCounted) {
        if (!(ConnectionSlot.principalOf(channel) instanceof Principal.User(var name))
                || isCounted.getAndSet(true)) {
            return true;
        }
        var owner = ResourceOwner.user(name);
        if (!tryAdd(owner, 1)) {
            refusals.record(RefusalCause.CONNECTION_LIMIT, channel.remoteAddress());
            return false;
        }
        channel.closeFuture().addListener(_ -> tryAdd(owner, -1));
        return true;
    }

    private synchronized boolean tryAdd(ResourceOwner owner, int change) {
        boolean fits = browsers.admits(owner, change);
        if (fits) {
            browsers.add(owner, change);
        }
        return fits;
    }
}
