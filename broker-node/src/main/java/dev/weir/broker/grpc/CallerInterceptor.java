// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.limits.NodeReadiness;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.net.ForwardingHeaders;
import dev.weir.broker.security.Principal;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.StreamTimer;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// A gRPC interceptor that attaches the caller's [RequestContext] to every call. It rejects calls
/// while the node is not ready or if the connection exceeds the connection limit.
///
/// Authorization is checked later by [dev.weir.broker.security.AccessControl], once the resource is
/// known.
public final class CallerInterceptor implements ServerInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(CallerInterceptor.class);

    /// Internal services are available in every state, because nodes need each other to start and
    /// stop.
    private static final String INTERNAL_SERVICE_PREFIX = "weir.internal.";

    /// The protocol name in the request context.
    private static final String PROTOCOL = "grpc";

    private static final SocketAddress UNKNOWN = InetSocketAddress.createUnresolved("unknown", 0);

    private static final Context.Key<RequestContext> CALLER = Context.key("weir-caller");

    private final NodeReadiness state;
    private final boolean isInternal;

    /// Creates an interceptor.
    ///
    /// @param isInternal whether the callers are other nodes. If so, the principal in their headers
    ///   is trusted and their requests are not forwarded again
    public CallerInterceptor(NodeReadiness state, boolean isInternal) {
        this.state = state;
        this.isInternal = isInternal;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        var method = call.getMethodDescriptor();
        LOG.debug("Received gRPC call {}", method.getFullMethodName());
        var service = method.getServiceName();
        boolean isPublicApi =
                service != null
                        && service.startsWith("weir.")
                        && !service.startsWith(INTERNAL_SERVICE_PREFIX);
        var rejection = rejection(call.getAttributes(), isPublicApi);
        if (rejection.isPresent()) {
            var exception = ApiErrorMapper.toException(rejection.get());
            call.close(exception.getStatus(), trailers(exception.getTrailers()));
            return new ServerCall.Listener<>() {};
        }
        var principal = isInternal ? ForwardingHeaders.principal(headers) : null;
        return interceptCall(caller(call, principal, isInternal), call, headers, next);
    }

    /// Returns the interceptor for in-process calls, whose headers name the principal. These calls
    /// may be forwarded like the original client's.
    static ServerInterceptor inProcess() {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                var caller = caller(call, ForwardingHeaders.principal(headers), false);
                return CallerInterceptor.interceptCall(
                        withOriginalClient(caller, headers), call, headers, next);
            }
        };
    }

    /// Substitutes the original client's protocol and address, if another adapter of this node
    /// passed them in the headers.
    private static RequestContext withOriginalClient(RequestContext caller, Metadata headers) {
        var protocol = ForwardingHeaders.protocol(headers);
        var host = ForwardingHeaders.host(headers);
        return protocol == null || host == null
                ? caller
                : new RequestContext(
                        caller.principal(),
                        protocol,
                        new InetSocketAddress(InetAddress.ofLiteral(host), 0),
                        caller.deadlineMs(),
                        false);
    }

    private static <Q, A> ServerCall.Listener<Q> interceptCall(
            RequestContext caller,
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next) {
        return Contexts.interceptCall(
                Context.current().withValue(CALLER, caller), call, headers, next);
    }

    private static RequestContext caller(
            ServerCall<?, ?> call, @Nullable Principal principal, boolean isForwarded) {
        var address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        var deadline = Context.current().getDeadline();
        return new RequestContext(
                principal == null ? Principal.ANONYMOUS : principal,
                PROTOCOL,
                address == null ? UNKNOWN : address,
                deadline == null
                        ? RequestContext.NO_DEADLINE
                        : StreamTimer.nowMs() + deadline.timeRemaining(TimeUnit.MILLISECONDS),
                isForwarded);
    }

    /// Returns the context of the current call. A handler reads it on entry and passes it on
    /// explicitly.
    ///
    /// @throws IllegalStateException if the thread is not handling a call
    public static RequestContext caller() {
        var caller = CALLER.get();
        if (caller == null) {
            throw new IllegalStateException("the current thread is not handling a gRPC call");
        }
        return caller;
    }

    private Optional<ApiError> rejection(Attributes connection, boolean isPublicApi) {
        if (ConnectionLimiter.isRejected(connection)) {
            return Optional.of(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "the node has reached its connection limit; connect to another node"));
        }
        return isPublicApi ? state.rejection() : Optional.empty();
    }

    private static Metadata trailers(@Nullable Metadata trailers) {
        return trailers == null ? new Metadata() : trailers;
    }
}
