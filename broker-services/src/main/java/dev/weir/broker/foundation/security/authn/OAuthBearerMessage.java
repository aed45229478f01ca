// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerClientInitialResponse;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;

import javax.security.sasl.SaslException;

/// The client's first message of an OAUTHBEARER login (RFC 7628). Its extensions are validated and
/// ignored.
///
/// @param authorizationId the user as whom the client wants to act; may be empty
record OAuthBearerMessage(String token, String authorizationId) {

    /// These limit the recursion of the parser's regular expressions.
    private static final int MAX_FIELDS = 64;

    private static final int MAX_HEADER_CHARS = 300;

    /// @throws IllegalArgumentException if the message is malformed
    static OAuthBearerMessage parse(byte[] message) {
        var text = Utf8.decode(message);
        int headerEnd = text.indexOf(',', 2);
        if (headerEnd < 0
                || headerEnd > MAX_HEADER_CHARS
                || text.chars().filter(c -> c == 1).count() > MAX_FIELDS) {
            throw new IllegalArgumentException("the message is malformed");
        }
        try {
            var parsed = new OAuthBearerClientInitialResponse(message);
            return new OAuthBearerMessage(
                    parsed.tokenValue(), ScramFormatter.username(parsed.authorizationId()));
        } catch (SaslException _) {
            throw new IllegalArgumentException("the message is malformed");
        }
    }

    @Override
    public String toString() {
        return "OAuthBearerMessage";
    }
}
