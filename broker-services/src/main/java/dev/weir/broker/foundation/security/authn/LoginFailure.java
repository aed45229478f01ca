// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;

import java.util.Locale;

/// The reasons for which a login is refused. None of them reveals whether a user exists, and none
/// quotes the client's input.
public enum LoginFailure {
    NO_CREDENTIALS("this cluster requires a client certificate, a password or a token"),
    INVALID_CERTIFICATE(
            "the client certificate does not identify a user; issue one with 'weir cert user'"),
    EXPIRED_CERTIFICATE("the client certificate has expired; connect again with a renewed one"),
    INVALID_PASSWORD("the user name or password is wrong"),
    /// Reported only to a client whose credentials are valid.
    USER_BLOCKED("an administrator has blocked this user"),
    UNSUPPORTED_MECHANISM("the authentication mechanism is not enabled"),
    PLAINTEXT("passwords and tokens are accepted only over TLS"),
    MALFORMED("the credentials are malformed or too large"),
    OUT_OF_ORDER("the client did not follow the order of the SASL exchange"),
    TIMEOUT("the client did not complete its login in time"),
    AUTHORIZATION_ID("the authorization id must be empty or equal to the user name"),
    PRINCIPAL_CHANGED("the user of a connection cannot change; open another connection"),
    TOKEN_ALGORITHM("the token must be signed with an RS, PS or ES algorithm"),
    TOKEN_SIGNATURE("the token is not signed with one of the issuer's keys"),
    TOKEN_ISSUER("the token's issuer is not sasl.oauthbearer.expected.issuer"),
    TOKEN_AUDIENCE("the token's audience is not in sasl.oauthbearer.expected.audience"),
    TOKEN_EXPIRED("the token has expired; obtain a new one"),
    TOKEN_CLAIMS("the token has no expiry, is not valid yet, or names no valid user"),
    KEYS_UNAVAILABLE("the node cannot fetch the keys of the token's issuer; retry later"),
    OVERLOADED("too many logins are waiting; retry later"),
    CONNECTION_CLOSED("the connection was closed before its credentials were checked");

    private final String description;

    LoginFailure(String description) {
        this.description = description;
    }

    /// Returns the cause in the audit log and metrics.
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /// Returns the text for the client and the log.
    public String message() {
        return "authentication failed: " + description;
    }

    /// Returns whether the credentials were not checked, so that a retry with them may succeed.
    public boolean isTemporary() {
        return this == KEYS_UNAVAILABLE || this == OVERLOADED || this == CONNECTION_CLOSED;
    }

    /// Returns the error for the client.
    public ApiError error() {
        var reason =
                switch (this) {
                    case EXPIRED_CERTIFICATE -> ErrorReason.CREDENTIALS_EXPIRED;
                    case KEYS_UNAVAILABLE -> ErrorReason.NODE_NOT_READY;
                    case OVERLOADED, CONNECTION_CLOSED -> ErrorReason.NODE_OVERLOADED;
                    default -> ErrorReason.UNAUTHENTICATED;
                };
        return ApiError.of(reason, message());
    }
}
