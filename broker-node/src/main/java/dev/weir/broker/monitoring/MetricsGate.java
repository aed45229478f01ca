// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.monitoring;

import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.console.HttpListener;
import dev.weir.broker.console.OriginValidator;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.foundation.security.authn.ClientInfo;
import dev.weir.broker.foundation.security.authn.ConnectionAuthenticator;
import dev.weir.broker.foundation.security.authn.LoginFailure;
import dev.weir.broker.foundation.security.authn.LoginResult;
import dev.weir.broker.foundation.security.core.Visibility;

import javax.net.ssl.SSLSession;

/// Decides who may read the HTTP endpoint `/metrics`. Over TLS, the caller must authenticate and
/// have the `DESCRIBE` permission on the cluster. Plaintext connections need no credentials, and
/// are anonymous. Thread-safe.
public record MetricsGate(
        OriginValidator origins, AuthenticationService authentication, AccessControl access) {
    private static final String PROTOCOL = "metrics";

    /// Whether a request may read the metrics.
    sealed interface Decision {}

    /// @param status the HTTP status code
    record Refusal(int status, String message) implements Decision {}

    /// @param visibility the topics and groups that the response may name
    record Admitted(Visibility visibility) implements Decision {}

    /// May block, and may set response headers.
    Decision check(HttpExchange exchange) {
        var foreignOrigin = origins.checkMetrics(exchange.getRequestHeaders());
        if (foreignOrigin.isPresent()) {
            return new Refusal(403, foreignOrigin.get());
        }
        var session = HttpListener.sessionOf(exchange);
        if (session == null) {
            return HttpListener.admit(exchange, Principal.ANONYMOUS)
                    ? new Admitted(access.visibility(caller(exchange, Principal.ANONYMOUS)))
                    : new Refusal(503, HttpListener.TOO_MANY_CONNECTIONS);
        }
        var header = exchange.getRequestHeaders().getFirst("Authorization");
        var forwardedFor = exchange.getRequestHeaders().get(ClientAddress.FORWARDED_FOR);
        var result =
                authenticatorOf(exchange, session)
                        .authenticate(header, () -> ClientAddress.forwardedClient(forwardedFor));
        return switch (result.join()) {
            case LoginResult.Rejected(var failure, _) when failure.isTemporary() ->
                    new Refusal(503, failure.message());
            case LoginResult.Rejected(var failure, _) -> unauthenticated(exchange, failure);
            // An open client listener does not open this one.
            case LoginResult.Login login when login.isAnonymous() ->
                    unauthenticated(exchange, LoginFailure.NO_CREDENTIALS);
            case LoginResult.Login login when !HttpListener.admit(exchange, login.principal()) ->
                    new Refusal(503, HttpListener.TOO_MANY_CONNECTIONS);
            case LoginResult.Login login -> authorize(exchange, login);
        };
    }

    /// Returns the connection's authenticator, so that a scraper's password is verified and its
    /// login recorded only once. Sessions are never resumed, so each belongs to one connection.
    private ConnectionAuthenticator authenticatorOf(HttpExchange exchange, SSLSession session) {
        var key = ConnectionAuthenticator.class.getName();
        if (session.getValue(key) instanceof ConnectionAuthenticator existing) {
            return existing;
        }
        var created =
                authentication.connect(
                        ClientInfo.of(
                                PROTOCOL,
                                exchange.getRemoteAddress(),
                                session,
                                HttpListener.isOpen(exchange)));
        session.putValue(key, created);
        return created;
    }

    private static Decision unauthenticated(HttpExchange exchange, LoginFailure failure) {
        exchange.getResponseHeaders()
                .set("WWW-Authenticate", "Basic realm=\"Weir\", charset=\"UTF-8\"");
        return new Refusal(401, failure.message());
    }

    private Decision authorize(HttpExchange exchange, LoginResult.Login login) {
        var caller = caller(exchange, login.principal());
        try {
            access.requireCluster(caller, Authorizer.Operation.DESCRIBE);
            return new Admitted(access.visibility(caller));
        } catch (ApiException denied) {
            return new Refusal(403, denied.error().message());
        }
    }

    private static RequestContext caller(HttpExchange exchange, Principal principal) {
        return RequestContext.ofConnection(
                principal, PROTOCOL, exchange.getRemoteAddress(), RequestContext.Source.CLIENT);
    }
}
