// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpContext;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpPrincipal;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.http.HttpTransport;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;

import javax.net.ssl.SSLSession;

/// Adapts one HTTP request of a Netty-based [BrowserConnection] to the JDK's `HttpExchange`, so
/// that handlers written for the JDK's HTTP server can serve it. `HttpContext`, attributes and
/// filters are not supported.
///
/// Not thread-safe: used only by the connection's serving thread.
final class BrowserExchange extends HttpExchange {
    /// A connection is reused only if at most this much of a request was left unread.
    private static final int MAX_SKIPPED_BYTES = 64 << 10;

    private static final int MAX_WRITE_BYTES = 64 << 10;

    private final BrowserConnection connection;
    private final HttpRequest request;
    private final InetSocketAddress remoteAddress;
    private final URI uri;
    private final Headers requestHeaders = new Headers();
    private final Headers responseHeaders = new Headers();
    private final RequestBody requestBody = new RequestBody();
    private final ResponseBody responseBody = new ResponseBody();
    private int status = -1;
    private boolean isReused;

    /// The rest of a response of fixed length, or -1 if it is a stream.
    private long remainingBytes;

    /// @throws IllegalArgumentException if the request is malformed
    private BrowserExchange(BrowserConnection connection, HttpRequest request) {
        this.connection = connection;
        this.request = request;
        this.remoteAddress = connection.remoteAddress();
        this.uri = URI.create(request.uri());
        if (!String.valueOf(uri.getPath()).startsWith("/")) {
            throw new IllegalArgumentException("malformed request");
        }
        request.headers().forEach(header -> requestHeaders.add(header.getKey(), header.getValue()));
    }

    /// Passes a request to `handler`, and returns whether the connection can serve another one.
    static boolean serve(BrowserConnection browser, HttpRequest request, HttpHandler handler)
            throws IOException {
        BrowserExchange exchange;
        try {
            exchange = new BrowserExchange(browser, request);
        } catch (IllegalArgumentException _) {
            browser.reject(400, "The request is malformed");
            return false;
        }
        handler.handle(exchange);
        return exchange.finish();
    }

    /// @param length as for the JDK's server: -1 for no body, and 0 for a stream
    @Override
    public void sendResponseHeaders(int code, long length) throws IOException {
        if (status != -1) {
            throw new IOException("the headers have been sent already");
        }
        status = code;
        // A client that has not logged in is told to disconnect, so that a probe's next request
        // cannot coincide with the connection's deadline.
        isReused = isKeepAlive() && connection.slot().isAdmitted();
        remainingBytes = length == 0 ? -1 : Math.max(0, length);
        var response =
                new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(code));
        responseHeaders.forEach((name, values) -> response.headers().add(name, values));
        if (length == 0) {
            HttpUtil.setTransferEncodingChunked(response, isKeepAlive());
        } else if (code != 304 && !request.method().equals(HttpMethod.HEAD)) {
            HttpUtil.setContentLength(response, remainingBytes);
        }
        HttpUtil.setKeepAlive(response, isReused);
        connection.send(response);
    }

    /// See [HttpListener#admit].
    boolean admit(Principal client) {
        var caller =
                RequestContext.ofConnection(
                        client, "http", remoteAddress, RequestContext.Source.CLIENT);
        connection.chargeTo(caller.owner());
        return connection.slot().admit(client);
    }

    private boolean isKeepAlive() {
        return request.protocolVersion().equals(HttpVersion.HTTP_1_1)
                && HttpUtil.isKeepAlive(request);
    }

    /// Ends the response after the handler has returned.
    ///
    /// @return whether the connection can serve another request
    private boolean finish() throws IOException {
        if (status == -1 || remainingBytes > 0) {
            return false;
        }
        connection.send(LastHttpContent.EMPTY_LAST_CONTENT);
        // The body is skipped in any case, because closing with unread data may lose the response.
        return isKeepAlive()
                && !requestBody.isContinueDue()
                && requestBody.readNBytes(MAX_SKIPPED_BYTES).length < MAX_SKIPPED_BYTES
                && isReused;
    }

    /// Has no effect; see [#finish].
    @Override
    public void close() {}

    @Override
    public Headers getRequestHeaders() {
        return requestHeaders;
    }

    @Override
    public Headers getResponseHeaders() {
        return responseHeaders;
    }

    @Override
    public URI getRequestURI() {
        return uri;
    }

    @Override
    public String getRequestMethod() {
        return request.method().name();
    }

    @Override
    public String getProtocol() {
        return request.protocolVersion().text();
    }

    @Override
    public InputStream getRequestBody() {
        return requestBody;
    }

    @Override
    public OutputStream getResponseBody() {
        return responseBody;
    }

    @Override
    public int getResponseCode() {
        return status;
    }

    @Override
    public InetSocketAddress getRemoteAddress() {
        return remoteAddress;
    }

    @Override
    public InetSocketAddress getLocalAddress() {
        return connection.localAddress();
    }

    /// Returns null for plain HTTP.
    @Nullable SSLSession session() {
        return connection.session();
    }

    BooleanSupplier isOpen() {
        return connection.isOpen();
    }

    @Override
    public HttpContext getHttpContext() {
        throw new UnsupportedOperationException();
    }

    @Override
    public HttpPrincipal getPrincipal() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Object getAttribute(String name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void setAttribute(String name, Object value) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void setStreams(InputStream in, OutputStream out) {
        throw new UnsupportedOperationException();
    }

    private final class RequestBody extends InputStream {
        private HttpTransport.Body current = new HttpTransport.Body(ByteBuffer.allocate(0), false);
        private boolean hasStarted;

        /// Returns whether the client waits for `100 Continue` before it sends the body.
        boolean isContinueDue() {
            return !hasStarted && HttpUtil.is100ContinueExpected(request);
        }

        @Override
        public int read() throws IOException {
            return fill() ? current.bytes().get() & 0xff : -1;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            if (!fill()) {
                return -1;
            }
            int count = Math.min(length, current.bytes().remaining());
            current.bytes().get(target, offset, count);
            return count;
        }

        private boolean fill() throws IOException {
            if (isContinueDue()) {
                connection.send(
                        new DefaultFullHttpResponse(
                                HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
            }
            hasStarted = true;
            while (!current.bytes().hasRemaining() && !current.isLast()) {
                current = connection.nextBody();
            }
            return current.bytes().hasRemaining();
        }
    }

    private final class ResponseBody extends OutputStream {
        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            if (remainingBytes != -1) {
                if (length > remainingBytes) {
                    throw new IOException("the response is longer than its headers state");
                }
                remainingBytes -= length;
            }
            for (int sent = 0; sent < length; sent += MAX_WRITE_BYTES) {
                int count = Math.min(MAX_WRITE_BYTES, length - sent);
                connection.send(
                        new DefaultHttpContent(Unpooled.copiedBuffer(bytes, offset + sent, count)));
            }
        }
    }
}
