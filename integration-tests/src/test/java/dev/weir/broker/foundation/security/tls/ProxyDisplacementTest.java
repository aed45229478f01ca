// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static dev.weir.broker.AuthenticationFixture.PASSWORD;
import static dev.weir.broker.foundation.security.tls.Http2Peer.DATA;
import static dev.weir.broker.foundation.security.tls.Http2Peer.END_HEADERS;
import static dev.weir.broker.foundation.security.tls.Http2Peer.END_STREAM;
import static dev.weir.broker.foundation.security.tls.Http2Peer.GOAWAY;
import static dev.weir.broker.foundation.security.tls.Http2Peer.RST_STREAM;
import static dev.weir.broker.foundation.security.tls.Http2Peer.frame;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.AuthenticationFixture;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/// Tests that clients without credentials cannot keep a proxy's new connections from the exemption
/// that Alice's login needs during a flood. The node has the smallest number of exemptions, four.
@Tag("hostile-clients")
class ProxyDisplacementTest {

    private static final String REST = "/schemas/types";
    private static final String GRPC = "/weir.v1.SecurityService/WhoAmI";
    private static final String HEALTH = "/grpc.health.v1.Health/Check";

    private static AuthenticationFixture fixture;
    private static TlsPeer tls;
    private static int proxyCount;

    /// An address that the node does not know yet.
    private final String proxy = "127.0.2." + ++proxyCount;

    private final List<Http2Peer> peers = new ArrayList<>();
    private int lastStreamId = -1;
    private int forgerCount;

    @BeforeAll
    static void startNode(@TempDir Path directory) throws Exception {
        fixture = AuthenticationFixture.startNode(directory, Map.of("max.connections", "128"));
        fixture.createUser("alice");
        tls = new TlsPeer(fixture.noCertificate());
    }

    @AfterAll
    static void stopNode() {
        fixture.close();
    }

    @AfterEach
    void disconnect() throws IOException {
        for (var peer : peers) {
            peer.close();
        }
    }

    @Test
    void loopOfResetsAndReconnectsFailsNoCallOfAnotherUser() throws Exception {
        // The proxy is unknown in the first round, and known in the second.
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i < 5; i++) {
                resetUntilGoAway(connectFlooded(proxy));
            }
            var peer = connectFlooded(proxy);
            assertThat(finish(peer, start(peer, GRPC, "alice"))).contains("alice");

            int open = start(peer, GRPC, "alice");
            resetUntilGoAway(peer);
            resetUntilGoAway(connectFlooded(proxy));
            assertThat(finish(peer, open)).contains("alice");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {REST, GRPC})
    void loginOnADisplacedConnectionProtectsTheProxyFromForgers(String path) throws Exception {
        var displaced = connectFlooded(proxy);
        // These failures delay the check of Alice's password by about a second.
        for (int i = 0; i < 20; i++) {
            var _ = start(displaced, path, "guess-" + i);
        }
        var _ = start(displaced, path, "alice");
        awaitRead(displaced);
        forgeProxies();

        await("a connection that is not displaced")
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(
                        () -> {
                            var retry = connectFlooded(proxy);
                            forgeProxies();
                            assertThat(finish(retry, start(retry, GRPC, "alice")))
                                    .contains("alice");
                        });
    }

    private void forgeProxies() throws IOException {
        for (int i = 0; i < 3; i++) {
            var _ = connectFlooded("127.0.6." + (1 + forgerCount++ % 250));
        }
    }

    /// Opens more calls than a connection may have without an exemption, and leaves them open.
    private Http2Peer connectFlooded(String source) throws IOException {
        var peer = new Http2Peer(tls.over(TlsPeer.socket(source, fixture.port()), "h2"));
        peers.add(peer);
        for (int i = 0; i < 20; i++) {
            var _ = start(peer, HEALTH, "nobody");
        }
        awaitRead(peer);
        return peer;
    }

    private void resetUntilGoAway(Http2Peer peer) throws IOException {
        for (int i = 0; i < 500; i++) {
            peer.write(
                    frame(RST_STREAM, 0, start(peer, HEALTH, "nobody"), new byte[] {0, 0, 0, 8}));
        }
        var _ = peer.await(frame -> frame.type() == GOAWAY);
    }

    /// Waits until the node has read the frames so far.
    private void awaitRead(Http2Peer peer) throws IOException {
        var _ = finish(peer, start(peer, HEALTH, "nobody"));
    }

    private static String finish(Http2Peer peer, int streamId) throws IOException {
        peer.write(frame(DATA, END_STREAM, streamId, new byte[5]));
        return peer.await(frame -> frame.streamId() == streamId && frame.type() == DATA).payload();
    }

    private int start(Http2Peer peer, String path, String user) throws IOException {
        boolean isRest = path.equals(REST);
        var credentials = (user + ":" + PASSWORD).getBytes(StandardCharsets.UTF_8);
        var fields =
                List.of(
                        ":method " + (isRest ? "GET" : "POST"),
                        ":scheme https",
                        ":path " + path,
                        ":authority localhost",
                        "content-type application/" + (isRest ? "json" : "grpc"),
                        "te trailers",
                        "x-forwarded-for 10.0.0.1",
                        "authorization Basic " + Base64.getEncoder().encodeToString(credentials));
        lastStreamId += 2;
        peer.write(Http2Peer.headers(lastStreamId, END_HEADERS, fields));
        return lastStreamId;
    }
}
