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

/// Stands before every call: says who calls, and lets nothing in that the node's state forbids.
/// What a principal may do is asked where the resource is known, through
/// [Access][dev.weir.broker.security.AccessControl].
public final class CallerInterceptor implements ServerInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(CallerInterceptor.class);

    /// Nodes need one another to start and to stop: their own calls are taken at every stage.
    private static final String INTERNAL_SERVICE_PREFIX = "weir.internal.";

    /// This door's name.
    private static final String PROTOCOL = "grpc";

    private static final SocketAddress UNKNOWN = InetSocketAddress.createUnresolved("unknown", 0);

    private static final Context.Key<RequestContext> CALLER = Context.key("weir-caller");

    private final NodeReadiness state;
    private final boolean isInternal;

    /// @param isInternal whether callers are nodes: what they say of their callers is believed, and
    ///   nothing of theirs is forwarded on
    public CallerInterceptor(NodeReadiness state, boolean isInternal) {
        this.state = state;
        this.isInternal = isInternal;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        var method = call.getMethodDescriptor();
        LOG.debug("call {}", method.getFullMethodName());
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

    /// For calls from within this process, which say on whose behalf they are made. They are
    /// forwarded like their caller's own.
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

    /// Another door of this node says who came by it.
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

    /// Who makes the current call. A service asks where the call enters it, and passes the answer
    /// on.
    ///
    /// @throws IllegalStateException outside of a call
    public static RequestContext caller() {
        var caller = CALLER.get();
        if (caller == null) {
            throw new IllegalStateException("no call has entered by this thread");
        }
        return caller;
    }

    private Optional<ApiError> rejection(Attributes connection, boolean isPublicApi) {
        if (ConnectionLimiter.isRejected(connection)) {
            return Optional.of(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "the node has as many connections as it may; ask another node"));
        }
        return isPublicApi ? state.rejection() : Optional.empty();
    }

    private static Metadata trailers(@Nullable Metadata trailers) {
        return trailers == null ? new Metadata() : trailers;
    }
}
