// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpHandler;

import dev.weir.broker.admission.ConnectionAdmission;
import dev.weir.broker.admission.ConnectionSlot;
import dev.weir.broker.metrics.ConnectionRefusals;
import dev.weir.broker.metrics.RefusalCause;
import dev.weir.broker.net.ClientConnectionRegistry;
import dev.weir.broker.net.ProtocolDetector;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.net.ssl.SSLSession;

/// Serves the console to HTTP/1 clients of the client listener, over that listener's TLS.
///
/// The console's handler runs directly on the browser's connection. There is no second connection,
/// so it sees the browser's own address and certificate, and no other process can forge them.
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

    /// Leaves room for the connections that have not logged in, which have their own limit.
    private static final int MAX_BROWSERS =
            HttpListener.MAX_CONNECTIONS + ConnectionAdmission.MAX_PENDING;

    private final HttpHandler console;
    private final Function<Channel, @Nullable SSLSession> sessions;
    private final ConnectionRefusals refusals;
    private final AtomicInteger browsers = new AtomicInteger();

    /// @param sessions returns a connection's TLS session, or null if it is plaintext
    public BrowserProtocol(
            ConsoleServer console,
            Function<Channel, @Nullable SSLSession> sessions,
            ConnectionRefusals refusals) {
        this.console = console::handle;
        this.sessions = sessions;
        this.refusals = refusals;
    }

    @Override
    public boolean matches(int firstBytes) {
        return METHODS.contains(firstBytes);
    }

    @Override
    public ChannelHandler handler(Channel channel) {
        ClientConnectionRegistry.identifyProtocol(channel, "console");
        int browserCount = browsers.incrementAndGet();
        channel.closeFuture().addListener(_ -> browsers.decrementAndGet());
        var session = sessions.apply(channel);
        if (session == null) {
            refusals.record(RefusalCause.PLAINTEXT, channel.remoteAddress());
            return new BrowserConnection(
                    channel,
                    refusals,
                    browser -> browser.reject(400, "The console requires TLS: use https://"));
        }
        if (browserCount > MAX_BROWSERS && !ConnectionSlot.of(channel).isSuperUser()) {
            refusals.record(RefusalCause.CONNECTION_LIMIT, channel.remoteAddress());
            return new BrowserConnection(
                    channel,
                    refusals,
                    browser -> browser.reject(503, HttpListener.TOO_MANY_CONNECTIONS));
        }
        return new BrowserConnection(
                channel, refusals, browser -> BrowserExchange.serveAll(browser, session, console));
    }
}
