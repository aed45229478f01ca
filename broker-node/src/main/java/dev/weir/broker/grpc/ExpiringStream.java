// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.Mechanism;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.atomic.AtomicBoolean;

/// Wraps a streaming gRPC call, and ends it with `CREDENTIALS_EXPIRED` when the client's
/// credentials are no longer valid.
///
/// Once the credentials have expired, no further request is read. By default, the call is closed at
/// once. The call's handler can use [#register] to be stopped gracefully instead, as during a node
/// shutdown, so that it can first send its pending acknowledgements.
///
/// As thread-safe as the call that it wraps.
public final class ExpiringStream<Q, A>
        extends ForwardingServerCall.SimpleForwardingServerCall<Q, A> {

    private static final Context.Key<ExpiringStream<?, ?>> CURRENT =
            Context.key("weir-expiring-stream");

    private final Login login;
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private volatile boolean isExpired;
    private volatile boolean isBlocked;
    private volatile OpenStreamRegistry.@Nullable Stream stream;

    // Confined to the event loop.
    private boolean isEnded;
    private boolean isAborted;

    ExpiringStream(ServerCall<Q, A> call, Login login) {
        super(call);
        this.login = login;
    }

    /// Registers the stream that serves the current call. Does nothing if the call has no
    /// credentials.
    public static void register(OpenStreamRegistry.Stream stream) {
        var current = CURRENT.get();
        if (current != null) {
            current.stream = stream;
        }
    }

    /// Starts the call's handler. Event loop only.
    ServerCall.Listener<Q> start(
            AuthenticationService authentication,
            Context context,
            Metadata headers,
            ServerCallHandler<Q, A> next) {
        var handler = Contexts.interceptCall(context.withValue(CURRENT, this), this, headers, next);
        var eventLoop = AuthenticationInterceptor.channel(this).eventLoop();
        var watch =
                authentication.watch(
                        login,
                        () -> {
                            isBlocked = authentication.isBlocked(login);
                            eventLoop.execute(this::expire);
                        });
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(handler) {
            @Override
            public void onCancel() {
                isEnded = true;
                watch.close();
                handler.onCancel();
            }

            @Override
            public void onComplete() {
                isEnded = true;
                watch.close();
                // A handler expects this only after it has closed the call itself.
                if (isAborted) {
                    handler.onCancel();
                } else {
                    handler.onComplete();
                }
            }
        };
    }

    /// Event loop only.
    void expire() {
        if (isEnded || isClosed.get()) {
            return;
        }
        isExpired = true;
        if (login.mechanism() == Mechanism.CERTIFICATE) {
            AuthenticationInterceptor.closeConnection(this);
        }
        var registered = stream;
        if (registered == null) {
            isAborted = true;
            close(Status.UNAUTHENTICATED, new Metadata());
        } else {
            registered.stop();
        }
    }

    @Override
    public void request(int messages) {
        if (!isExpired) {
            super.request(messages);
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (isClosed.getAndSet(true)) {
            return;
        }
        if (isExpired && !status.isOk()) {
            var _ =
                    CallerInterceptor.reject(
                            delegate(),
                            ApiError.of(
                                    ErrorReason.CREDENTIALS_EXPIRED,
                                    cause() + "; open the stream again with current credentials"));
        } else {
            super.close(status, trailers);
        }
    }

    private String cause() {
        if (isBlocked) {
            return "an administrator has blocked this user";
        }
        return switch (login.mechanism()) {
            case CERTIFICATE -> "the client certificate has expired";
            case BEARER -> "the token has expired";
            default -> "the user's password has been changed or deleted";
        };
    }
}
