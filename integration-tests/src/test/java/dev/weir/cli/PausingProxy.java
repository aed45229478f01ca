// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/// A TCP proxy that stops forwarding after a number of bytes, so that a test can act in the middle
/// of a transfer.
final class PausingProxy implements AutoCloseable {
    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final AtomicLong remainingBytes;
    private final CompletableFuture<Void> paused = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile boolean isClosed;

    /// @param limitBytes counts both directions of all connections
    PausingProxy(int targetPort, long limitBytes) throws IOException {
        remainingBytes = new AtomicLong(limitBytes);
        Thread.ofPlatform().daemon().start(() -> accept(targetPort));
    }

    /// Returns the options with which a command connects only through this proxy.
    String options() {
        return " --via-bootstrap --bootstrap 127.0.0.1:" + server.getLocalPort();
    }

    /// Completes when the limit is reached.
    CompletableFuture<Void> paused() {
        return paused;
    }

    void resume() {
        released.complete(null);
    }

    private void accept(int targetPort) {
        try {
            while (true) {
                var client = server.accept();
                var node = new Socket(InetAddress.getLoopbackAddress(), targetPort);
                client.setTcpNoDelay(true);
                node.setTcpNoDelay(true);
                Thread.ofPlatform().daemon().start(() -> forward(client, node));
                Thread.ofPlatform().daemon().start(() -> forward(node, client));
            }
        } catch (IOException _) {
            // The proxy is closed.
        }
    }

    private void forward(Socket from, Socket to) {
        try (from;
                to) {
            var buffer = new byte[64 << 10];
            for (int n; (n = from.getInputStream().read(buffer)) >= 0; ) {
                if (remainingBytes.addAndGet(-n) < 0) {
                    paused.complete(null);
                    released.join();
                }
                if (isClosed) {
                    return;
                }
                to.getOutputStream().write(buffer, 0, n);
            }
        } catch (IOException _) {
            // One side has closed the connection.
        }
    }

    /// Drops the bytes that were held back.
    @Override
    public void close() throws IOException {
        isClosed = true;
        resume();
        server.close();
    }
}
