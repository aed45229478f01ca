// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.net.ClientConnectionRegistry;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.http.HttpApplication;
import dev.weir.broker.http.HttpConnection;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.util.AttributeKey;

import java.util.concurrent.CompletableFuture;

/// Serves the web console over HTTPS on the port that Kafka and gRPC clients use.
///
/// The console's handler runs directly on the browser's connection. Requests are not proxied over a
/// second connection, so the handler sees the browser's own address and certificate, and no other
/// process can forge them.
///
/// Thread-safe.
public final class ClientPortConsole implements HttpApplication<HttpConnection> {

    /// The connection limit that ordinary users share. Super users, and connections that have not
    /// logged in, have their own limits.
    private static final int MAX_BROWSERS = 2 * HttpListener.MAX_CONNECTIONS;

    private static final AttributeKey<Boolean> IS_COUNTED = AttributeKey.valueOf("weir-browser");

    private final ConsoleServer console;
    private final ConnectionRefusals refusals;

    @GuardedBy("this")
    private final FairShare browsers = new FairShare(MAX_BROWSERS);

    public ClientPortConsole(ConsoleServer console, ConnectionRefusals refusals) {
        this.console = console;
        this.refusals = refusals;
    }

    @Override
    public boolean accepts(HttpConnection connection, HttpRequest request) {
        return true;
    }

    @Override
    public CompletableFuture<Boolean> serve(HttpConnection connection, HttpRequest request) {
        var channel = connection.channel();
        ClientConnectionRegistry.identifyProtocol(channel, "console");
        if (connection.session() == null) {
            refusals.record(RefusalCause.PLAINTEXT, ClientAddress.of(channel));
            return connection.reject(400, "The console requires TLS: use https://");
        }
        if (!tryCount(channel)) {
            return connection.reject(503, HttpListener.TOO_MANY_CONNECTIONS);
        }
        return BrowserConnection.start(
                connection, browser -> BrowserExchange.serve(browser, request, console::handle));
    }

    /// Counts a connection for its user, if that is known. Returns false if the user already has
    /// its full share of the connections.
    private boolean tryCount(Channel channel) {
        if (!(ConnectionSlot.principalOf(channel) instanceof Principal.User(var name))
                || channel.attr(IS_COUNTED).getAndSet(true) != null) {
            return true;
        }
        var owner = ResourceOwner.user(name);
        if (!tryAdd(owner, 1)) {
            refusals.record(RefusalCause.CONNECTION_LIMIT, ClientAddress.of(channel));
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
