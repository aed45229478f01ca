// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimNames;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.JWTParser;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.BadJWTException;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import com.nimbusds.jwt.proc.ExpiredJWTException;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;
import dev.weir.common.security.SecurityValidator;
import dev.weir.time.Scheduler;

import java.text.ParseException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Verifies JSON Web Tokens (RFC 7519) with Nimbus. Only asymmetric algorithms and the configured
/// issuer's keys are used; keys and addresses in a token's header are ignored.
///
/// Thread-safe; never blocks.
final class TokenVerifier {

    private static final Set<JWSAlgorithm> ALGORITHMS =
            Set.of(
                    JWSAlgorithm.RS256,
                    JWSAlgorithm.RS384,
                    JWSAlgorithm.RS512,
                    JWSAlgorithm.PS256,
                    JWSAlgorithm.PS384,
                    JWSAlgorithm.PS512,
                    JWSAlgorithm.ES256,
                    JWSAlgorithm.ES384,
                    JWSAlgorithm.ES512);

    private final TokenSettings settings;
    private final IssuerKeys keys;
    private final LoginQueue queue;
    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();

    TokenVerifier(TokenSettings settings, LoginQueue queue, Scheduler scheduler) {
        this.settings = settings;
        this.queue = queue;
        this.keys = new IssuerKeys(settings, scheduler);

        var claims =
                new DefaultJWTClaimsVerifier<SecurityContext>(
                        new HashSet<>(settings.audiences()),
                        new JWTClaimsSet.Builder().issuer(settings.issuer()).build(),
                        Set.of(JWTClaimNames.EXPIRATION_TIME),
                        null);
        claims.setMaxClockSkew(settings.clockSkewSeconds());
        processor.setJWTClaimsSetVerifier(claims);
        processor.setJWSKeySelector(
                new JWSVerificationKeySelector<>(
                        ALGORITHMS, (selector, _) -> selector.select(keys.current())));
        // The last two are the types of RFC 9068.
        processor.setJWSTypeVerifier(
                new DefaultJOSEObjectTypeVerifier<>(
                        null,
                        JOSEObjectType.JWT,
                        new JOSEObjectType("at+jwt"),
                        new JOSEObjectType("application/at+jwt")));
    }

    /// Verifies a token. If no cached key fits, the keys are fetched again, because the issuer may
    /// have added one, or replaced one under the same id.
    CompletableFuture<LoginResult> verify(ClientInfo client, String token, Mechanism mechanism) {
        if (token.length() > AuthenticationService.MAX_TOKEN_BYTES) {
            return CompletableFuture.completedFuture(new Rejected(LoginFailure.MALFORMED));
        }
        Function<LoginFailure, CompletableFuture<LoginResult>> check =
                ifNoKeyFits ->
                        queue.submit(
                                client.network(),
                                client.forwardedClient(),
                                token,
                                client.unlessClosed(() -> check(token, mechanism, ifNoKeyFits)));
        var unavailable = new Rejected(LoginFailure.KEYS_UNAVAILABLE);
        return keys.refreshIfOld()
                .thenCompose(_ -> check.apply(unavailable.failure()))
                .thenCompose(
                        result ->
                                result.equals(unavailable)
                                        ? keys.refresh()
                                                .thenCompose(
                                                        isCurrent ->
                                                                check.apply(
                                                                        isCurrent
                                                                                ? LoginFailure
                                                                                        .TOKEN_SIGNATURE
                                                                                : unavailable
                                                                                        .failure()))
                                        : CompletableFuture.completedFuture(result));
    }

    private LoginResult check(String token, Mechanism mechanism, LoginFailure ifNoKeyFits) {
        try {
            if (!(JWTParser.parse(token) instanceof SignedJWT signed)
                    || !ALGORITHMS.contains(signed.getHeader().getAlgorithm())) {
                return new Rejected(LoginFailure.TOKEN_ALGORITHM);
            }
            var claims = signed.getJWTClaimsSet();
            // Checked first, so that the tokens of another issuer do not cause a fetch of the keys.
            if (!settings.issuer().equals(claims.getIssuer())) {
                return new Rejected(LoginFailure.TOKEN_ISSUER);
            }
            try {
                return login(processor.process(signed, null), mechanism);
            } catch (BadJWTException e) {
                return new Rejected(causeOf(e, claims));
            } catch (BadJOSEException _) {
                return new Rejected(isAllowedType(signed) ? ifNoKeyFits : LoginFailure.MALFORMED);
            }
        } catch (ParseException | JOSEException _) {
            return new Rejected(LoginFailure.MALFORMED);
        }
    }

    private boolean isAllowedType(SignedJWT token) {
        try {
            processor.getJWSTypeVerifier().verify(token.getHeader().getType(), null);
            return true;
        } catch (BadJOSEException _) {
            return false;
        }
    }

    private LoginFailure causeOf(BadJWTException failure, JWTClaimsSet claims) {
        if (failure instanceof ExpiredJWTException) {
            return LoginFailure.TOKEN_EXPIRED;
        }
        return settings.audiences().stream().anyMatch(claims.getAudience()::contains)
                ? LoginFailure.TOKEN_CLAIMS
                : LoginFailure.TOKEN_AUDIENCE;
    }

    private LoginResult login(JWTClaimsSet claims, Mechanism mechanism) {
        var expiry = claims.getExpirationTime();
        if (expiry == null
                || !(claims.getClaim(settings.userClaim()) instanceof String name)
                || SecurityValidator.userName(name).isPresent()) {
            return new Rejected(LoginFailure.TOKEN_CLAIMS);
        }
        long expiresAtMs =
                expiry.toInstant().plusSeconds(settings.clockSkewSeconds()).toEpochMilli();
        return new Login(new Principal.User(name), mechanism, expiresAtMs, null);
    }
}
