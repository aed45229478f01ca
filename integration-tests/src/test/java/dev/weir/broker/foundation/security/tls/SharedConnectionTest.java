// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static dev.weir.broker.foundation.security.tls.Http2Peer.DATA;
import static dev.weir.broker.foundation.security.tls.Http2Peer.END_HEADERS;
import static dev.weir.broker.foundation.security.tls.Http2Peer.END_STREAM;
import static dev.weir.broker.foundation.security.tls.Http2Peer.GOAWAY;
import static dev.weir.broker.foundation.security.tls.Http2Peer.RST_STREAM;
import static dev.weir.broker.foundation.security.tls.Http2Peer.frame;
import static dev.weir.broker.foundation.security.tls.Http2Peer.healthCheck;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.weir.broker.AuthenticationFixture;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/// Tests that one client cannot block the others whose requests a proxy sends over the same
/// connection. Unless noted, Alice is the first user of each connection.
@Tag("proxies")
class SharedConnectionTest {

    private static final String REST = "/schemas/types";
    private static final String GRPC = "/weir.v1.SecurityService/WhoAmI";
    private static final String UNAUTHENTICATED = "unauthenticated-requests";
    private static final String REFUSED_STREAM = "\0\0\0\7";
    private static final ResourceOwner ALICE = ResourceOwner.user("alice");

    @TempDir private static Path directory;
    private static AuthenticationFixture fixture;
    private static TlsPeer proxy;
    private static int userCount;

    private int lastStreamId = -1;

    @BeforeAll
    static void start() throws Exception {
        fixture =
                AuthenticationFixture.startNode(
                        directory,
                        Map.of(
                                "connection.failed.authentication.delay.ms",
                                "2000",
                                "connection.calls.max",
                                "1000"));
        proxy = new TlsPeer(fixture.certificate("alice", Duration.ofDays(1)));
    }

    @AfterAll
    static void stop() {
        fixture.close();
    }

    @Test
    void loginDoesNotNeedTheMemoryOfTheFirstUser() throws Exception {
        var user = newUser();
        var share = budget("connections").forOwner(ALICE);
        long heldBytes = 0;
        try (var peer = new Http2Peer(proxy, fixture.port())) {
            // Takes the place of the one request that is not charged.
            peer.write(Http2Peer.headers(nextStreamId(), END_HEADERS, fields(REST)));
            while (share.tryAcquireWithinShare(1 << 20)) {
                heldBytes += 1 << 20;
            }
            share.charge(2 << 20);
            heldBytes += 2 << 20;

            assertServed(peer, REST, user);
        } finally {
            share.release(heldBytes);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {REST, GRPC})
    void requestsWithAWrongPasswordAreLimitedAndLeaveMemoryForOtherLogins(String path)
            throws Exception {
        var user = newUser();
        var budget = budget(UNAUTHENTICATED);
        long heldBytes = budget.limitBytes() - (1 << 20);
        budget.charge(heldBytes);
        try (var peer = new Http2Peer(proxy, fixture.port())) {
            for (int i = 0; i < 100; i++) {
                int id = start(peer, path, "10.0.0.66", basic("mallory", "wrong"));
                peer.write(frame(DATA, 0, id, new byte[200]));
                peer.write(frame(DATA, 0, id, new byte[16_000]));
            }

            var _ =
                    peer.await(
                            frame ->
                                    frame.type() == RST_STREAM
                                            && frame.payload().equals(REFUSED_STREAM));
            assertServed(peer, path, user);
        } finally {
            budget.release(heldBytes);
        }
        await("the release").until(() -> budget.usedBytes() == 0);
    }

    @Test
    void http1RequestWithAWrongPasswordIsNotChargedToTheFirstUser() throws Exception {
        await("earlier requests").until(() -> budget(UNAUTHENTICATED).usedBytes() == 0);
        try (var socket = proxy.open(fixture.port(), "http/1.1")) {
            var request =
                    "PUT /config HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\nAuthorization: %s\r\nA: %s\r\n\r\n"
                            .formatted(basic("mallory", "wrong"), "a".repeat(30_000));
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));

            await("the charge").until(() -> budget(UNAUTHENTICATED).usedBytes() > 20_000);
            assertThat(budget("receive-buffers").usage("").owners())
                    .noneMatch(holding -> holding.owner().equals(ALICE));
        }
        await("the release").until(() -> budget(UNAUTHENTICATED).usedBytes() == 0);
    }

    @Test
    void knownUsersAndNewConnectionsNeedNoMemoryForUnauthenticatedRequests() throws Exception {
        var user = newUser();
        var budget = budget(UNAUTHENTICATED);
        budget.charge(budget.limitBytes());
        try (var http1 = proxy.open(fixture.port(), "http/1.1")) {
            var request = "GET %s HTTP/1.1\r\nHost: localhost\r\nConnection: %s\r\nA: %s\r\n\r\n";
            for (var connection : List.of("keep-alive", "close")) {
                var large = request.formatted(REST, connection, "a".repeat(30_000));
                http1.getOutputStream().write(large.getBytes(StandardCharsets.US_ASCII));
            }
            assertThat(TlsPeer.readToEnd(http1)).asString().containsSubsequence("AVRO", "AVRO");

            for (var path : List.of(REST, GRPC)) {
                try (var peer =
                        new Http2Peer(new TlsPeer(fixture.noCertificate()), fixture.port())) {
                    assertServed(peer, path, user);
                    // Takes the place of the one request that is not charged.
                    var _ =
                            start(
                                    peer,
                                    path,
                                    "10.0.0.1",
                                    basic(user, AuthenticationFixture.PASSWORD));
                    assertServed(peer, path, user);
                }
            }
        } finally {
            budget.release(budget.limitBytes());
        }
    }

    @Test
    void incompleteFrameOfASharedConnectionIsChargedToItsAddress() throws Exception {
        try (var peer = new Http2Peer(proxy, fixture.port())) {
            assertServed(peer, GRPC, newUser());

            peer.write(Arrays.copyOf(healthCheck(nextStreamId(), END_HEADERS), 20));

            await("the charge")
                    .untilAsserted(
                            () ->
                                    assertThat(budget("receive-buffers").usage("").owners())
                                            .extracting(holding -> holding.owner().name())
                                            .containsExactly("127.0.0.1"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {REST, GRPC})
    void floodOfWrongPasswordsDoesNotLockOutANewUser(String path) throws Exception {
        var user = newUser();
        try (var peer = new Http2Peer(proxy, fixture.port())) {
            for (int i = 0; i < 600; i++) {
                int id = start(peer, path, "10.0.0.1, 10.0.0.66", basic("guess-" + i, "wrong"));
                peer.write(frame(DATA, END_STREAM, id, new byte[5]));
            }

            assertServed(peer, path, user);
        }
    }

    @Test
    void floodOnANewConnectionDoesNotHideAValidLogin() throws Exception {
        var user = newUser();
        try (var ofUnknownProxy = openFlooded()) {
            assertServed(ofUnknownProxy, GRPC, user);
        }

        // The proxy is known now, so it gets several exemptions.
        try (var first = openFlooded();
                var second = openFlooded()) {
            assertCompletes(first, startHealthCheck(first));
            assertServed(second, GRPC, user);
        }
    }

    /// Opens a connection without a certificate, and exceeds its limits with failing calls.
    private Http2Peer openFlooded() throws IOException {
        var peer = new Http2Peer(new TlsPeer(fixture.noCertificate()), fixture.port());
        for (int i = 0; i < 40; i++) {
            int id = start(peer, GRPC, "10.0.0.66", basic("mallory", "wrong"));
            peer.write(frame(DATA, 0, id, new byte[16_000]));
        }
        return peer;
    }

    @Test
    void resetsStopNewStreamsButLetOpenCallsFinish() throws Exception {
        try (var peer = new Http2Peer(proxy, fixture.port())) {
            int neighbor = startHealthCheck(peer);

            peer.write(resets(500));
            assertThat(peer.await(frame -> frame.type() == GOAWAY).payload().substring(4, 8))
                    .as("the error code")
                    .isEqualTo("\0\0\0\0");
            peer.write(resets(1_000));

            assertThat(result(peer, startHealthCheck(peer)).payload()).isEqualTo(REFUSED_STREAM);
            assertCompletes(peer, neighbor);
        }
    }

    @Test
    void endlessResetsCloseTheConnectionDespiteAnOpenCall() throws Exception {
        try (var peer = new Http2Peer(proxy, fixture.port())) {
            int open = startHealthCheck(peer);

            assertThatIOException()
                    .isThrownBy(
                            () -> {
                                peer.write(resets(15_000));
                                assertCompletes(peer, open);
                            });
        }
        assertThat(fixture.metric("weir_connections_refused_total", "reset_flood")).isPositive();
    }

    @Test
    void slowMessageEndsOnlyItsOwnCall() throws Exception {
        try (var peer = new Http2Peer(proxy, fixture.port())) {
            int neighbor = startHealthCheck(peer);
            int slow = startHealthCheck(peer);
            peer.write(frame(DATA, 0, slow, new byte[] {0, 0, 0, 1, 0}));

            await("the refusal")
                    .pollInterval(Duration.ofMillis(500))
                    .until(
                            () -> {
                                peer.write(frame(DATA, 0, slow, new byte[1]));
                                return fixture.metric(
                                                "weir_connections_refused_total", "slow_request")
                                        > 0;
                            });

            assertThat(result(peer, slow).type()).isEqualTo(RST_STREAM);
            assertCompletes(peer, neighbor);
        }
    }

    private byte[] resets(int count) {
        var frames = new ByteArrayOutputStream();
        for (int i = 0; i < count; i++) {
            int id = nextStreamId();
            frames.writeBytes(healthCheck(id, END_HEADERS));
            frames.writeBytes(frame(RST_STREAM, 0, id, new byte[] {0, 0, 0, 8}));
        }
        return frames.toByteArray();
    }

    private int startHealthCheck(Http2Peer peer) throws IOException {
        peer.write(healthCheck(nextStreamId(), END_HEADERS));
        return lastStreamId;
    }

    private static void assertCompletes(Http2Peer peer, int streamId) throws IOException {
        peer.write(frame(DATA, END_STREAM, streamId, new byte[5]));
        assertThat(result(peer, streamId).type()).isEqualTo(DATA);
    }

    private void assertServed(Http2Peer peer, String path, String user) throws IOException {
        int id = start(peer, path, "10.0.0.1", basic(user, AuthenticationFixture.PASSWORD));
        assertCompletes(peer, id);
        assertThat(result(peer, id).payload()).contains(path.equals(REST) ? "AVRO" : user);
    }

    private static Http2Peer.Frame result(Http2Peer peer, int streamId) throws IOException {
        return peer.await(
                frame ->
                        frame.streamId() == streamId
                                && (frame.type() == DATA || frame.type() == RST_STREAM));
    }

    private int start(Http2Peer peer, String path, String client, String credentials)
            throws IOException {
        var fields = new ArrayList<>(fields(path));
        fields.add("x-forwarded-for " + client);
        fields.add("authorization " + credentials);
        peer.write(Http2Peer.headers(nextStreamId(), END_HEADERS, fields));
        return lastStreamId;
    }

    private static List<String> fields(String path) {
        boolean isRest = path.equals(REST);
        return List.of(
                ":method " + (isRest ? "GET" : "POST"),
                ":scheme https",
                ":path " + path,
                ":authority localhost",
                "content-type application/" + (isRest ? "json" : "grpc"),
                "te trailers");
    }

    private int nextStreamId() {
        lastStreamId += 2;
        return lastStreamId;
    }

    private static String newUser() {
        var name = "user-" + userCount++;
        fixture.createUser(name);
        return name;
    }

    private static String basic(String user, String password) {
        return "Basic "
                + Base64.getEncoder()
                        .encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    private static MemoryBudget budget(String name) {
        return fixture.cluster().member(1).node().resourceUsage().budgets().stream()
                .filter(each -> each.name().equals(name))
                .findAny()
                .orElseThrow()
                .budget();
    }
}
