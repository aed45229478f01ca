// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;

/// A TCP proxy that simulates total packet loss. It forwards bytes to a node until [#mute] is
/// called. After that, it forwards nothing, leaves existing connections open, and lets new
/// connection attempts hang.
final class BlackholeProxy implements AutoCloseable {

    /// The number of connections needed to overflow an accept backlog of 1, with a margin.
    private static final int FILLERS = 8;

    private final ServerSocket listener;
    private final InetSocketAddress target;
    private final List<AutoCloseable> open = new CopyOnWriteArrayList<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile boolean isMuted;

    BlackholeProxy(String address) throws IOException {
        int colon = address.lastIndexOf(':');
        target =
                new InetSocketAddress(
                        address.substring(0, colon),
                        Integer.parseInt(address.substring(colon + 1)));
        listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(this::accept);
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    void mute() {
        isMuted = true;
        try {
            // Fill the accept backlog. The pending accept call takes the first connection, and the
            // others are never accepted.
            for (int i = 0; i < FILLERS; i++) {
                var filler = SocketChannel.open();
                filler.configureBlocking(false);
                filler.connect(listener.getLocalSocketAddress());
                open.add(filler);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void accept() {
        try {
            while (!isMuted) {
                var downstream = listener.accept();
                open.add(downstream);
                if (!isMuted) {
                    var upstream = new Socket();
                    open.add(upstream);
                    upstream.connect(target);
                    Thread.ofVirtual().start(() -> forward(downstream, upstream));
                    Thread.ofVirtual().start(() -> forward(upstream, downstream));
                }
            }
        } catch (IOException e) {
            // The proxy was closed.
        }
    }

    private void forward(Socket from, Socket to) {
        var bytes = new byte[64 * 1024];
        try {
            for (int n = from.getInputStream().read(bytes);
                    n >= 0;
                    n = from.getInputStream().read(bytes)) {
                if (isMuted) {
                    closed.await();
                    return;
                }
                to.getOutputStream().write(bytes, 0, n);
            }
            to.close();
        } catch (IOException e) {
            // The thread for the other direction closed the socket.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() throws IOException {
        closed.countDown();
        listener.close();
        for (var each : open) {
            try {
                each.close();
            } catch (Exception e) {
                throw new IOException(e);
            }
        }
    }
}
