// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;

/// A TCP proxy on loopback that behaves like a slow link with a deep queue: it accepts bytes at
/// once and delivers them at a limited rate, separately for each connection and direction.
public final class ThrottlingProxy implements AutoCloseable {

    private static final int CHUNK_BYTES = 4096;
    private static final byte[] END = new byte[0];

    /// The maximum scheduling delay that the link compensates for. Without compensation, every late
    /// wake-up on a busy machine would lower the rate.
    private static final long CATCH_UP_NS = 100_000_000;

    /// The number of connections opened to fill the listener's backlog. It exceeds the backlog's
    /// size.
    private static final int BACKLOG_FILLERS = 16;

    private final ServerSocket listener;
    private final int targetPort;
    private final List<AutoCloseable> open = new CopyOnWriteArrayList<>();
    private volatile long bytesPerSecond = Long.MAX_VALUE;
    private volatile boolean isAccepting = true;
    private volatile long stallAtBytes = Long.MAX_VALUE;
    private volatile Duration stall = Duration.ZERO;
    private volatile Pause pause = new Pause(System.nanoTime(), 0);

    private record Pause(long startNs, long durationNs) {
        void await() {
            long elapsedNs = System.nanoTime() - startNs;
            while (elapsedNs >= 0 && elapsedNs < durationNs) {
                LockSupport.parkNanos(durationNs - elapsedNs);
                elapsedNs = System.nanoTime() - startNs;
            }
        }
    }

    /// Starts a proxy without a limit.
    public ThrottlingProxy(int targetPort) {
        this.targetPort = targetPort;
        try {
            listener = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(this::accept);
    }

    public int port() {
        return listener.getLocalPort();
    }

    public String address() {
        return "127.0.0.1:" + port();
    }

    /// Sets the rate. With 0, connections stay open and all their bytes are lost.
    public void limit(long newBytesPerSecond) {
        bytesPerSecond = newBytesPerSecond;
    }

    /// Delivers nothing for `duration` once a direction of a connection has carried `bytes`, as a
    /// link does while it retransmits.
    public void stallAfter(long bytes, Duration duration) {
        stall = duration;
        stallAtBytes = bytes;
    }

    /// Delivers nothing on any connection for `duration`, starting `delay` from now.
    public void pauseAfter(Duration delay, Duration duration) {
        pause = new Pause(System.nanoTime() + delay.toNanos(), duration.toNanos());
    }

    /// Makes new connections time out, as they do behind the queue of a saturated link.
    public void delayNewConnections() throws IOException {
        isAccepting = false;
        for (int i = 0; i < BACKLOG_FILLERS; i++) {
            var filler = SocketChannel.open();
            open.add(filler);
            filler.configureBlocking(false);
            filler.connect(listener.getLocalSocketAddress());
        }
    }

    private void accept() {
        while (isAccepting) {
            try {
                var client = listener.accept();
                open.add(client);
                if (isAccepting) {
                    connect(client);
                }
            } catch (IOException closed) {
                return;
            }
        }
    }

    private void connect(Socket client) throws IOException {
        try {
            var server = new Socket(InetAddress.getLoopbackAddress(), targetPort);
            open.add(server);
            forward(client, server);
            forward(server, client);
        } catch (IOException connectFailure) {
            client.close();
        }
    }

    private void forward(Socket from, Socket to) throws IOException {
        to.setTcpNoDelay(true);
        var queue = new LinkedBlockingQueue<byte[]>();
        start(() -> receive(from, queue));
        start(() -> deliver(queue, to));
    }

    private static void receive(Socket from, BlockingQueue<byte[]> queue) {
        var chunk = new byte[CHUNK_BYTES];
        try {
            var in = from.getInputStream();
            for (int size = in.read(chunk); size > 0; size = in.read(chunk)) {
                queue.add(Arrays.copyOf(chunk, size));
            }
        } catch (IOException closed) {
            // Treated like the end of the stream.
        }
        queue.add(END);
    }

    private void deliver(BlockingQueue<byte[]> queue, Socket to) {
        long deliveredBytes = 0;
        long lateNs = 0;
        try (to) {
            for (var chunk = queue.take(); chunk.length > 0; chunk = queue.take()) {
                pause.await();
                long rate = bytesPerSecond;
                if (rate > 0) {
                    to.getOutputStream().write(chunk);
                    long dueNs = System.nanoTime() + chunk.length * 1_000_000_000L / rate - lateNs;
                    LockSupport.parkNanos(dueNs - System.nanoTime());
                    lateNs =
                            queue.isEmpty()
                                    ? 0
                                    : Math.clamp(System.nanoTime() - dueNs, 0, CATCH_UP_NS);
                }
                if (deliveredBytes < stallAtBytes
                        && deliveredBytes + chunk.length >= stallAtBytes) {
                    LockSupport.parkNanos(stall.toNanos());
                }
                deliveredBytes += chunk.length;
            }
        } catch (IOException | InterruptedException closed) {
            // The other direction ends when it finds the socket closed.
        }
    }

    private static void start(Runnable task) {
        Thread.ofPlatform().name("throttling-proxy").daemon().start(task);
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (var socket : open) {
            try {
                socket.close();
            } catch (Exception e) {
                throw new IOException(e);
            }
        }
    }
}
