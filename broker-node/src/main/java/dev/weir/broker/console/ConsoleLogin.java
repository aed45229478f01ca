// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.gson.JsonObject;
import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.foundation.security.authn.ClientInfo;
import dev.weir.broker.foundation.security.authn.ConnectionAuthenticator;
import dev.weir.broker.foundation.security.authn.LoginResult;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.time.Clock;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/// Identifies the sender of each request to the console, and starts and ends the sessions of
/// browsers. The [AuthenticationService] checks all credentials.
///
/// A request is identified by its session cookie, else by its `Authorization` header, else by its
/// client certificate. A browser's certificate is accepted only in a login request. Otherwise the
/// user could never sign out, because the browser presents the certificate with every request.
///
/// Thread-safe. Methods block while a password or token is checked.
public final class ConsoleLogin {

    /// The protocol name in the request context of console calls.
    private static final String PROTOCOL = "console";

    /// The header with which a page marks the refreshes that no user has asked for.
    private static final String UNATTENDED_HEADER = "Weir-Unattended";

    private static final int MAX_CONNECTIONS = 128;

    private final AuthenticationService authentication;
    private final SessionStore sessions;
    private final SessionCookie cookie;

    /// The most recently used connections, so that a header is verified and audited once for each.
    private final LinkedHashMap<ClientInfo, ConnectionAuthenticator> connections =
            new LinkedHashMap<>(16, 0.75f, true);

    /// The settings of sessions.
    ///
    /// @param isHttps whether the console itself serves HTTPS
    /// @param idleMs the time without activity of the user after which a session ends
    /// @param lifetimeMs the time after which a session ends regardless of its use
    public record Settings(
            UUID clusterId, int nodeId, boolean isHttps, long idleMs, long lifetimeMs) {}

    public ConsoleLogin(AuthenticationService authentication, Settings settings) {
        this.authentication = authentication;
        this.sessions = new SessionStore(settings.idleMs, settings.lifetimeMs, Clock.SYSTEM);
        this.cookie = new SessionCookie(settings.clusterId, settings.nodeId, settings.isHttps);
    }

    /// Returns the sender of a request.
    ///
    /// @throws ApiException if its credentials are missing or not accepted, or if the listener has
    ///   too many connections
    ConsoleCaller identify(HttpExchange exchange) {
        var caller = authenticate(exchange);
        if (!HttpListener.admit(exchange, caller.context().principal())) {
            throw new ApiException(
                    ApiError.of(ErrorReason.NODE_OVERLOADED, HttpListener.TOO_MANY_CONNECTIONS));
        }
        return caller;
    }

    private ConsoleCaller authenticate(HttpExchange exchange) {
        var headers = exchange.getRequestHeaders();
        var peer = ConsolePeer.of(exchange);
        boolean isBrowser = OriginValidator.isBrowser(headers);
        if (!authentication.isEnabled() || (isBrowser && authentication.allowsAnonymous())) {
            var principal = authentication.anonymousPrincipal(peer.address());
            return new ConsoleCaller(context(principal, peer), true, null, () -> true);
        }
        var session = sessionsOf(exchange).findFirst().orElse(null);
        if (session != null) {
            if (exchange.getRequestMethod().equals("POST")
                    && !headers.containsKey(UNATTENDED_HEADER)) {
                session.touch();
            }
            return new ConsoleCaller(
                    context(session.principal(), peer), false, session, session::isValid);
        }
        var authorization = headers.getFirst("Authorization");
        if (authorization == null && !authentication.allowsAnonymous()) {
            // These are not failed logins: every browser arrives like this before it signs in, and
            // load balancers probe the login page.
            boolean isProbe =
                    peer.certificate() == null
                            && StaticFileHandler.isIndex(exchange.getRequestURI().getPath());
            if (!cookie.read(headers).isEmpty()) {
                throw new ApiException(ConsoleCaller.EXPIRED);
            } else if (isBrowser || isProbe) {
                throw new ApiException(ApiError.of(ErrorReason.UNAUTHENTICATED, "sign in first"));
            }
        }
        var login = await(connection(peer).authenticate(authorization, peer::forwardedClient));
        return new ConsoleCaller(
                context(login.principal(), peer),
                login.isAnonymous(),
                null,
                () -> authentication.isValid(login));
    }

    /// Handles `POST /login`. The new session has a new id, and replaces any that the browser had.
    ///
    /// @throws ApiException if the login is refused
    ConsoleResponse signIn(HttpExchange exchange) throws IOException {
        if (authentication.allowsAnonymous()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_REQUEST,
                            "this node's console requires no login; reload the page"));
        }
        var login = check(LoginRequest.read(exchange.getRequestBody()), ConsolePeer.of(exchange));
        sessionsOf(exchange).forEach(SessionStore.Session::end);
        var session =
                sessions.create(login.principal(), () -> authentication.isValid(login))
                        .orElseThrow(ConsoleLogin::tooManySessions);
        exchange.getResponseHeaders()
                .add("Set-Cookie", cookie.set(exchange.getRequestHeaders(), session.id()));
        return ConsoleResponse.json("{}");
    }

    /// Handles `POST /logout`. It succeeds even if the session has already ended.
    ConsoleResponse signOut(HttpExchange exchange) {
        sessionsOf(exchange).forEach(SessionStore.Session::end);
        if (authentication.isEnabled()) {
            exchange.getResponseHeaders()
                    .add("Set-Cookie", cookie.remove(exchange.getRequestHeaders()));
        }
        return ConsoleResponse.json("{}");
    }

    /// Handles `GET /session`: `{"name":..,"isSuperUser":..,"canSignOut":..}`, or `{}` for an
    /// anonymous caller.
    static ConsoleResponse describe(ConsoleCaller caller) {
        var json = new JsonObject();
        if (!caller.isAnonymous()) {
            var principal = caller.context().principal();
            json.addProperty("name", principal.name());
            json.addProperty("isSuperUser", !(principal instanceof Principal.User));
            json.addProperty("canSignOut", caller.session() != null);
        }
        return ConsoleResponse.json(json.toString());
    }

    private Login check(LoginRequest request, ConsolePeer peer) {
        var client = clientInfo(peer).forwardedFor(peer.forwardedClient());
        var authenticator = authentication.connect(client);
        return switch (request) {
            case LoginRequest.Password(var user, var password) ->
                    await(authenticator.authenticatePassword(user, password));
            case LoginRequest.Token(var token) -> await(authenticator.authenticateToken(token));
            case LoginRequest.Certificate() -> {
                var result = authenticator.authenticate();
                if (client.certificate() == null) {
                    throw new ApiException(
                            ApiError.of(
                                    ErrorReason.UNAUTHENTICATED,
                                    "the browser presented no certificate; import yours into it,"
                                        + " restart it, and select the certificate when it asks"));
                }
                yield accepted(result);
            }
        };
    }

    private Stream<SessionStore.Session> sessionsOf(HttpExchange exchange) {
        return cookie.read(exchange.getRequestHeaders()).stream()
                .flatMap(id -> sessions.find(id).stream());
    }

    private ConnectionAuthenticator connection(ConsolePeer peer) {
        synchronized (connections) {
            var connection = connections.computeIfAbsent(clientInfo(peer), authentication::connect);
            if (connections.size() > MAX_CONNECTIONS) {
                connections.pollFirstEntry();
            }
            return connection;
        }
    }

    /// A console on plain HTTP is meant for a proxy that terminates TLS, so it accepts passwords.
    private static ClientInfo clientInfo(ConsolePeer peer) {
        return new ClientInfo(PROTOCOL, peer.address(), peer.certificate(), true, peer.isOpen());
    }

    private static RequestContext context(Principal principal, ConsolePeer peer) {
        return RequestContext.ofConnection(
                principal, PROTOCOL, peer.address(), RequestContext.Source.CLIENT);
    }

    private static Login await(CompletableFuture<LoginResult> result) {
        try {
            return accepted(result.get());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new ApiException(StreamErrors.stopping());
        } catch (ExecutionException e) {
            throw new IllegalStateException("the check of a login failed", e);
        }
    }

    private static Login accepted(LoginResult result) {
        return switch (result) {
            case Login login -> login;
            case LoginResult.Rejected(var failure, _) -> throw new ApiException(failure.error());
        };
    }

    private static ApiException tooManySessions() {
        var message =
                "this node has reached its limit of "
                        + SessionStore.MAX_SESSIONS
                        + " console sessions; use another node";
        return new ApiException(ApiError.of(ErrorReason.NODE_OVERLOADED, message));
    }
}
