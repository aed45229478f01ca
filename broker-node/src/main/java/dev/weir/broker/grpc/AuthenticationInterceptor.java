// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.limits.connection.UnauthenticatedMemory;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.foundation.security.authn.ClientInfo;
import dev.weir.broker.foundation.security.authn.ConnectionAuthenticator;
import dev.weir.broker.foundation.security.authn.LoginFailure;
import dev.weir.broker.foundation.security.authn.LoginResult;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;
import dev.weir.broker.foundation.security.authn.Mechanism;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.health.v1.HealthGrpc;
import io.netty.channel.Channel;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/// Authenticates every call at the client listener of a node that has `tls.dir`, except health
/// checks.
///
/// It runs before all other interceptors, so a refused client learns nothing about the cluster. No
/// request message is read until the credentials have been verified.
///
/// Thread-safe.
final class AuthenticationInterceptor implements ServerInterceptor {

    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> FORWARDED_FOR =
            Metadata.Key.of(ClientAddress.FORWARDED_FOR, Metadata.ASCII_STRING_MARSHALLER);
    private static final Attributes.Key<ConnectionAuthenticator> CONNECTION =
            Attributes.Key.create("weir-authenticator");

    private final AuthenticationService authentication;
    private final NodeReadiness state;
    private final @Nullable UnauthenticatedMemory memory;

    private AuthenticationInterceptor(
            AuthenticationService authentication,
            NodeReadiness state,
            @Nullable UnauthenticatedMemory memory) {
        this.authentication = authentication;
        this.state = state;
        this.memory = memory;
    }

    /// Adds the interceptor to a server. It must be added last, in order to run first.
    ///
    /// @param memory is charged for the calls that wait for a login; null if they are not limited
    static void install(
            ServerBuilder<?> server,
            AuthenticationService authentication,
            NodeReadiness state,
            @Nullable UnauthenticatedMemory memory) {
        server.intercept(new AuthenticationInterceptor(authentication, state, memory));
        server.addTransportFilter(
                new ServerTransportFilter() {
                    @Override
                    public Attributes transportReady(Attributes connection) {
                        var slot = Objects.requireNonNull(connection.get(ListenerSetup.SLOT));
                        var client =
                                ClientInfo.of(
                                        CallerInterceptor.PROTOCOL,
                                        connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                                        connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION),
                                        () -> slot.isOpen() || slot.isDisplaced());
                        return connection.toBuilder()
                                .set(CONNECTION, authentication.connect(client))
                                .build();
                    }
                });
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (HealthGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {

            return next.startCall(call, headers);
        }
        // A node that is starting may not know the user yet.
        var notReady = state.rejection();
        if (notReady.isPresent()) {
            return CallerInterceptor.reject(call, notReady.get());
        }

        var result =
                authenticate(Objects.requireNonNull(call.getAttributes().get(CONNECTION)), headers);
        if (result.isDone()) {
            return start(result.join(), call, headers, next);
        }
        var charge =
                memory == null
                        ? null
                        : memory.newCharge(channel(call), () -> forwardedClient(headers));
        if (charge != null && !PartialRequestLimiter.tryAwaitLogin(charge)) {
            return CallerInterceptor.reject(call, LoginFailure.OVERLOADED.error());
        }
        var deferred = new DeferredCallListener<>(call);
        var eventLoop = Context.current().fixedContextExecutor(channel(call).eventLoop());
        var onFinished = Http2LoginGate.onLoginStarted(channel(call));
        var _ =
                result.thenAcceptAsync(
                        done -> {
                            ConnectionSlot.of(channel(call)).onLoginChecked(done);
                            if (PartialRequestLimiter.endLoginWait()) {
                                deferred.start(() -> start(done, call, headers, next));
                            }
                            onFinished.run();
                        },
                        eventLoop);
        return deferred;
    }

    private static CompletableFuture<LoginResult> authenticate(
            ConnectionAuthenticator connection, Metadata headers) {
        var values = headers.removeAll(AUTHORIZATION);
        if (values == null) {
            return CompletableFuture.completedFuture(connection.authenticate());
        }
        var each = values.iterator();
        var first = each.next();
        return each.hasNext()
                ? connection.refuse(Mechanism.NONE, LoginFailure.MALFORMED)
                : connection.authenticate(first, () -> forwardedClient(headers));
    }

    private static String forwardedClient(Metadata headers) {
        var last = headers.get(FORWARDED_FOR);
        return last == null ? "" : ClientAddress.forwardedClient(List.of(last));
    }

    private <Q, A> ServerCall.Listener<Q> start(
            LoginResult result,
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next) {
        return switch (result) {
            case Rejected(var failure, _) -> {
                ServerCall.Listener<Q> ignoring = CallerInterceptor.reject(call, failure.error());
                if (failure == LoginFailure.EXPIRED_CERTIFICATE) {
                    closeConnection(call);
                }
                yield ignoring;
            }
            case Login login -> {
                // CallerInterceptor rejects the call if the connection is not admitted.
                var _ = ConnectionSlot.of(channel(call)).admit(login.principal());
                var context =
                        Context.current().withValue(CallerInterceptor.PRINCIPAL, login.principal());
                yield login.isAnonymous()
                                || call.getMethodDescriptor().getType()
                                        == MethodDescriptor.MethodType.UNARY
                        ? Contexts.interceptCall(context, call, headers, next)
                        : new ExpiringStream<>(call, login)
                                .start(authentication, context, headers, next);
            }
        };
    }

    /// Sends GOAWAY, so that the client's next call opens a connection with its current
    /// certificate. Calls in progress continue.
    static void closeConnection(ServerCall<?, ?> call) {
        var _ = channel(call).close();
    }

    static Channel channel(ServerCall<?, ?> call) {
        return Objects.requireNonNull(call.getAttributes().get(ProtocolDetector.CHANNEL));
    }
}
