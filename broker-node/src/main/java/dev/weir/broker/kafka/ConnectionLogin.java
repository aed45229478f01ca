// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.connection.ConnectionAdmission;
import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.foundation.security.authn.ClientInfo;
import dev.weir.broker.foundation.security.authn.ConnectionAuthenticator;
import dev.weir.broker.foundation.security.authn.LoginFailure;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;
import dev.weir.broker.foundation.security.authn.Mechanism;
import dev.weir.broker.foundation.security.authn.SaslExchange;
import dev.weir.broker.foundation.security.authn.SaslExchange.Step;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.common.Endpoint;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;

import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Readable;
import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/// Handles the authentication of one Kafka client connection: the SASL exchange, re-authentication
/// (KIP-368) and session expiry. Used on nodes with TLS enabled (`tls.dir`). Any SASL failure
/// closes the connection.
///
/// If the client starts with a SASL login, that login determines the principal. Otherwise the
/// client's certificate does. The principal cannot change once a request has been served, because
/// state may by then be tied to the principal: fetch sessions, and any connections that relay the
/// client's requests to other nodes.
///
/// Not thread-safe: confined to the connection's event loop.
final class ConnectionLogin implements AutoCloseable {

    /// Allows for a request that was sent just before the end of the session. It never extends a
    /// token.
    private static final long TRANSIT_MS = 1_000;

    /// The longest extension of a session whose requests are held back by a quota. It is the
    /// default `request.timeout.ms` of Kafka's clients.
    private static final long MAX_EXTENSION_MS = 30_000;

    /// A client logs in again only after its open requests, so it gets this long after the last
    /// one.
    private static final long SESSION_GRACE_MS = 500;

    private static final String NOT_AUTHENTICATED = "authentication";
    private static final String EXPIRED = "credentials_expired";

    private final Shared shared;
    private final KafkaConnection host;
    private final Channel channel;
    private final ConnectionAuthenticator authenticator;
    private final UnauthenticatedRequests requests = new UnauthenticatedRequests();

    private @Nullable Login login;
    private Mechanism mechanism = Mechanism.NONE;
    private @Nullable SaslExchange exchange;
    private @Nullable RawTokenReader rawTokens;
    private boolean isBusy;
    private boolean isDenied;
    private boolean isSessionOver;
    private @Nullable Future<?> loginTimer;
    private @Nullable Future<?> sessionTimer;
    private AuthenticationService.@Nullable Watch watch;

    /// The dependencies of all connections of a listener.
    ///
    /// @param budget holds the requests of clients that have not logged in, so that they cannot
    ///   take the memory of the others
    record Shared(
            AuthenticationService service, UnauthenticatedResponses denials, MemoryBudget budget) {

        /// Fits a request of every connection that has not logged in, so that none has to wait.
        private static final int BUDGET_BYTES =
                2 * ConnectionAdmission.MAX_PENDING * UnauthenticatedRequests.MAX_SASL_BYTES;

        Shared(AuthenticationService service, Endpoint advertised) {
            this(service, new UnauthenticatedResponses(advertised), new MemoryBudget(BUDGET_BYTES));
        }
    }

    /// @param channel its TLS handshake, if any, must be complete
    ConnectionLogin(Shared shared, KafkaConnection host, Channel channel) {
        this.shared = shared;
        this.host = host;
        this.channel = channel;
        var tls = channel.pipeline().get(SslHandler.class);
        var session = tls == null ? null : tls.engine().getSession();
        authenticator =
                shared.service.connect(
                        ClientInfo.of(
                                host.caller().protocol(),
                                ClientAddress.of(channel),
                                session,
                                channel::isOpen));
        if (isRestricted()) {
            startLoginTimer();
        }
    }

    /// Returns whether [UnauthenticatedRequests] and [#budget] apply.
    boolean isRestricted() {
        return login == null && !authenticator.hasImplicitLogin();
    }

    /// Returns the caller of the next request. A certificate takes effect only when the first
    /// request starts, but that request's memory must already be charged to its user.
    RequestContext expectedCaller() {
        var caller = host.caller();
        var principal = login == null ? authenticator.certificatePrincipal() : null;
        return principal == null
                ? caller
                : RequestContext.ofConnection(
                        principal, caller.protocol(), caller.address(), caller.source());
    }

    MemoryBudget budget() {
        return shared.budget;
    }

    /// Decides from its first bytes whether a request may be read. If not, closes the connection.
    boolean mayRead(short apiKey, int sizeBytes) {
        if (!isRestricted() || requests.tryRead(apiKey, sizeBytes, exchange != null)) {
            return true;
        }
        ConnectionSlot.of(channel).recordExcess();
        if (sizeBytes > UnauthenticatedRequests.MAX_SASL_BYTES) {
            refuseOversized();
        } else if (exchange != null) {
            refuse(LoginFailure.OUT_OF_ORDER, () -> {});
        } else {
            // Records the missing credentials.
            var _ = authenticator.authenticate();
            host.disconnect(NOT_AUTHENTICATED, "the request is not allowed before a login");
        }
        return false;
    }

    /// Returns whether reading must pause, because a login's outcome determines how to read on.
    boolean isBusy() {
        return isBusy;
    }

    /// Decides whether a request may reach its handler. If not, responds to it or closes the
    /// connection.
    ///
    /// @throws RuntimeException if the request is refused and its body is malformed
    boolean admit(KafkaApi api, Readable body, KafkaCall call) {
        if (api == KafkaApi.SASL_HANDSHAKE || api == KafkaApi.SASL_AUTHENTICATE) {
            return true;
        }
        if (exchange != null) {
            refuse(LoginFailure.OUT_OF_ORDER, call::completeWithoutResponse);
            return false;
        }
        if (api == KafkaApi.API_VERSIONS) {
            return true;
        }
        if (isSessionOver) {
            host.disconnect(EXPIRED, "the SASL session has ended");
            call.completeWithoutResponse();
            return false;
        }
        return login != null || admitWithoutSasl(api, body, call);
    }

    private boolean admitWithoutSasl(KafkaApi api, Readable body, KafkaCall call) {
        switch (authenticator.authenticate()) {
            case Login accepted -> accept(accepted);
            case Rejected(var failure, _) -> {
                isDenied = true;
                var response =
                        isRestricted()
                                ? shared.denials.create(api, call.version(), body, failure)
                                : null;
                if (response == null) {
                    host.disconnect(NOT_AUTHENTICATED, failure.message());
                    call.completeWithoutResponse();
                } else {
                    call.respond(response);
                }
            }
        }
        return login != null;
    }

    /// Handles `SaslHandshake`. After version 0, the client sends its messages without request
    /// headers.
    void handshake(SaslHandshakeRequestData request, KafkaCall call) {
        var enabled = authenticator.saslMechanisms();
        var response =
                new SaslHandshakeResponseData()
                        .setMechanisms(enabled.stream().map(Mechanism::label).toList());
        if (exchange != null) {
            refuse(
                    LoginFailure.OUT_OF_ORDER,
                    () -> call.respond(response.setErrorCode(Errors.ILLEGAL_SASL_STATE.code())));
            return;
        }
        mechanism =
                enabled.stream()
                        .filter(each -> each.label().equals(request.mechanism()))
                        .findAny()
                        .orElse(Mechanism.NONE);
        if (mechanism == Mechanism.NONE) {
            refuse(
                    LoginFailure.UNSUPPORTED_MECHANISM,
                    () ->
                            call.respond(
                                    response.setErrorCode(
                                            Errors.UNSUPPORTED_SASL_MECHANISM.code())));
            return;
        }
        exchange = authenticator.startSasl(mechanism, login == null ? null : login.principal());
        rawTokens =
                call.version() == 0
                        ? new RawTokenReader(UnauthenticatedRequests.MAX_SASL_BYTES)
                        : null;
        startLoginTimer();
        call.respond(response);
    }

    /// Handles `SaslAuthenticate`.
    ///
    /// If the login succeeds but the listener has no room for the connection, the connection is
    /// closed without an error, so that the client retries.
    void authenticate(SaslAuthenticateRequestData request, KafkaCall call) {
        if (exchange == null) {
            refuse(
                    LoginFailure.OUT_OF_ORDER,
                    () ->
                            call.respond(
                                    error(Errors.ILLEGAL_SASL_STATE, LoginFailure.OUT_OF_ORDER)));
            return;
        }
        evaluate(
                request.authBytes(),
                (message, lifetimeMs) ->
                        call.respond(
                                new SaslAuthenticateResponseData()
                                        .setErrorMessage(null)
                                        .setAuthBytes(message)
                                        .setSessionLifetimeMs(lifetimeMs)),
                failure -> {
                    // Clients never retry after an error, but do after a closed connection.
                    if (failure.isTemporary()) {
                        call.completeWithoutResponse();
                    } else {
                        call.respond(error(Errors.SASL_AUTHENTICATION_FAILED, failure));
                    }
                });
    }

    private static SaslAuthenticateResponseData error(Errors code, LoginFailure failure) {
        return new SaslAuthenticateResponseData()
                .setErrorCode(code.code())
                .setErrorMessage(failure.message());
    }

    /// Consumes bytes if the client is sending SASL messages without request headers.
    ///
    /// @return false if the bytes belong to a request
    boolean readRawToken(ByteBuf bytes) {
        if (rawTokens == null) {
            return false;
        }
        byte[] token;
        try {
            token = rawTokens.read(bytes);
        } catch (IllegalArgumentException _) {
            refuseOversized();
            return true;
        }
        if (token != null) {
            evaluate(token, (message, _) -> sendRawToken(message), _ -> {});
        }
        return true;
    }

    private void sendRawToken(byte[] message) {
        var frame = channel.alloc().buffer().writeInt(message.length).writeBytes(message);
        var _ = host.handlerContext().writeAndFlush(frame);
        host.processInbound();
    }

    /// Closes the connection because a request exceeds the size of any SASL message.
    private void refuseOversized() {
        refuse(LoginFailure.MALFORMED, () -> {});
    }

    /// @param reply receives the next message for the client, and the session's lifetime in
    ///   milliseconds
    private void evaluate(
            byte[] message, ObjLongConsumer<byte[]> reply, Consumer<LoginFailure> onRefused) {
        await(
                Objects.requireNonNull(exchange).evaluate(message),
                step -> {
                    switch (step) {
                        case Step.Challenge challenge -> {
                            isBusy = false;
                            reply.accept(challenge.message(), 0);
                        }
                        case Step.Finished(Login accepted, _)
                                when !ConnectionSlot.of(channel).admit(accepted.principal()) -> {
                            host.disconnect(NOT_AUTHENTICATED, "too many connections are open");
                            onRefused.accept(LoginFailure.OVERLOADED);
                        }
                        case Step.Finished(Login accepted, var last) -> {
                            isBusy = false;
                            reply.accept(last, startSession(accepted));
                        }
                        case Step.Finished(Rejected(var failure, _), _) -> {
                            host.disconnect(NOT_AUTHENTICATED, failure.message());
                            onRefused.accept(failure);
                        }
                    }
                });
    }

    /// Records a failure, and after its delay runs `respond` and closes the connection.
    private void refuse(LoginFailure failure, Runnable respond) {
        await(
                authenticator.refuse(mechanism, failure),
                _ -> {
                    host.disconnect(NOT_AUTHENTICATED, failure.message());
                    respond.run();
                });
    }

    private <T> void await(CompletableFuture<T> result, Consumer<T> then) {
        isBusy = true;
        var _ =
                result.thenAcceptAsync(
                        value -> {
                            if (!host.isEnded()) {
                                then.accept(value);
                            }
                        },
                        channel.eventLoop());
    }

    /// Returns the session's lifetime in milliseconds, or 0 if it is unlimited.
    private long startSession(Login accepted) {
        accept(accepted);
        long lifetimeMs = shared.service.sessionLifetimeMs(accepted);
        if (lifetimeMs > 0) {
            long tokenMs = accepted.expiresAtMs() - System.currentTimeMillis();
            long delayMs = Math.min(lifetimeMs + TRANSIT_MS, tokenMs);
            long extensionMs = Math.min(MAX_EXTENSION_MS, tokenMs - delayMs);
            sessionTimer = schedule(() -> extendOrEndSession(extensionMs), delayMs);
        }
        return lifetimeMs;
    }

    /// Extends the session while a quota holds back requests. The client sent them in time, and its
    /// next login is behind them.
    private void extendOrEndSession(long extensionMs) {
        if (extensionMs >= TRANSIT_MS && host.throttle().wasReadPausedWithin(TRANSIT_MS)) {
            sessionTimer = schedule(() -> extendOrEndSession(extensionMs - TRANSIT_MS), TRANSIT_MS);
        } else {
            endSession(false);
        }
    }

    private void accept(Login accepted) {
        close();
        login = accepted;
        exchange = null;
        rawTokens = null;
        isSessionOver = false;
        var caller = host.caller();
        host.setCaller(
                RequestContext.ofConnection(
                        accepted.principal(),
                        caller.protocol(),
                        caller.address(),
                        caller.source()));
        // A token's expiry only ends the session, which the client can renew.
        if (accepted.mechanism() != Mechanism.OAUTHBEARER) {
            watch = shared.service.watch(accepted, () -> host.execute(() -> revoke(accepted)));
        }
    }

    private void revoke(Login ended) {
        if (ended.equals(login) && !host.isEnded()) {
            host.disconnect(EXPIRED, "the certificate has expired, or the password has changed");
        }
    }

    /// Admits no further request, and closes the connection if the client does not log in again.
    /// Open requests are not interrupted.
    private void endSession(boolean wasIdle) {
        isSessionOver = true;
        boolean isIdle = exchange == null && !host.hasOpenRequests();
        if (isIdle && wasIdle) {
            host.disconnect(EXPIRED, "the SASL session has ended");
        } else {
            sessionTimer = schedule(() -> endSession(isIdle), SESSION_GRACE_MS);
        }
    }

    private void startLoginTimer() {
        if (loginTimer == null) {
            loginTimer = schedule(this::onLoginTimeout, ConnectionSlot.LOGIN_TIMEOUT_MS);
        }
    }

    private void onLoginTimeout() {
        // The refusal of a client without credentials has already been recorded.
        if (!isDenied || exchange != null) {
            var _ = authenticator.refuse(mechanism, LoginFailure.TIMEOUT);
        }
        host.disconnect(NOT_AUTHENTICATED, LoginFailure.TIMEOUT.message());
        // Do not wait for a client that does not read.
        var _ = host.handlerContext().close();
    }

    private Future<?> schedule(Runnable task, long delayMs) {
        return channel.eventLoop().schedule(task, delayMs, TimeUnit.MILLISECONDS);
    }

    /// Cancels the timers and the watch.
    @Override
    public void close() {
        if (loginTimer != null) {
            loginTimer.cancel(false);
            loginTimer = null;
        }
        if (sessionTimer != null) {
            sessionTimer.cancel(false);
        }
        if (watch != null) {
            watch.close();
        }
    }
}
