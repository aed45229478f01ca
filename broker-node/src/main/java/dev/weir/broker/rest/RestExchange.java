// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.InternalErrors;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.limits.memory.ReceiveBufferAccount;
import dev.weir.broker.foundation.limits.request.RequestScheduler;
import dev.weir.broker.foundation.net.ClientConnectionRegistry;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.authn.ClientInfo;
import dev.weir.broker.foundation.security.authn.ConnectionAuthenticator;
import dev.weir.broker.foundation.security.authn.LoginFailure;
import dev.weir.broker.foundation.security.authn.LoginResult;
import dev.weir.broker.http.HttpProtocol;
import dev.weir.broker.http.HttpTransport;
import dev.weir.common.security.QuotaKey;
import dev.weir.time.Clock;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.AttributeKey;

import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// Serves one REST request: authenticates the caller, applies its quota, reads the body, runs the
/// handler and sends the response. Authentication comes first, so that only a known user can occupy
/// memory. If no step has to wait, as for a cached schema, the request never leaves the event loop.
///
/// Not thread-safe: its steps run one after another.
final class RestExchange {

    private static final String PROTOCOL = "rest";

    /// Enough for the largest schema, even if each of its characters is escaped with a backslash.
    private static final int MAX_BODY_BYTES = 2 << 20;

    /// Larger bodies are not parsed on the event loop.
    private static final int MAX_INLINE_BODY_BYTES = 16 << 10;

    /// The assumed ratio of the heap that a parsed request takes to the size of its body.
    private static final int HEAP_FACTOR = 3;

    /// The heap for one piece of a body, apart from its bytes.
    private static final int PART_OVERHEAD_BYTES = 128;

    /// Bodies up to this size wait for memory. Larger ones are charged only as they arrive, so that
    /// a client cannot occupy much memory with headers alone.
    private static final int MAX_RESERVED_BODY_BYTES = 256 << 10;

    /// Covers the JSON objects of a small request.
    private static final int RESERVED_OVERHEAD_BYTES = 2 << 10;

    /// Leaves a third of the transport's read timeout for the body.
    private static final long MAX_MEMORY_WAIT_MS = 20_000;

    private static final long MEMORY_RETRY_MS = 100;

    /// Shorter than the timeouts of common clients, so that they receive the error.
    private static final long TIMEOUT_MS = 25_000;

    /// Remembers a connection's credentials, so that a password is hashed only once.
    private static final AttributeKey<ConnectionAuthenticator> AUTHENTICATOR =
            AttributeKey.valueOf("weir-rest-authenticator");

    private final RestAdapter.Dependencies node;
    private final HttpTransport transport;
    private final Channel channel;
    private final HttpRequest request;
    private final List<ByteBuffer> body = new ArrayList<>();
    private int bodyBytes;
    private long reservedBytes;
    private boolean isBodyRead;
    private String responseType = MediaTypes.DEFAULT;

    RestExchange(RestAdapter.Dependencies node, HttpTransport transport, HttpRequest request) {
        this.node = node;
        this.transport = transport;
        this.channel = transport.channel();
        this.request = request;
    }

    /// Serves the request, and returns whether the connection can serve another one.
    CompletableFuture<Boolean> run() {
        return CompletableFuture.completedFuture(request.headers())
                .thenCompose(this::authenticate)
                .thenComposeAsync(login -> serve(admit(login)), this::onEventLoop)
                .exceptionallyCompose(this::sendError);
    }

    private CompletableFuture<LoginResult> authenticate(HttpHeaders headers) {
        var foreignOrigin = node.originCheck().apply(headers);
        if (foreignOrigin.isPresent()) {
            throw new RestException(RestException.FORBIDDEN, foreignOrigin.get());
        }
        // A node that is starting may not know the user yet.
        var notReady = node.state().rejection();
        if (notReady.isPresent()) {
            throw new ApiException(notReady.get());
        }
        var slot = ConnectionSlot.of(channel);
        var authenticator = channel.attr(AUTHENTICATOR).get();
        if (authenticator == null) {
            var isOpen = transport.isOpen();
            var client =
                    ClientInfo.of(
                            PROTOCOL,
                            ClientAddress.of(channel),
                            transport.session(),
                            () -> isOpen.getAsBoolean() || slot.isDisplaced());
            authenticator = node.authentication().connect(client);
            channel.attr(AUTHENTICATOR).set(authenticator);
        }
        var login =
                authenticator.authenticate(
                        headers.get(HttpHeaderNames.AUTHORIZATION),
                        () -> HttpProtocol.forwardedClient(request));
        var _ = login.thenAccept(slot::onLoginChecked);
        return transport.awaitLogin(login);
    }

    private RequestContext admit(LoginResult result) {
        var principal =
                switch (result) {
                    case LoginResult.Login login -> login.principal();
                    case LoginResult.Rejected(var failure, _) -> {
                        if (failure == LoginFailure.EXPIRED_CERTIFICATE) {
                            transport.requestReconnect();
                        }
                        throw new ApiException(failure.error());
                    }
                };
        if (!ConnectionSlot.of(channel).admit(principal)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "the node has too many connections; retry later"));
        }
        var caller =
                RequestContext.ofConnection(
                        principal,
                        PROTOCOL,
                        ClientAddress.of(channel),
                        RequestContext.Source.CLIENT);
        ClientConnectionRegistry.identifyCall(channel, caller);
        if (!transport.tryChargeTo(caller.owner())) {
            throw new ApiException(OverloadErrors.ofCalls());
        }
        return caller;
    }

    private CompletableFuture<Boolean> serve(RequestContext caller) {
        responseType = MediaTypes.ofResponse(request);
        var budget = node.memory().requests().forOwner(caller.owner());
        var requestMemory = new ReceiveBufferAccount(budget);
        var response = new ResponseBody(node.memory().responses(), caller.owner());
        Executor turns = task -> onEventLoop(() -> runInTurn(caller, task));
        long waitUntilMs = Clock.SYSTEM.monotonicMs() + MAX_MEMORY_WAIT_MS;
        return awaitQuota(caller)
                .thenCompose(_ -> reserveBody(requestMemory, waitUntilMs))
                .thenCompose(_ -> readBody(requestMemory))
                .thenComposeAsync(
                        _ -> handle(withDeadline(caller), requestMemory, response, turns), turns)
                .whenComplete((_, _) -> requestMemory.shrinkTo(0))
                .thenCompose(_ -> send(200, response.finish(transport::close)))
                .whenComplete((_, _) -> response.release());
    }

    private static RequestContext withDeadline(RequestContext caller) {
        return caller.withDeadline(Clock.SYSTEM.monotonicMs() + TIMEOUT_MS);
    }

    private CompletableFuture<Void> awaitQuota(RequestContext caller) {
        var quotas = node.quotas();
        var key = QuotaKey.REQUEST_PERCENTAGE;
        return quotas.isActive(key)
                ? quotas.delay(quotas.throttle(key, caller, ""), withDeadline(caller))
                : CompletableFuture.completedFuture(null);
    }

    /// Waits until the body fits into the caller's memory. Hundreds of instances of an application
    /// can register a schema at once, and many clients do not retry an error. After `untilMs`, the
    /// body is read without a reservation, and is rejected if it still does not fit.
    private CompletableFuture<Void> reserveBody(ReceiveBufferAccount memory, long untilMs) {
        long sizeBytes = HttpUtil.getContentLength(request, 0L);
        if (sizeBytes <= 0
                || sizeBytes > MAX_RESERVED_BODY_BYTES
                || transport.isClosed()
                || Clock.SYSTEM.monotonicMs() >= untilMs) {
            return CompletableFuture.completedFuture(null);
        }
        // The additional multiple covers the body's pieces and JSON objects.
        long heapBytes = sizeBytes * (HEAP_FACTOR + 1) + RESERVED_OVERHEAD_BYTES;
        if (memory.update(heapBytes)) {
            reservedBytes = heapBytes;
            return CompletableFuture.completedFuture(null);
        }
        memory.shrinkTo(0);
        return new CompletableFuture<Boolean>()
                .completeOnTimeout(true, MEMORY_RETRY_MS, TimeUnit.MILLISECONDS)
                .thenComposeAsync(_ -> reserveBody(memory, untilMs), channel.eventLoop());
    }

    private CompletableFuture<Void> readBody(ReceiveBufferAccount memory) {
        checkBodySize(HttpUtil.getContentLength(request, 0L));
        if (HttpUtil.is100ContinueExpected(request)) {
            var _ =
                    transport.respond(
                            new DefaultFullHttpResponse(
                                    HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
        return transport.readBody(
                part -> {
                    isBodyRead = part.isLast();
                    bodyBytes += part.sizeBytes();
                    checkBodySize(bodyBytes);
                    long heapBytes = (long) bodyBytes * (isBodyRead ? HEAP_FACTOR : 1);
                    heapBytes += (long) body.size() * PART_OVERHEAD_BYTES;
                    if (!memory.update(Math.max(reservedBytes, heapBytes))) {
                        throw new ApiException(OverloadErrors.ofMemory(node.memory().requests()));
                    }
                    body.add(part.bytes());
                });
    }

    private static void checkBodySize(long sizeBytes) {
        if (sizeBytes > MAX_BODY_BYTES) {
            throw new RestException(
                    413, "The request body exceeds the limit of " + MAX_BODY_BYTES + " bytes");
        }
    }

    private CompletableFuture<Void> handle(
            RequestContext caller,
            ReceiveBufferAccount memory,
            ResponseBody response,
            Executor turns) {
        var target = RequestTarget.parse(request.uri());
        var handler = RestRoutes.find(request.method().name(), target);
        Executor parser =
                bodyBytes > MAX_INLINE_BODY_BYTES
                        ? node.resolver().executor(caller)
                        : Runnable::run;
        return CompletableFuture.supplyAsync(() -> charge(parseBody(), memory), parser)
                .thenApply(
                        json ->
                                new RestCall(
                                        node.service(),
                                        node.resolver(),
                                        caller,
                                        target,
                                        json,
                                        response,
                                        turns))
                .thenCompose(handler::handle);
    }

    private RequestJson charge(RequestJson json, ReceiveBufferAccount memory) {
        if (bodyBytes > 0
                && !memory.update((long) bodyBytes * HEAP_FACTOR + json.overheadBytes())) {
            throw new ApiException(OverloadErrors.ofMemory(node.memory().requests()));
        }
        return json;
    }

    private RequestJson parseBody() {
        var method = request.method();
        boolean hasJson = method.equals(HttpMethod.POST) || method.equals(HttpMethod.PUT);
        var bytes = new byte[bodyBytes];
        var joined = ByteBuffer.wrap(bytes);
        body.forEach(joined::put);
        body.clear();
        return hasJson && bodyBytes > 0
                ? RequestJson.parse(
                        new InputStreamReader(
                                new ByteArrayInputStream(bytes), MediaTypes.charsetOf(request)))
                : RequestJson.EMPTY;
    }

    /// Runs a step when the event loop has time for the caller, and charges the caller's quota.
    private void runInTurn(RequestContext caller, Runnable step) {
        Runnable timed =
                () ->
                        RequestScheduler.runTimed(
                                caller::owner, () -> node.quotas().runTimed(caller, step));
        if (RequestScheduler.tryAdmit(caller::owner, timed)) {
            timed.run();
        }
    }

    private void onEventLoop(Runnable task) {
        if (channel.eventLoop().inEventLoop()) {
            task.run();
        } else {
            channel.eventLoop().execute(task);
        }
    }

    private CompletableFuture<Boolean> sendError(Throwable failure) {
        body.clear();
        var cause = Failures.unwrap(failure);
        if (cause instanceof ClosedChannelException || transport.isClosed()) {
            return CompletableFuture.completedFuture(false);
        }
        var error =
                switch (cause) {
                    case RestException invalid -> invalid;
                    case ApiException rejected -> count(rejected.error());
                    default ->
                            count(
                                    InternalErrors.logAndConvert(
                                            "the schema registry request", cause));
                };
        var json = error.toJson().toString().getBytes(StandardCharsets.UTF_8);
        return send(error.status(), Unpooled.wrappedBuffer(json));
    }

    private RestException count(ApiError error) {
        node.meters().rejected("schema", error.reason().name());
        return RestException.of(error);
    }

    private CompletableFuture<Boolean> send(int status, ByteBuf content) {
        var response =
                new DefaultFullHttpResponse(
                        HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), content);
        var headers = response.headers();
        headers.set(HttpHeaderNames.CONTENT_TYPE, responseType);
        headers.set(HttpHeaderNames.CACHE_CONTROL, "no-store");
        headers.set("x-content-type-options", "nosniff");
        if (status == RestException.UNAUTHORIZED) {
            // After a Basic challenge, a browser would send the password to the console too.
            if (!request.headers().contains("Sec-Fetch-Site")) {
                headers.add(
                        HttpHeaderNames.WWW_AUTHENTICATE,
                        "Basic realm=\"weir\", charset=\"UTF-8\"");
            }
            headers.add(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer realm=\"weir\"");
        }
        boolean isReusable = isBodyRead && HttpUtil.isKeepAlive(request);
        headers.set(HttpHeaderNames.CONNECTION, isReusable ? "keep-alive" : "close");
        HttpUtil.setContentLength(response, content.readableBytes());
        var sent = transport.respond(response);
        return (isBodyRead ? sent : sent.thenCompose(_ -> transport.discardBody()))
                .thenApply(_ -> isReusable);
    }
}
