// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;

import dev.weir.client.tls.TlsMaterial;

import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBufAllocator;
import org.apache.ratis.thirdparty.io.netty.channel.embedded.EmbeddedChannel;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

import javax.net.ssl.SSLException;

/// Runs the TLS handshake code of the metadata quorum on the calling thread, so that the JVM has
/// loaded and compiled it before a test needs it.
///
/// On a busy machine, the first handshakes in a JVM take seconds. They would normally run on the
/// event loops of Ratis (the Raft library), which all test clusters in the JVM share. The clusters
/// of other tests would then miss Raft heartbeats and elect new controllers.
final class QuorumTlsWarmUp {

    private static final int HANDSHAKES = 10;

    private static boolean hasRun;

    private QuorumTlsWarmUp() {}

    /// Runs handshakes in memory, unless this JVM has done so.
    static synchronized void runOnce() {
        if (hasRun) {
            return;
        }
        try {
            var directory = Files.createTempDirectory("weir-tls");
            run(new TestCertificates().node(directory.resolve("node"), 1));
            MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        hasRun = true;
    }

    private static void run(Path tlsDir) throws SSLException {
        var certificate = tlsDir.resolve(TlsMaterial.CERTIFICATE_FILE).toFile();
        var key = tlsDir.resolve(TlsMaterial.KEY_FILE).toFile();
        var authorities = tlsDir.resolve(TlsMaterial.AUTHORITIES_FILE).toFile();
        var client = build(SslContextBuilder.forClient().keyManager(certificate, key), authorities);
        var server = build(SslContextBuilder.forServer(certificate, key), authorities);
        for (int i = 0; i < HANDSHAKES; i++) {
            handshake(client, server);
        }
    }

    private static SslContext build(SslContextBuilder builder, File authorities)
            throws SSLException {
        return GrpcSslContexts.configure(builder, SslProvider.JDK)
                .trustManager(authorities)
                .clientAuth(ClientAuth.REQUIRE)
                .endpointIdentificationAlgorithm(null)
                .build();
    }

    private static void handshake(SslContext clientContext, SslContext serverContext) {
        var clientHandler = clientContext.newHandler(ByteBufAllocator.DEFAULT);
        var serverHandler = serverContext.newHandler(ByteBufAllocator.DEFAULT);
        clientHandler.setHandshakeTimeoutMillis(0);
        serverHandler.setHandshakeTimeoutMillis(0);
        var client = new EmbeddedChannel(clientHandler);
        var server = new EmbeddedChannel(serverHandler);
        while (!client.outboundMessages().isEmpty()) {
            deliver(client, server);
            deliver(server, client);
        }
        assertThat(serverHandler.handshakeFuture().isSuccess()).as("handshake").isTrue();
        client.finishAndReleaseAll();
        server.finishAndReleaseAll();
    }

    private static void deliver(EmbeddedChannel from, EmbeddedChannel to) {
        while (!from.outboundMessages().isEmpty()) {
            to.writeInbound(from.outboundMessages().remove());
        }
    }
}
