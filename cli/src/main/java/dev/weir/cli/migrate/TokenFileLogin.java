// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jwt.JWTParser;

import dev.weir.cli.argument.SmallFiles;

import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.SaslExtensions;
import org.apache.kafka.common.security.auth.SaslExtensionsCallback;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.text.ParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;

/// Logs in to the source cluster with the JWT in the file that
/// `sasl.oauthbearer.token.endpoint.url` names (KIP-768). Kafka's client calls this class again
/// before the token expires. The class replaces Kafka's own login handler, which needs libraries
/// that the `weir` binary does not contain.
public final class TokenFileLogin implements AuthenticateCallbackHandler {
    private static final String EXTENSION_PREFIX = "extension_";

    private final Map<String, String> extensions = new HashMap<>();
    private Path file = Path.of("");

    /// Returns the file that a `file:` URL names.
    ///
    /// @throws IllegalArgumentException if it is missing or another kind of URL
    static Path tokenFile(@Nullable Object url) {
        if (!(url instanceof String text) || !text.startsWith("file:")) {
            throw new IllegalArgumentException(
                    "OAUTHBEARER is supported only with a token in a file: set "
                            + SaslConfigs.SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL
                            + "=file:/PATH");
        }
        return Path.of(URI.create(text.strip()));
    }

    @Override
    public void configure(
            Map<String, ?> config, String mechanism, List<AppConfigurationEntry> jaas) {
        file = tokenFile(config.get(SaslConfigs.SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL));
        for (var option : jaas.getFirst().getOptions().entrySet()) {
            if (option.getKey().startsWith(EXTENSION_PREFIX)) {
                extensions.put(
                        option.getKey().substring(EXTENSION_PREFIX.length()),
                        String.valueOf(option.getValue()));
            }
        }
    }

    @Override
    public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
        for (var callback : callbacks) {
            switch (callback) {
                case OAuthBearerTokenCallback token -> token.token(read(file));
                case SaslExtensionsCallback sasl -> sasl.extensions(new SaslExtensions(extensions));
                default -> throw new UnsupportedCallbackException(callback);
            }
        }
    }

    /// Reads a token without verifying it, which the source does.
    ///
    /// @throws IllegalArgumentException if the file does not contain a JWT with an expiry time
    static OAuthBearerToken read(Path file) {
        try {
            var value = new String(SmallFiles.read(file), UTF_8).strip();
            var claims = JWTParser.parse(value).getJWTClaimsSet();
            if (claims != null && claims.getExpirationTime() != null) {
                return new Token(
                        value,
                        String.valueOf(claims.getSubject()),
                        claims.getExpirationTime().toInstant().toEpochMilli());
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read the token file " + file, e);
        } catch (ParseException _) {
            // Its message may quote the file.
        }
        throw new IllegalArgumentException(file + " does not contain a JWT with an expiry time");
    }

    @Override
    public void close() {}

    private record Token(String value, String principalName, long lifetimeMs)
            implements OAuthBearerToken {
        @Override
        public Set<String> scope() {
            return Set.of();
        }

        @Override
        public @Nullable Long startTimeMs() {
            return null;
        }

        @Override
        public String toString() {
            return "token of " + principalName;
        }
    }
}
