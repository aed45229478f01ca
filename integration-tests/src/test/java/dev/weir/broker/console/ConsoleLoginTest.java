// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests logins, sessions and permissions in the web console, on a node that has TLS and
/// authentication enabled (`tls.dir` is set).
@Tag("services")
@Timeout(60)
class ConsoleLoginTest {

    private static final String PASSWORD = "pä:ss,=wört";
    private static final String ISSUER = "https://issuer.example";
    private static final TestCertificates AUTHORITY = new TestCertificates();

    @TempDir private static Path directory;
    private static ECKey signingKey;
    private static TestNode node;
    private static String base;
    private static ConsoleClient admin;

    /// Has no certificate.
    private static ConsoleClient curl;

    @BeforeAll
    static void start() throws Exception {
        signingKey = new ECKeyGenerator(Curve.P_256).keyID("1").generate();
        var keys =
                Files.writeString(
                        directory.resolve("jwks.json"), new JWKSet(signingKey).toString());
        int port = FreePorts.next();
        node =
                startNode(
                        "main",
                        port,
                        Map.of(
                                "sasl.oauthbearer.jwks.endpoint.url",
                                keys.toUri().toString(),
                                "sasl.oauthbearer.expected.issuer",
                                ISSUER,
                                "sasl.oauthbearer.expected.audience",
                                "weir",
                                "sasl.oauthbearer.clock.skew.seconds",
                                "0"));
        base = "https://127.0.0.1:" + port + "/";
        admin = ConsoleClient.of(base, AUTHORITY.superUser(directory.resolve("admin")));
        curl = ConsoleClient.of(base, AUTHORITY.trustOnly(directory.resolve("nobody")));
        for (var topic : List.of("orders", "orders-retry", "secret")) {
            admin.call("AdminService/CreateTopic", "{'name':'" + topic + "','partitions':1}");
            append(topic);
        }
        createUser("alice");
        allowReads("alice");
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static TestNode startNode(String name, int port, Map<String, String> overrides) {
        var settings = new HashMap<>(overrides);
        var tlsDir =
                AUTHORITY.issue(
                        directory.resolve(name + "-tls"),
                        new Principal.Node(1),
                        builder -> builder.addSanDnsName("Balancer.example"));
        settings.put("tls.dir", tlsDir.toString());
        settings.put("console.enable", "true");
        settings.put("console.address", "127.0.0.1:" + port);
        return TestCluster.singleNode(directory.resolve(name), settings);
    }

    private static void append(String topic) {
        admin.call(
                "ProduceService/Append",
                "{'topic':{'name':'"
                        + topic
                        + "'},'partition':0,'records':{'records':[{'value':'AAAA'}]}}");
    }

    private static void createUser(String name) {
        admin.call(
                "SecurityService/CreateUser",
                "{'name':'%s','password':'%s'}".formatted(name, PASSWORD));
    }

    private static void allowReads(String user) {
        admin.call(
                "SecurityService/CreateAcls",
                """
                {'acls':[{'principal':'User:%s','resourceType':'ACL_RESOURCE_TYPE_TOPIC',
                  'patternType':'ACL_PATTERN_TYPE_PREFIXED','resourceName':'orders',
                  'operation':'ACL_OPERATION_READ','permission':'ACL_PERMISSION_ALLOW'}]}
                """
                        .formatted(user));
    }

    private static String password(String user) {
        return "{'user':'%s','password':'%s'}".formatted(user, PASSWORD);
    }

    private static String basic(String user, String password) {
        return "Basic "
                + Base64.getEncoder()
                        .encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    private static String token(String user, Duration validity) throws JOSEException {
        var claims =
                new JWTClaimsSet.Builder()
                        .issuer(ISSUER)
                        .audience("weir")
                        .subject(user)
                        .expirationTime(Date.from(Instant.now().plus(validity)));
        var token =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("1").build(),
                        claims.build());
        token.sign(new ECDSASigner(signingKey));
        return token.serialize();
    }

    /// Checks that `cause` ends both an open stream and the session.
    private static void assertEnds(ConsoleClient browser, String query, Runnable cause) {
        try (var events = browser.events(query)) {
            assertThat(events.next().name()).isEqualTo("begin");
            cause.run();
            assertThat(events.next("refused").data()).contains("CREDENTIALS_EXPIRED");
        }
        assertThat(browser.get("session").statusCode()).isEqualTo(401);
    }

    @Test
    void onlyTheLoginPageAnswersWithoutCredentials() {
        for (var client : List.of(curl, curl.asBrowser())) {
            for (var path : List.of("", "index.html")) {
                assertThat(client.get(path).body()).contains("<h1>Sign in</h1>");
            }
            for (var path : StaticFileHandler.LOGIN_FILES) {
                assertThat(client.get(path).statusCode()).as(path).isEqualTo(200);
            }
            for (var path :
                    List.of(
                            "console.js",
                            "none.js",
                            "login.js/../api.js",
                            "session",
                            "events",
                            "events?topic=orders")) {
                assertThat(client.get(path).statusCode()).as(path).isEqualTo(401);
            }
            for (var path : List.of("resend", "weir.v1.MetadataService/ListTopics", "nonsense")) {
                assertThat(client.post(path, "{}").statusCode()).as(path).isEqualTo(401);
            }
        }
        var plaintext =
                new ConsoleClient(curl.http(), base.replace("https", "http"), Map.of()).get("");
        assertThat(plaintext.statusCode()).isEqualTo(400);
        assertThat(plaintext.body()).contains("use https://");
    }

    @Test
    void requestForTheLoginPageIsNotAFailedLogin() {
        var before = failedLogins();

        var page = ConsoleClient.of(base, directory.resolve("nobody")).get("");

        assertThat(page.statusCode()).isEqualTo(200);
        assertThat(failedLogins()).isEqualTo(before);
    }

    private static List<String> failedLogins() {
        return node.node()
                .scrapeMetrics()
                .lines()
                .filter(line -> line.startsWith("weir_authentication_failures_total"))
                .toList();
    }

    @Test
    void browserGetsNoBasicChallengeAndNoRedirect() {
        var page = curl.asBrowser().get("?next=https://evil.example");

        assertThat(page.statusCode()).isEqualTo(200);
        assertThat(page.headers().firstValue("Location")).isEmpty();
        assertThat(curl.asBrowser().get("session").headers().allValues("WWW-Authenticate"))
                .containsExactly("Bearer realm=\"weir\"");
        assertThat(curl.get("session").headers().firstValue("WWW-Authenticate").orElseThrow())
                .startsWith("Basic");
    }

    @Test
    void loginSetsRestrictedCookieAndResponsesAreNotCached() {
        var response = curl.asBrowser().post("login", password("alice"));
        var browser = curl.signIn(password("alice"));

        assertThat(response.headers().firstValue("Set-Cookie").orElseThrow())
                .matches(
                        "__Host-weir-session-\\w+-1=[\\w-]{43}; Path=/; HttpOnly; SameSite=Strict;"
                                + " Secure");
        assertThat(browser.get("session").body())
                .contains("\"name\":\"alice\"", "\"canSignOut\":true");
        assertThat(browser.get("").body()).contains("console.js").doesNotContain("Sign in");
        assertThat(
                        browser.post("weir.v1.MetadataService/ListTopics", "{}")
                                .headers()
                                .firstValue("Cache-Control"))
                .hasValue("no-store");
    }

    @Test
    void wrongPasswordAndUnknownUserGetTheSameResponse() {
        var wrong = curl.asBrowser().post("login", "{'user':'alice','password':'wrong'}");
        var unknown = curl.asBrowser().post("login", "{'user':'nobody','password':'wrong'}");

        assertThat(wrong.statusCode()).isEqualTo(401);
        assertThat(wrong.headers().firstValue("Set-Cookie")).isEmpty();
        assertThat(unknown.body()).isEqualTo(wrong.body());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "['hunter2']",
                "{'user':'alice','password':'hunter2'",
                "{'user':'alice','password':['hunter2']}",
                "{'user':'alice','password':'hunter2','token':'hunter2'}",
                "{'certificate':false}"
            })
    void malformedLoginIsRejectedWithoutQuotingIt(String body) {
        var response = curl.asBrowser().post("login", body);

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.body()).contains("INVALID_REQUEST").doesNotContain("hunter2");
    }

    @Test
    void loginNeverKeepsThePresentedSessionId() {
        var first = curl.signIn(password("alice"));
        var planted =
                curl.asBrowser()
                        .with(
                                "Cookie",
                                first.headers().get("Cookie").replaceFirst("=.*", "=planted"));

        var second = first.signIn(password("alice"));
        planted.signIn(password("alice"));

        assertThat(second.get("session").statusCode()).isEqualTo(200);
        assertThat(first.get("session").statusCode()).isEqualTo(401);
        assertThat(planted.get("session").statusCode()).isEqualTo(401);
    }

    @Test
    void otherSitesCannotUseStartOrEndASession() {
        var browser = admin.signIn("{'certificate':true}");

        for (var path : List.of("weir.v1.AdminService/DeleteTopic", "resend", "login", "logout")) {
            var body = path.equals("login") ? password("alice") : "{'topic':{'name':'orders'}}";
            for (var site : List.of("cross-site", "same-site")) {
                assertThat(browser.with("Sec-Fetch-Site", site).post(path, body).statusCode())
                        .as(path)
                        .isEqualTo(403);
            }
            assertThat(browser.with("Content-Type", "text/plain").post(path, body).statusCode())
                    .as(path)
                    .isEqualTo(415);
        }
        assertThat(browser.with("Sec-Fetch-Site", "same-site").get("session").statusCode())
                .isEqualTo(403);
        assertThat(browser.get("logout").statusCode()).isEqualTo(404);
        assertThat(browser.call("MetadataService/ListTopics", "{}")).contains("\"orders\"");
    }

    @Test
    void scriptsAuthenticateEachRequest() throws JOSEException {
        var bearer = "Bearer " + token("bob", Duration.ofHours(1));

        assertThat(curl.with("Authorization", basic("alice", PASSWORD)).get("session").body())
                .contains("alice", "\"canSignOut\":false");
        assertThat(curl.with("Authorization", bearer).get("session").body()).contains("bob");
        assertThat(admin.get("session").body()).contains("admin", "\"isSuperUser\":true");
        assertThat(admin.with("Authorization", basic("alice", "wrong")).get("session").statusCode())
                .isEqualTo(401);
        assertThat(curl.get("session").statusCode()).isEqualTo(401);
    }

    @Test
    void logoutEndsSessionAndStreamAlthoughTheBrowserStillPresentsItsCertificate() {
        var browser = admin.signIn("{'certificate':true}");

        assertEnds(browser, "", () -> browser.post("logout", "{}"));

        assertThat(admin.asBrowser().get("session").statusCode()).isEqualTo(401);
        assertThat(curl.asBrowser().post("login", "{'certificate':true}").body())
                .contains("presented no certificate");
    }

    @Test
    void passwordChangeAndUserDeletionEndSessions() {
        createUser("carol");
        allowReads("carol");

        assertEnds(
                curl.signIn(password("carol")),
                "?topic=orders",
                () ->
                        admin.call(
                                "SecurityService/SetPassword",
                                "{'name':'carol','password':'other'}"));
        assertEnds(
                curl.signIn("{'user':'carol','password':'other'}"),
                "",
                () -> admin.call("SecurityService/DeleteUser", "{'name':'carol'}"));
    }

    @Test
    void expiryOfTokenOrCertificateEndsSession() throws JOSEException {
        var validity = Duration.ofSeconds(4);
        var profile =
                AUTHORITY.issue(
                        directory.resolve("dave"),
                        new Principal.User("dave"),
                        builder -> builder.notAfter(Instant.now().plus(validity)));
        var byCertificate = ConsoleClient.of(base, profile).signIn("{'certificate':true}");
        var byToken = curl.signIn("{'token':'" + token("bob", validity) + "'}");

        assertEnds(byToken, "", () -> {});

        assertThat(curl.with("Cookie", byCertificate.headers().get("Cookie")).get("session").body())
                .contains("CREDENTIALS_EXPIRED");
    }

    @Test
    void callsTailsAndResendsRunAsTheUser() {
        var alice = curl.signIn(password("alice")).with("weir-context-bin", "AAAA");
        var resend =
                "{'topic':'%s','partition':0,'fromOffset':0,'endOffset':1,'target':'orders-retry'}";

        assertThat(alice.call("ClusterStatusService/SearchTopics", "{}"))
                .contains("orders")
                .doesNotContain("secret");
        assertThat(
                        alice.post(
                                        "weir.v1.AdminService/DeleteTopic",
                                        "{'topic':{'name':'orders'}}")
                                .body())
                .contains("ACL_DENIED", "alice");
        assertThat(alice.post("resend", resend.formatted("secret")).body())
                .contains("not authorized");
        assertThat(admin.post("resend", resend.formatted("orders")).body()).contains("\"sent\":1");
        assertThat(alice.post("resend", resend.formatted("orders")).body())
                .contains("not authorized to WRITE");
        try (var events = alice.events("?topic=secret")) {
            assertThat(events.next("refused").data()).contains("ACL_DENIED");
        }
    }

    @Test
    void oneUserCannotTakeAllEventStreams() {
        createUser("frank");
        var browser = curl.signIn(password("frank"));
        var streams = Stream.generate(() -> browser.events("")).limit(64).toList();
        try (var other = admin.events("")) {
            assertThat(browser.get("events").body()).contains("too many console pages");
            assertThat(other.next().name()).isEqualTo("begin");
        } finally {
            browser.post("logout", "{}");
            streams.forEach(ServerSentEventReader::close);
        }
    }

    @Test
    void revokedPermissionEndsTail() {
        createUser("erin");
        allowReads("erin");

        try (var events = curl.signIn(password("erin")).events("?topic=orders")) {
            events.next("begin");
            append("orders");
            events.next("records");
            admin.call("SecurityService/DeleteAcls", "{'filters':[{'principal':'User:erin'}]}");
            append("orders");

            var event = events.next();
            while (event.name().equals("change")) {
                event = events.next();
            }
            assertThat(event.data()).contains("ACL_DENIED");
        }
    }

    @Test
    void acceptsTheHostNamesOfItsCertificate() throws Exception {
        for (var host : List.of("balancer.example", "evil.example")) {
            try (var socket =
                    curl.http()
                            .sslContext()
                            .getSocketFactory()
                            .createSocket("127.0.0.1", URI.create(base).getPort())) {
                socket.getOutputStream()
                        .write(
                                ("GET / HTTP/1.1\r\nHost: " + host + ":9400\r\n\r\n")
                                        .getBytes(StandardCharsets.UTF_8));

                assertThat(socket.getInputStream().readNBytes(12))
                        .asString()
                        .endsWith(host.startsWith("evil") ? "403" : "200");
            }
        }
    }

    @Test
    void historyNamesTheUserAndIgnoresForwardingHeaders() {
        var browser = admin.signIn("{'certificate':true}").with("X-Forwarded-For", "10.9.9.9");

        browser.call("AdminService/CreateTopic", "{'name':'made','partitions':1}");

        assertThat(admin.call("ClusterStatusService/ListChanges", "{'text':'made'}"))
                .contains("\"principal\":\"admin\"", "127.0.0.1", "console")
                .doesNotContain("10.9.9.9");
    }

    @Test
    void unattendedRefreshesDoNotExtendSession() {
        int port = FreePorts.next();
        try (var _ = startNode("idle", port, Map.of("console.session.idle.ms", "2000"))) {
            var client =
                    new ConsoleClient(
                            admin.http(), "https://127.0.0.1:" + port + "/", admin.headers());
            var attended = client.signIn("{'certificate':true}");
            var unattended = client.signIn("{'certificate':true}").with("Weir-Unattended", "true");

            while (unattended.post("weir.v1.MetadataService/ListTopics", "{}").statusCode()
                    == 200) {
                attended.call("MetadataService/ListTopics", "{}");
            }

            assertThat(unattended.get("session").statusCode()).isEqualTo(401);
            assertThat(attended.get("session").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void plainConsoleStillAsksForLogin() throws JOSEException {
        int port = FreePorts.next();
        try (var _ =
                startNode(
                        "plain",
                        port,
                        Map.of(
                                "insecure.listeners",
                                "console",
                                "sasl.oauthbearer.jwks.endpoint.url",
                                directory.resolve("jwks.json").toUri().toString(),
                                "sasl.oauthbearer.expected.issuer",
                                ISSUER,
                                "sasl.oauthbearer.expected.audience",
                                "weir"))) {
            var client =
                    new ConsoleClient(
                            curl.http(), "http://127.0.0.1:" + port + "/", curl.headers());

            assertThat(client.get("session").statusCode()).isEqualTo(401);
            assertThat(
                            client.signIn("{'token':'" + token("bob", Duration.ofHours(1)) + "'}")
                                    .get("session")
                                    .body())
                    .contains("bob");
        }
    }

    @Test
    void openClientListenerNeedsNoLogin() {
        int port = FreePorts.next();
        try (var _ = startNode("open", port, Map.of("insecure.listeners", "client"))) {
            var browser =
                    new ConsoleClient(
                                    curl.http(), "https://127.0.0.1:" + port + "/", curl.headers())
                            .asBrowser();

            assertThat(browser.get("").body()).contains("console.js");
            assertThat(browser.get("session").body()).isEqualTo("{}");
            browser.call("AdminService/CreateTopic", "{'name':'made','partitions':1}");
        }
    }
}
