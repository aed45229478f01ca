// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import static dev.weir.broker.foundation.security.authn.TestAuthentication.outcome;
import static dev.weir.broker.foundation.security.authn.TestAuthentication.send;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;

import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.SaslExchange.Step;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Tests HTTP Bearer and SASL OAUTHBEARER authentication against a token issuer that serves its
/// keys over HTTP.
class TokenLoginTest {

    private static final String ISSUER = "https://issuer.example";

    private final AtomicInteger fetches = new AtomicInteger();
    private volatile List<JWK> published = List.of();
    private HttpServer issuer;
    private ECKey key;
    private TestAuthentication node;

    @BeforeEach
    void start() throws Exception {
        key = newKey("1");
        published = List.of(key);
        issuer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        issuer.createContext(
                "/",
                exchange -> {
                    fetches.incrementAndGet();
                    try (exchange) {
                        exchange.sendResponseHeaders(published.isEmpty() ? 503 : 200, 0);
                        exchange.getResponseBody()
                                .write(
                                        new JWKSet(published)
                                                .toString()
                                                .getBytes(StandardCharsets.UTF_8));
                    }
                });
        issuer.start();
        node = newNode(3_600_000, "sub");
    }

    @AfterEach
    void stop() {
        node.close();
        issuer.stop(0);
    }

    @Test
    void validTokensShareOneFetchOfTheKeys() throws Exception {
        assertThat(fetches).hasValue(0);
        assertThat(bearer(sign(key, claims()))).isEqualTo("alice");
        assertThat(
                        bearer(
                                sign(
                                        key,
                                        claims().subject("Böqüárd,=")
                                                .audience(List.of("other", "weir")))))
                .isEqualTo("Böqüárd,=");
        assertThat(bearer(sign(key, claims().claim("groups", "g".repeat(11_000)))))
                .isEqualTo("alice");
        assertThat(fetches).hasValue(1);
    }

    @Test
    void tokenWithWrongClaimsIsRefused() throws Exception {
        assertThat(bearer(sign(key, claims().issuer(ISSUER + "/")))).isEqualTo("TOKEN_ISSUER");
        assertThat(bearer(sign(key, claims().issuer(null)))).isEqualTo("TOKEN_ISSUER");
        assertThat(bearer(sign(key, claims().audience("other")))).isEqualTo("TOKEN_AUDIENCE");
        assertThat(bearer(sign(key, claims().audience(List.of())))).isEqualTo("TOKEN_AUDIENCE");
        assertThat(bearer(sign(key, claims().expirationTime(in(-60))))).isEqualTo("TOKEN_EXPIRED");
        assertThat(bearer(sign(key, claims().expirationTime(in(-5)))))
                .as("within the clock skew")
                .isEqualTo("alice");
        for (var claims :
                List.of(
                        claims().expirationTime(null),
                        claims().notBeforeTime(in(60)),
                        claims().subject(null),
                        claims().subject("ANONYMOUS"),
                        claims().subject("a\nb"))) {
            assertThat(bearer(sign(key, claims))).isEqualTo("TOKEN_CLAIMS");
        }
    }

    @Test
    void unsignedSymmetricAndMalformedTokensAreRefusedWithoutFetchingKeys() throws Exception {
        var symmetric =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.HS256).keyID("1").build(),
                        claims().build());
        symmetric.sign(new MACSigner(key.toPublicKey().getEncoded()));

        assertThat(bearer(new PlainJWT(claims().build()).serialize())).isEqualTo("TOKEN_ALGORITHM");
        assertThat(bearer(symmetric.serialize())).isEqualTo("TOKEN_ALGORITHM");
        assertThat(bearer(sign(key, claims().claim("groups", "g".repeat(13_000)))))
                .isEqualTo("MALFORMED");
        assertThat(bearer("a.b.c")).isEqualTo("MALFORMED");
        assertThat(bearer(Base64URL.encode("{\"a\":" + "[".repeat(10_000)) + ".e30.AA"))
                .isEqualTo("MALFORMED");
        assertThat(fetches).hasValue(0);
    }

    @Test
    void forgedTokensAreRefusedAndShareFetches() throws Exception {
        var forged = newKey("1");
        var ownKey =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.ES256).jwk(forged.toPublicJWK()).build(),
                        claims().build());
        ownKey.sign(new ECDSASigner(forged));
        var tokens =
                List.of(ownKey.serialize(), sign(forged, claims()), sign(newKey("2"), claims()));
        long startNs = System.nanoTime();

        var results =
                IntStream.range(0, 9)
                        .mapToObj(i -> node.connect().authenticateToken(tokens.get(i % 3)))
                        .toList();

        assertThat(results).map(result -> outcome(result)).containsOnly("TOKEN_SIGNATURE");
        assertThat(fetches.get())
                .isLessThanOrEqualTo(
                        1 + (int) Duration.ofNanos(System.nanoTime() - startNs).toSeconds());
    }

    /// The issuer replaces a key and keeps its id, and all new tokens are refused (quack-oauth
    /// #15).
    @Test
    void keyReplacedUnderTheSameIdIsFetched() throws Exception {
        assertThat(bearer(sign(key, claims()))).isEqualTo("alice");
        var replaced = newKey("1");
        published = List.of(replaced);

        assertThat(bearer(sign(replaced, claims()))).isEqualTo("alice");
    }

    /// A broker does not start while the token issuer is down (strimzi-kafka-oauth #174).
    @Test
    void issuerThatIsDownAtFirstCausesATemporaryFailure() throws Exception {
        published = List.of();
        assertThat(bearer(sign(key, claims()))).isEqualTo("KEYS_UNAVAILABLE");

        published = List.of(key);
        assertThat(bearer(sign(key, claims()))).isEqualTo("alice");
    }

    @Test
    @Tag("long")
    void oldKeysSurviveAnOutageButNotTheirWithdrawal() throws Exception {
        node.close();
        node = newNode(1, "sub");
        assertThat(bearer(sign(key, claims()))).isEqualTo("alice");

        published = List.of();
        assertThat(bearer(sign(newKey("2"), claims()))).isEqualTo("KEYS_UNAVAILABLE");
        assertThat(bearer(sign(key, claims()))).isEqualTo("alice");

        var next = newKey("2");
        published = List.of(next);
        assertThat(bearer(sign(next, claims()))).isEqualTo("alice");
        assertThat(bearer(sign(key, claims()))).isEqualTo("TOKEN_SIGNATURE");
    }

    @Test
    void rsaAccessTokenNamesItsUserInTheConfiguredClaim() throws Exception {
        var rsa = new RSAKeyGenerator(2_048).generate();
        published = List.of(rsa);
        node.close();
        node = newNode(3_600_000, "client_id");
        var token =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.RS256)
                                .type(new JOSEObjectType("at+jwt"))
                                .build(),
                        claims().claim("client_id", "billing").build());
        token.sign(new RSASSASigner(rsa));

        assertThat(bearer(token.serialize())).isEqualTo("billing");
    }

    @Test
    void oauthBearerIgnoresExtensionsAndChecksTheAuthorizationId() throws Exception {
        var auth = "\1auth=Bearer " + sign(key, claims()) + "\1";

        assertThat(oauthBearer("n,," + auth + "logicalCluster=a\1\1")).isEqualTo("alice");
        assertThat(oauthBearer("n,a=alice," + auth + "\1")).isEqualTo("alice");
        assertThat(oauthBearer("n,a=admin," + auth + "\1")).isEqualTo("AUTHORIZATION_ID");
        assertThat(oauthBearer("n,," + auth)).isEqualTo("MALFORMED");
        assertThat(oauthBearer("n,," + auth + "a=b\1".repeat(4_000) + "\1")).isEqualTo("MALFORMED");
        assertThat(oauthBearer("n,a=" + "a".repeat(15_000) + "," + auth + "\1"))
                .isEqualTo("MALFORMED");
    }

    /// After an error challenge, sends a valid token instead of the acknowledgement, which must not
    /// help.
    private String oauthBearer(String message) throws Exception {
        var exchange = node.connect().startSasl(Mechanism.OAUTHBEARER, null);
        var step = send(exchange, message);
        if (step instanceof Step.Finished(var result, _)) {
            assertThat(result).isInstanceOf(Login.class);
            return outcome(result);
        }
        assertThat(outcome(step)).isEqualTo("{\"status\":\"invalid_token\"}");
        return outcome(send(exchange, "n,,\1auth=Bearer " + sign(key, claims()) + "\1\1"));
    }

    private TestAuthentication newNode(long refreshMs, String userClaim) {
        var url = URI.create("http://127.0.0.1:" + issuer.getAddress().getPort() + "/keys");
        return new TestAuthentication(
                new TokenSettings(url, refreshMs, ISSUER, List.of("weir"), userClaim, 30), 0);
    }

    private String bearer(String token) {
        return outcome(node.connect().authenticate("bearer " + token));
    }

    private static ECKey newKey(String id) throws JOSEException {
        return new ECKeyGenerator(Curve.P_256).keyID(id).generate();
    }

    private static JWTClaimsSet.Builder claims() {
        return new JWTClaimsSet.Builder()
                .issuer(ISSUER)
                .audience("weir")
                .subject("alice")
                .expirationTime(in(600));
    }

    private static Date in(int seconds) {
        return Date.from(Instant.now().plusSeconds(seconds));
    }

    private static String sign(ECKey signer, JWTClaimsSet.Builder claims) throws JOSEException {
        var token =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(signer.getKeyID()).build(),
                        claims.build());
        token.sign(new ECDSASigner(signer));
        return token.serialize();
    }
}
