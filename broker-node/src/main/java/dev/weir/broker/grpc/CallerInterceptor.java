// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestContext.Source;
import dev.weir.client.net.HeartbeatHeader;
import dev.weir.time.Clock;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.health.v1.HealthGrpc;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.net.SocketAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// A gRPC interceptor that attaches the caller's [RequestContext] to every call. It rejects calls
/// while the node is not ready or if the connection exceeds the connection limit.
///
/// Authorization is checked later by [dev.weir.broker.foundation.security.AccessControl], once the
/// resource is known.
public final class CallerInterceptor implements ServerInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(CallerInterceptor.class);

    /// Internal services are available in every state, because nodes need each other to start and
    /// stop.
    private static final String INTERNAL_SERVICE_PREFIX = "weir.internal.";

    /// The protocol name in the request context.
    static final String PROTOCOL = "grpc";

    /// The principal that the [AuthenticationInterceptor] has found, if the node has `tls.dir`.
    static final Context.Key<Principal> PRINCIPAL = Context.key("weir-principal");

    private static final Context.Key<RequestContext> CALLER = Context.key("weir-caller");
    private static final Context.Key<Boolean> PROMISES_HEARTBEATS =
            Context.keyWithDefault("weir-heartbeats", false);

    private final NodeReadiness state;
    private final Authenticator authenticator;
    private final boolean isInternal;

    /// Creates an interceptor.
    ///
    /// @param isInternal whether the callers are other nodes. Only then is their [ContextHeader]
    ///   read
    public CallerInterceptor(NodeReadiness state, Authenticator authenticator, boolean isInternal) {
        this.authenticator = authenticator;
        this.state = state;
        this.isInternal = isInternal;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        var method = call.getMethodDescriptor();
        LOG.debug("Received gRPC call {}", method.getFullMethodName());
        var service = method.getServiceName();
        var rejection =
                HealthGrpc.SERVICE_NAME.equals(service)
                        ? Optional.<ApiError>empty()
                        : rejection(call.getAttributes(), isPublicApi(method));
        if (rejection.isPresent()) {
            return reject(call, rejection.get());
        }
        return isInternal
                ? startTrusted(Source.OTHER_NODE, call, headers, next)
                : start(
                        connectionContext(call, this::principal, Source.CLIENT),
                        call,
                        headers,
                        next);
    }

    /// Returns whether a method is one of Weir's and is meant for clients.
    static boolean isPublicApi(MethodDescriptor<?, ?> method) {
        var service = method.getServiceName();
        return service != null
                && service.startsWith("weir.")
                && !service.startsWith(INTERNAL_SERVICE_PREFIX);
    }

    private Principal principal(@Nullable SocketAddress remote) {
        var authenticated = PRINCIPAL.get();
        return authenticated == null ? authenticator.authenticate(remote) : authenticated;
    }

    /// Returns the interceptor for in-process calls, whose [ContextHeader] names the caller.
    static ServerInterceptor inProcess(Source source) {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                return startTrusted(source, call, headers, next);
            }
        };
    }

    /// Starts a call on behalf of the caller in its header. A call without the header is anonymous,
    /// so that omitting it gains no permission.
    private static <Q, A> ServerCall.Listener<Q> startTrusted(
            Source source, ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        var header = headers.get(ContextHeader.KEY);
        RequestContext caller;
        try {
            caller =
                    header == null
                            ? connectionContext(call, Authenticator.NONE, source)
                            : ContextHeader.decode(header, source, Clock.SYSTEM.monotonicMs());
        } catch (ApiException e) {
            return reject(call, e.error());
        }
        return start(caller, call, headers, next);
    }

    private static RequestContext connectionContext(
            ServerCall<?, ?> call, Authenticator authenticator, Source source) {
        var address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        return RequestContext.ofConnection(
                authenticator.authenticate(address), PROTOCOL, address, source);
    }

    private static <Q, A> ServerCall.Listener<Q> start(
            RequestContext caller,
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next) {
        var deadline = Context.current().getDeadline();
        var bounded =
                deadline == null
                        ? caller
                        : caller.withDeadline(
                                Clock.SYSTEM.monotonicMs()
                                        + deadline.timeRemaining(TimeUnit.MILLISECONDS));
        var context = Context.current().withValue(CALLER, bounded);
        if (HeartbeatHeader.isPromised(headers)) {
            context = context.withValue(PROMISES_HEARTBEATS, true);
        }
        return Contexts.interceptCall(context, call, headers, next);
    }

    static <Q> ServerCall.Listener<Q> reject(ServerCall<Q, ?> call, ApiError error) {
        var exception = ApiErrorMapper.toException(error);
        call.close(exception.getStatus(), trailers(exception.getTrailers()));
        return new ServerCall.Listener<>() {};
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

    /// Returns whether the current call has the [HeartbeatHeader].
    public static boolean promisesHeartbeats() {
        return PROMISES_HEARTBEATS.get();
    }

    private Optional<ApiError> rejection(Attributes connection, boolean isPublicApi) {
        var slot = connection.get(ListenerSetup.SLOT);
        if (slot != null && !slot.isAdmitted()) {
            return Optional.of(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "the node has reached its connection limit, or this user's share of it;"
                                    + " close other connections, or connect to another node"));
        }
        return isPublicApi ? state.rejection() : Optional.empty();
    }

    private static Metadata trailers(@Nullable Metadata trailers) {
        return trailers == null ? new Metadata() : trailers;
    }
}
