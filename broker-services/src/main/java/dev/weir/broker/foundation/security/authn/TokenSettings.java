// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.util.List;

/// The requirements for JSON Web Tokens.
///
/// @param keysUrl the address of the issuer's JSON Web Key Set
/// @param refreshMs the age at which the keys are fetched again
/// @param audiences the accepted audiences; a token must name one of them
/// @param userClaim the claim that holds the user name
record TokenSettings(
        URI keysUrl,
        long refreshMs,
        String issuer,
        List<String> audiences,
        String userClaim,
        int clockSkewSeconds) {

    /// Returns null if tokens are not enabled.
    static @Nullable TokenSettings of(BrokerConfig config) {
        var url = config.find(BrokerConfigKey.OAUTH_JWKS_URL);
        return url == null
                ? null
                : new TokenSettings(
                        url,
                        config.get(BrokerConfigKey.OAUTH_JWKS_REFRESH_MS),
                        config.get(BrokerConfigKey.OAUTH_ISSUER),
                        config.get(BrokerConfigKey.OAUTH_AUDIENCE),
                        config.get(BrokerConfigKey.OAUTH_SUB_CLAIM),
                        config.get(BrokerConfigKey.OAUTH_CLOCK_SKEW_SECONDS));
    }
}
