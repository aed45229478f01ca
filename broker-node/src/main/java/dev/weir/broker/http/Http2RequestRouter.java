// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import dev.weir.broker.foundation.limits.connection.UnauthenticatedMemory;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/// Lets an HTTP application share an HTTP/2 connection with gRPC. A proxy forwards both kinds of
/// request over one connection, so the choice is made for each stream.
///
/// This class receives the decoded frames before gRPC does. If a request is not a gRPC call and the
/// application accepts it, its HEADERS and DATA frames go to an [Http2StreamTransport]. All other
/// frames reach gRPC, whose limits on streams, resets and pings thus cover the whole connection.
/// gRPC tolerates streams for which it has no call, because it rejects invalid requests in the same
/// way. Retest this with each gRPC upgrade.
///
/// Not thread-safe: its state is confined to the connection's event loop.
public final class Http2RequestRouter extends Http2FrameListenerDecorator {

    private static final AsciiString GRPC = AsciiString.cached("application/grpc");

    /// The heap of a request in progress, apart from its headers and body.
    private static final int REQUEST_BYTES = 4 << 10;

    private final Http2ConnectionHandler http2;
    private final HttpApplication<HttpTransport> application;
    private final MemoryBudget memory;
    private final UnauthenticatedMemory unauthenticated;
    private final Supplier<Runnable> onLoginStarted;

    /// The application's open streams by id.
    private final Map<Integer, Http2StreamTransport> streams = new HashMap<>();

    /// Includes the requests that the application still works on after a reset.
    private int requestsInProgress;

    /// The highest stream id so far. Further headers of a stream up to this id are trailers.
    private int lastStreamId;

    private Http2RequestRouter(
            Http2ConnectionHandler http2,
            HttpApplication<HttpTransport> application,
            MemoryBudget memory,
            UnauthenticatedMemory unauthenticated,
            Supplier<Runnable> onLoginStarted) {
        super(http2.decoder().frameListener());
        this.http2 = http2;
        this.application = application;
        this.memory = memory;
        this.unauthenticated = unauthenticated;
        this.onLoginStarted = onLoginStarted;
    }

    /// Adds an application to a connection, before its first frame is read.
    ///
    /// @param memory is charged for requests in progress, and for their unread bodies
    /// @param unauthenticated is charged instead until a request's login has succeeded
    /// @param onLoginStarted called when a request starts to wait for a check of its credentials;
    ///   its result is run after the check
    public static void install(
            Http2ConnectionHandler http2,
            HttpApplication<HttpTransport> application,
            MemoryBudget memory,
            UnauthenticatedMemory unauthenticated,
            Supplier<Runnable> onLoginStarted) {
        var router =
                new Http2RequestRouter(http2, application, memory, unauthenticated, onLoginStarted);
        http2.decoder().frameListener(router);
        http2.connection()
                .addListener(
                        new Http2ConnectionAdapter() {
                            @Override
                            public void onStreamClosed(Http2Stream stream) {
                                var transport = router.find(stream.id());
                                if (transport != null) {
                                    router.streams.remove(stream.id());
                                    transport.onClosed();
                                }
                            }
                        });
    }

    /// Allocates nothing on a connection that carries only gRPC.
    private @Nullable Http2StreamTransport find(int streamId) {
        return streams.isEmpty() ? null : streams.get(streamId);
    }

    /// Netty's decoder calls only this overload.
    @Override
    public void onHeadersRead(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean isExclusive,
            int padding,
            boolean isLast)
            throws Http2Exception {
        boolean isTrailers = streamId <= lastStreamId;
        lastStreamId = Math.max(lastStreamId, streamId);
        var transport = find(streamId);
        if (transport != null) {
            // Trailers only end the body.
            transport.onData(Unpooled.EMPTY_BUFFER, isLast);
        } else if (isTrailers || isGrpc(headers) || !tryServe(ctx, streamId, headers, isLast)) {
            super.onHeadersRead(
                    ctx, streamId, headers, dependency, weight, isExclusive, padding, isLast);
        }
    }

    @Override
    public int onDataRead(
            ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean isLast)
            throws Http2Exception {
        var transport = find(streamId);
        if (transport == null) {
            return super.onDataRead(ctx, streamId, data, padding, isLast);
        }
        transport.onData(data, isLast);
        return padding;
    }

    private static boolean isGrpc(Http2Headers headers) {
        var type = headers.get(HttpHeaderNames.CONTENT_TYPE);
        return AsciiString.regionMatchesAscii(type, true, 0, GRPC, 0, GRPC.length());
    }

    private boolean tryServe(
            ChannelHandlerContext ctx, int streamId, Http2Headers headers, boolean isLast)
            throws Http2Exception {
        var stream = http2.connection().stream(streamId);
        if (headers.method() == null || headers.path() == null) {
            return false;
        }
        long sizeBytes = REQUEST_BYTES + checkedSizeBytes(streamId, headers);
        var request = toRequest(streamId, headers);
        // The charge for a connection includes one small request.
        int freeBytes = requestsInProgress == 0 ? REQUEST_BYTES + HttpLimits.UNCOUNTED_BYTES : 0;
        var beforeLogin =
                unauthenticated.newCharge(
                        ctx.channel(), () -> HttpProtocol.forwardedClient(request));
        var charge = new StreamMemory(beforeLogin, memory, sizeBytes - freeBytes);
        var transport =
                new Http2StreamTransport(ctx, http2, stream, request, charge, onLoginStarted);
        if (!application.accepts(transport, request)) {
            return false;
        }
        streams.put(streamId, transport);
        requestsInProgress++;
        var _ = transport.serve(application, isLast).thenRun(() -> requestsInProgress--);
        return true;
    }

    /// Returns the heap that the parsed headers take. gRPC's own limit does not bound it, because
    /// gRPC turns a binary header into one header for each of its values.
    private static long checkedSizeBytes(int streamId, Http2Headers headers) throws Http2Exception {
        if (headers.size() > HttpLimits.MAX_HEADERS) {
            throw malformed(streamId);
        }
        long textBytes = 0;
        for (var header : headers) {
            textBytes += header.getKey().length() + header.getValue().length();
        }
        if (textBytes > HttpLimits.MAX_HEADER_BYTES) {
            throw malformed(streamId);
        }
        return textBytes + (long) HttpLimits.HEADER_OVERHEAD_BYTES * headers.size();
    }

    private static HttpRequest toRequest(int streamId, Http2Headers headers) throws Http2Exception {
        try {
            var method = HttpMethod.valueOf(headers.method().toString());
            var request =
                    new DefaultHttpRequest(HttpVersion.HTTP_1_1, method, headers.path().toString());
            for (var header : headers) {
                if (!Http2Headers.PseudoHeaderName.hasPseudoHeaderFormat(header.getKey())) {
                    request.headers().add(header.getKey(), header.getValue().toString());
                }
            }
            if (headers.authority() != null) {
                request.headers().set(HttpHeaderNames.HOST, headers.authority().toString());
            }
            return request;
        } catch (IllegalArgumentException _) {
            // The cause is omitted, because it may quote credentials.
            throw malformed(streamId);
        }
    }

    private static Http2Exception malformed(int streamId) {
        return Http2Exception.streamError(
                streamId, Http2Error.PROTOCOL_ERROR, "the headers are malformed or too large");
    }
}
