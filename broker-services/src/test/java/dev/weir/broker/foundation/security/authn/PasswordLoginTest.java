// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import static dev.weir.broker.foundation.security.authn.TestAuthentication.outcome;
import static dev.weir.broker.foundation.security.authn.TestAuthentication.send;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.security.AuditEvent;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;

import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;

import javax.security.sasl.SaslException;

/// Tests SCRAM, PLAIN and HTTP Basic authentication without a network.
class PasswordLoginTest {

    private static final Mechanism SCRAM = Mechanism.SCRAM_SHA_256;
    private static final String NONCE = "client-nonce";

    private final TestAuthentication node = new TestAuthentication(null, 0);

    @BeforeEach
    void createUser() {
        node.setPassword("alice", "secret", SCRAM);
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void passwordOfAClosedConnectionIsNotChecked() {
        var closed = node.connect(true, () -> false);

        assertThat(outcome(closed.authenticatePassword("alice", "secret")))
                .isEqualTo("CONNECTION_CLOSED");
        assertThat(outcome(closed.authenticate(basic("alice", "wrong"))))
                .isEqualTo("CONNECTION_CLOSED");
    }

    @Test
    void invalidHeadersDoNotEvictTheLoginOfAnotherClientOfTheConnection() {
        var isOpen = new AtomicBoolean(true);
        var proxy = node.connect(true, isOpen::get);
        assertThat(outcome(proxy.authenticate(basic("alice", "secret")))).isEqualTo("alice");
        // Every further check fails.
        isOpen.set(false);

        for (int i = 0; i < 100; i++) {
            var _ = proxy.authenticate(basic("alice", "wrong-" + i));
        }

        assertThat(outcome(proxy.authenticate(basic("alice", "secret")))).isEqualTo("alice");
    }

    @Test
    void existingUserWithTheNameOfANodeLogsIn() throws Exception {
        node.setPassword("node-1", "secret", SCRAM);

        assertThat(scram("node-1", "secret", nonce -> nonce)).isEqualTo("node-1");
        assertThat(plain("\0node-1\0secret")).isEqualTo("node-1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a,b", "a=b", "=2C=3D", "Böqüárd", "用户 𝒜"})
    void specialCharactersGiveTheSamePrincipalWithEveryMechanism(String name) throws Exception {
        var password = name + ",=:ß";
        node.setPassword(name, password, SCRAM);

        assertThat(scram(name, password, nonce -> nonce)).isEqualTo(name);
        assertThat(plain("\0" + name + "\0" + password)).isEqualTo(name);
        assertThat(outcome(node.connect().authenticate(basic(name, password)))).isEqualTo(name);
    }

    @Test
    void nameWithColonLogsInExceptWithBasic() throws Exception {
        node.setPassword("a:b", "c", SCRAM);

        assertThat(scram("a:b", "c", nonce -> nonce)).isEqualTo("a:b");
        assertThat(plain("\0a:b\0c")).isEqualTo("a:b");
        assertThat(outcome(node.connect().authenticate(basic("a:b", "c"))))
                .isEqualTo("INVALID_PASSWORD");
    }

    /// After an upgrade to Kafka 4, librdkafka before 2.6.1 fails SCRAM with "invalid credentials",
    /// because it repeats its nonce (milvus #52666, librdkafka #4895).
    @Test
    void scramAcceptsTheRepeatedNonceOfOldLibrdkafkaAndNoOther() throws Exception {
        assertThat(scram("alice", "secret", nonce -> NONCE + nonce)).isEqualTo("alice");
        assertThat(scram("alice", "secret", nonce -> "x" + nonce)).isEqualTo("OUT_OF_ORDER");
        assertThat(scram("alice", "secret", _ -> NONCE)).isEqualTo("OUT_OF_ORDER");
    }

    @Test
    void replayedScramMessagesAreRefused() throws Exception {
        var recorded = node.connect().startSasl(SCRAM, null);
        var last =
                finalMessage(
                        "alice", "secret", outcome(send(recorded, first("alice"))), nonce -> nonce);
        assertThat(outcome(send(recorded, last))).isEqualTo("alice");

        var replay = node.connect().startSasl(SCRAM, null);
        var _ = send(replay, first("alice"));
        assertThat(outcome(send(replay, last))).isEqualTo("OUT_OF_ORDER");
        assertThat(outcome(send(node.connect().startSasl(SCRAM, null), last)))
                .isEqualTo("MALFORMED");
    }

    @Test
    void truncatedScramMessagesAreRefused() throws Exception {
        for (int length = 0; length <= "n,,n=alice,r=".length(); length++) {
            assertThat(
                            outcome(
                                    send(
                                            node.connect().startSasl(SCRAM, null),
                                            first("alice").substring(0, length))))
                    .isEqualTo("MALFORMED");
        }
        for (int cut : new int[] {1, 4, 44, 46, 60}) {
            var exchange = node.connect().startSasl(SCRAM, null);
            var last =
                    finalMessage(
                            "alice",
                            "secret",
                            outcome(send(exchange, first("alice"))),
                            nonce -> nonce);
            assertThat(outcome(send(exchange, last.substring(0, last.length() - cut))))
                    .isEqualTo("MALFORMED");
        }
    }

    @Test
    void longScramMessagesDoNotOverflowTheParser() {
        for (int count : new int[] {240, 1_000, 4_000}) {
            var step =
                    send(
                            node.connect().startSasl(SCRAM, null),
                            first("alice") + ",a=b".repeat(count));
            assertThat(outcome(step)).startsWith(count == 240 ? "r=" : "MALFORMED");
        }
    }

    @Test
    void unknownUserLooksLikeAWrongPassword() throws Exception {
        var real = challenge(node, "alice");
        var decoy = challenge(node, "nobody");
        try (var otherNode = new TestAuthentication(null, 0)) {
            otherNode.setPassword("alice", "secret", SCRAM);

            assertThat(challenge(otherNode, "nobody").salt()).isEqualTo(decoy.salt());
        }
        assertThat(challenge(node, "somebody").salt()).isNotEqualTo(decoy.salt());

        assertThat(List.of(real, decoy))
                .allSatisfy(
                        each ->
                                assertThat(each.salt())
                                        .asString(StandardCharsets.UTF_8)
                                        .matches("1?[0-9a-z]{20,25}"));
        assertThat(decoy.iterations()).isEqualTo(real.iterations());

        assertThat(
                        List.of(
                                scram("nobody", "secret", n -> n),
                                scram("alice", "wrong", n -> n),
                                plain("\0nobody\0secret"),
                                plain("\0alice\0wrong")))
                .containsOnly("INVALID_PASSWORD");
        assertThat(node.audit)
                .as("only existing names are recorded")
                .extracting(AuditEvent::principal)
                .containsExactly("", "alice", "", "alice");
    }

    @Test
    void refusalTakesAtLeastTheConfiguredDelay() {
        try (var slow = new TestAuthentication(null, 200)) {
            long startNs = System.nanoTime();
            assertThat(outcome(slow.connect().authenticatePassword("nobody", "x")))
                    .isEqualTo("INVALID_PASSWORD");
            assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                    .isGreaterThan(Duration.ofMillis(190));
        }
    }

    @Test
    void authorizationIdMustBeTheUser() {
        assertThat(plain("alice\0alice\0secret")).isEqualTo("alice");
        assertThat(plain("admin\0alice\0secret")).isEqualTo("AUTHORIZATION_ID");
        assertThat(outcome(send(node.connect().startSasl(SCRAM, null), "n,a=alice,n=alice,r=x")))
                .startsWith("r=x");
        assertThat(outcome(send(node.connect().startSasl(SCRAM, null), "n,a=admin,n=alice,r=x")))
                .isEqualTo("AUTHORIZATION_ID");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "Basic",
                "Basic !",
                "Basic YWxpY2U=",
                "Basic /zpzZWNyZXQ=",
                "Basic YWxpY2U6",
                "Digest x",
                "Bearer x"
            })
    void invalidHeaderIsRefusedAlthoughAnonymousClientsAreAllowed(String header) {
        assertThat(node.connect().authenticate(header).join()).isInstanceOf(Rejected.class);
    }

    @Test
    void reservedNameCannotLogIn() {
        node.setPassword("anonymous", "secret", SCRAM);

        assertThat(plain("\0anonymous\0secret")).isEqualTo("INVALID_PASSWORD");
    }

    @Test
    void plaintextConnectionMayUseOnlyScram() {
        var connection = node.connect(false);

        assertThat(connection.saslMechanisms()).containsExactly(SCRAM, Mechanism.SCRAM_SHA_512);
        assertThat(outcome(connection.authenticate(basic("alice", "secret"))))
                .isEqualTo("PLAINTEXT");
    }

    @Test
    void headerIsVerifiedOnceUntilThePasswordChanges() {
        var connection = node.connect();
        var header = basic("alice", "secret");
        assertThat(outcome(connection.authenticate(header))).isEqualTo("alice");
        assertThat(connection.authenticate(header)).isCompleted();
        assertThat(node.audit)
                .containsExactly(
                        new AuditEvent(
                                AuditEvent.Type.LOGIN, "alice", "127.0.0.1", "test", "Basic", ""));

        node.setPassword("alice", "other", SCRAM);

        assertThat(outcome(connection.authenticate(header))).isEqualTo("INVALID_PASSWORD");
    }

    @Test
    void passwordOfEitherScramMechanismServesBasic() {
        node.setPassword("bob", "secret", Mechanism.SCRAM_SHA_512);

        assertThat(outcome(node.connect().authenticate(basic("bob", "secret")))).isEqualTo("bob");
    }

    @Test
    void passwordDeletedDuringScramIsRefused() throws Exception {
        var exchange = node.connect().startSasl(SCRAM, null);
        var last =
                finalMessage(
                        "alice", "secret", outcome(send(exchange, first("alice"))), nonce -> nonce);
        node.delete("alice");

        assertThat(outcome(send(exchange, last))).isEqualTo("INVALID_PASSWORD");
    }

    @Test
    void watchEndsOnlyTheLoginsOfTheDeletedUser() {
        node.setPassword("bob", "secret", SCRAM);
        var ended = new CompletableFuture<String>();
        for (var user : List.of("bob", "alice")) {
            var login = (Login) node.connect().authenticatePassword(user, "secret").join();
            var _ = node.service.watch(login, () -> ended.complete(user));
        }
        node.delete("alice");

        assertThat(ended).succeedsWithin(Duration.ofSeconds(20)).isEqualTo("alice");
    }

    private String plain(String message) {
        return outcome(send(node.connect().startSasl(Mechanism.PLAIN, null), message));
    }

    private String scram(String user, String password, UnaryOperator<String> nonce)
            throws Exception {
        var exchange = node.connect().startSasl(SCRAM, null);
        return outcome(
                send(
                        exchange,
                        finalMessage(user, password, outcome(send(exchange, first(user))), nonce)));
    }

    private static ServerFirstMessage challenge(TestAuthentication at, String user)
            throws SaslException {
        return new ServerFirstMessage(
                ScramFormatter.toBytes(
                        outcome(send(at.connect().startSasl(SCRAM, null), first(user)))));
    }

    private static String first(String user) {
        return "n,,n=" + ScramFormatter.saslName(user) + ",r=" + NONCE;
    }

    private static String finalMessage(
            String user, String password, String challenge, UnaryOperator<String> nonce)
            throws Exception {
        var formatter = StoredPasswords.formatter(SCRAM);
        var server = new ServerFirstMessage(ScramFormatter.toBytes(challenge));
        var last =
                new ClientFinalMessage(ScramFormatter.toBytes("n,,"), nonce.apply(server.nonce()));
        var client = new ClientFirstMessage(ScramFormatter.saslName(user), NONCE, Map.of());
        last.proof(
                formatter.clientProof(
                        formatter.saltedPassword(password, server.salt(), server.iterations()),
                        client,
                        server,
                        last));
        return new String(last.toBytes(), StandardCharsets.UTF_8);
    }

    private static String basic(String user, String password) {
        return "Basic "
                + Base64.getEncoder().encodeToString(ScramFormatter.toBytes(user + ":" + password));
    }
}
