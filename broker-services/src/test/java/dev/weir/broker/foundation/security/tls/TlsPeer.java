// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.tls.ReloadingTls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Arrays;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/// A TLS client on plain JDK sockets, which reads its TLS files from one directory. Its connections
/// share an `SSLContext`, so it resumes sessions whenever the server allows it.
public final class TlsPeer {
    static final int TIMEOUT_MS = 30_000;

    /// An ApiVersions request of version 0 with correlation ID 7.
    static final byte[] API_VERSIONS = {0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, -1, -1};

    private final SSLContext context;

    public TlsPeer(Path directory) {
        var files = new ReloadingTls(directory, _ -> {});
        try {
            context = SSLContext.getInstance("TLS");
            context.init(
                    new KeyManager[] {files.keyManager()},
                    new TrustManager[] {files.trustManager()},
                    null);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public SSLContext context() {
        return context;
    }

    /// Connects without starting the handshake.
    SSLSocket open(int port, String... applicationProtocols) throws IOException {
        return over(socket("127.0.0.1", port), applicationProtocols);
    }

    /// Adds TLS to a socket without starting the handshake.
    public SSLSocket over(Socket plain, String... applicationProtocols) throws IOException {
        var socket =
                (SSLSocket)
                        context.getSocketFactory()
                                .createSocket(plain, "127.0.0.1", plain.getPort(), true);
        var parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(applicationProtocols);
        socket.setSSLParameters(parameters);
        return socket;
    }

    /// Sends one Kafka request on a new connection, and returns that connection's session.
    SSLSession call(int port) throws IOException {
        try (var socket = open(port)) {
            callOn(socket);
            return socket.getSession();
        }
    }

    /// Sends one Kafka request and reads its response.
    static void callOn(Socket socket) throws IOException {
        socket.getOutputStream().write(API_VERSIONS);
        var in = new java.io.DataInputStream(socket.getInputStream());
        var response = new byte[in.readInt()];
        in.readFully(response);
        assertThat(ByteBuffer.wrap(response).getInt()).isEqualTo(7);
    }

    /// Returns the first message of a handshake.
    byte[] clientHello() throws IOException {
        var engine = context.createSSLEngine();
        engine.setUseClientMode(true);
        var hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);
        return Arrays.copyOf(hello.array(), hello.position());
    }

    /// Connects from the loopback address `source`.
    static Socket socket(String source, int port) throws IOException {
        var socket =
                new Socket(
                        InetAddress.getLoopbackAddress(), port, InetAddress.ofLiteral(source), 0);
        socket.setSoTimeout(TIMEOUT_MS);
        socket.setTcpNoDelay(true);
        return socket;
    }

    /// Reads until the server closes or resets the connection, and returns what it sent.
    public static byte[] readToEnd(Socket socket) throws IOException {
        var received = new ByteArrayOutputStream();
        try {
            socket.getInputStream().transferTo(received);
        } catch (java.net.SocketException | SSLException _) {
            // The connection was reset.
        }
        return received.toByteArray();
    }
}
