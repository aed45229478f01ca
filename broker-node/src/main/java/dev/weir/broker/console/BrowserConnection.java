// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.http.HttpConnection;
import dev.weir.broker.http.HttpTransport;
import dev.weir.common.limits.ResourceOwner;

import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;

import javax.net.ssl.SSLSession;

/// Provides blocking reads and writes on an [HttpConnection], for the handlers of the console and
/// the metrics endpoint, which run on virtual threads. An interrupt closes the connection.
final class BrowserConnection {
    private static final Logger LOG = LoggerFactory.getLogger(BrowserConnection.class);

    private final HttpConnection http;

    /// The work of a serving thread.
    interface Task {
        /// Returns whether the connection can serve another request.
        boolean serve(BrowserConnection connection) throws IOException;
    }

    private BrowserConnection(HttpConnection http) {
        this.http = http;
    }

    /// Runs a task on a new virtual thread, and closes the connection unless the task returns true.
    static CompletableFuture<Boolean> start(HttpConnection http, Task task) {
        var result = new CompletableFuture<Boolean>();
        var connection = new BrowserConnection(http);
        Thread.ofVirtual().name("weir-browser").start(() -> result.complete(connection.run(task)));
        return result;
    }

    private boolean run(Task task) {
        boolean isReusable = false;
        try {
            isReusable = task.serve(this);
        } catch (IOException _) {
            // The browser has disconnected or timed out.
        } catch (RuntimeException e) {
            LOG.warn("Failed to handle an HTTP request", e);
        } finally {
            if (!isReusable) {
                http.close();
            }
        }
        return isReusable;
    }

    BooleanSupplier isOpen() {
        return http.isOpen();
    }

    @Nullable SSLSession session() {
        return http.session();
    }

    /// Charges the current request to its user. The connection is closed if it does not fit.
    void chargeTo(ResourceOwner owner) {
        http.channel().eventLoop().execute(() -> http.tryChargeTo(owner));
    }

    ConnectionSlot slot() {
        return ConnectionSlot.of(http.channel());
    }

    InetSocketAddress remoteAddress() {
        return (InetSocketAddress) ClientAddress.of(http.channel());
    }

    InetSocketAddress localAddress() {
        return (InetSocketAddress) http.channel().localAddress();
    }

    HttpRequest nextRequest() throws IOException {
        return await(http.nextRequest());
    }

    HttpTransport.Body nextBody() throws IOException {
        return await(http.nextBody());
    }

    void send(HttpObject message) throws IOException {
        var _ = await(http.send(message));
    }

    void reject(int status, String message) throws IOException {
        var _ = await(http.reject(status, message));
    }

    private <T> T await(CompletableFuture<T> result) throws IOException {
        try {
            return result.get();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            http.close();
            throw new ClosedChannelException();
        } catch (ExecutionException e) {
            throw new IOException("the connection is closed", e);
        }
    }
}
