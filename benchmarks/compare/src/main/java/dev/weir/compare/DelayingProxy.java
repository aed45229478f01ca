// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/// Forwards HTTP/1 connections to a loopback port, and delays each request. Thread-safe.
final class DelayingProxy implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;
    private static final Pattern REQUEST = Pattern.compile("(GET|PUT|DELETE) /");
    private static final int REQUEST_START_BYTES = 8;

    private final ServerSocketChannel listener;
    private final int serverPort;
    private final long delayMs;
    private final Set<SocketChannel> used = ConcurrentHashMap.newKeySet();

    DelayingProxy(int serverPort, long delayMs) throws IOException {
        this.serverPort = serverPort;
        this.delayMs = delayMs;
        listener = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
        Thread.ofPlatform().daemon().start(this::accept);
    }

    String endpoint() {
        return "http://127.0.0.1:" + listener.socket().getLocalPort();
    }

    /// Returns the number of connections that have sent a GET request since the previous call.
    int takeConnectionCount() {
        int count = used.size();
        used.clear();
        return count;
    }

    private void accept() {
        while (listener.isOpen()) {
            try {
                var client = listener.accept();
                Thread.ofPlatform().daemon().start(() -> serve(client));
            } catch (IOException _) {
                return;
            }
        }
    }

    private void serve(SocketChannel client) {
        try (client;
                var server = SocketChannel.open(new InetSocketAddress("127.0.0.1", serverPort))) {
            Thread.ofPlatform().daemon().start(() -> copy(server, client, _ -> {}));
            copy(client, server, bytes -> delayIfRequest(client, bytes));
        } catch (IOException _) {
            // The server is not listening yet.
        }
    }

    /// A client waits for each response, so a request always starts at the beginning of a read.
    private void delayIfRequest(SocketChannel client, ByteBuffer bytes) {
        var start = bytes.slice(0, Math.min(REQUEST_START_BYTES, bytes.limit()));
        var request = REQUEST.matcher(StandardCharsets.ISO_8859_1.decode(start));
        if (request.lookingAt()) {
            if (request.group(1).equals("GET")) {
                used.add(client);
            }
            WaitUtils.settle(delayMs);
        }
    }

    private static void copy(
            SocketChannel from, SocketChannel to, Consumer<ByteBuffer> beforeWrite) {
        var buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
        try (from;
                to) {
            to.socket().setTcpNoDelay(true);
            while (from.read(buffer.clear()) >= 0) {
                beforeWrite.accept(buffer.flip());
                while (buffer.hasRemaining()) {
                    to.write(buffer);
                }
            }
        } catch (IOException _) {
            // One side closed the connection.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
