// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Forwards TCP connections to a loopback port, and delays, holds or drops their bytes on request.
/// Thread-safe.
public final class TcpProxy implements AutoCloseable {

    private static final byte[] END = new byte[0];
    private static final int BACKLOG = 50;

    /// The number of connections that fill the listener's backlog, with a margin.
    private static final int BACKLOG_FILLERS = BACKLOG + 8;

    /// The maximum scheduling delay that the rate limit compensates for. Without compensation,
    /// every late wake-up on a busy machine would lower the rate.
    private static final long CATCH_UP_NS = 100_000_000;

    private static final int PREFIX_BYTES = 256;

    /// The client id follows the size, API key, version, correlation id and its own length.
    private static final int KAFKA_CLIENT_ID_POSITION = 14;

    private final ServerSocket listener;
    private final int targetPort;
    private final int chunkBytes;
    private final int queuedChunks;
    private final Queue<Closeable> sockets = new ConcurrentLinkedQueue<>();

    /// The first bytes that each connected client has sent, as ISO 8859-1.
    private final Map<Socket, String> prefixes = new ConcurrentHashMap<>();

    private final AtomicLong bytesUntilHold = new AtomicLong(Long.MAX_VALUE);
    private final CompletableFuture<Void> held = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile boolean isAccepting = true;
    private volatile long bytesPerSecond = Long.MAX_VALUE;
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

    private TcpProxy(int port, int targetPort, int chunkBytes, int queuedChunks) {
        this.targetPort = targetPort;
        this.chunkBytes = chunkBytes;
        this.queuedChunks = queuedChunks;
        try {
            listener = new ServerSocket(port, BACKLOG, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot listen on port " + port, e);
        }
        start(this::accept);
    }

    /// Starts a proxy on a free port. It buffers little, so a slow receiver blocks the sender.
    public static TcpProxy to(int targetPort) {
        return between(0, targetPort);
    }

    /// Like [#to], but listens on `port`, as `ssh -L` and `kubectl port-forward` do.
    public static TcpProxy between(int port, int targetPort) {
        return new TcpProxy(port, targetPort, 64 << 10, 1);
    }

    /// Starts a proxy that behaves like a link with a deep queue: it accepts all bytes at once, and
    /// delivers them in small packets.
    public static TcpProxy withDeepQueueTo(int targetPort) {
        return new TcpProxy(0, targetPort, 4 << 10, Integer.MAX_VALUE);
    }

    public int port() {
        return listener.getLocalPort();
    }

    public String address() {
        return "127.0.0.1:" + port();
    }

    /// Sets the rate of each connection and direction. With 0, connections stay open and all their
    /// bytes are lost.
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

    /// Delivers at most `bytes` more, counting both directions of all connections, and then holds
    /// all bytes until [#release]. A proxy can hold only once.
    public TcpProxy holdAfter(long bytes) {
        bytesUntilHold.set(bytes);
        return this;
    }

    /// Completes when the proxy starts to hold bytes.
    public CompletableFuture<Void> held() {
        return held;
    }

    /// Delivers the held bytes and all later ones.
    public void release() {
        released.complete(null);
    }

    /// Makes new connections time out, as they do behind the queue of a saturated link.
    public void delayNewConnections() {
        isAccepting = false;
        try {
            for (int i = 0; i < BACKLOG_FILLERS; i++) {
                var filler = SocketChannel.open();
                register(filler);
                filler.configureBlocking(false);
                filler.connect(listener.getLocalSocketAddress());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Simulates total packet loss: connections stay open but deliver nothing, and new connections
    /// time out.
    public void dropAllPackets() {
        limit(0);
        delayNewConnections();
    }

    /// Closes the connections whose first request is a Kafka request, with a client id that starts
    /// with `clientId`.
    ///
    /// @return the number of closed connections
    public int closeKafkaConnections(String clientId) {
        var clients =
                prefixes.entrySet().stream()
                        .filter(
                                entry ->
                                        entry.getValue()
                                                .startsWith(clientId, KAFKA_CLIENT_ID_POSITION))
                        .map(Map.Entry::getKey)
                        .toList();
        try {
            for (var client : clients) {
                client.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return clients.size();
    }

    private void accept() {
        try {
            while (isAccepting) {
                var client = listener.accept();
                register(client);
                if (isAccepting) {
                    connect(client);
                }
            }
        } catch (IOException _) {
            // The proxy is closed.
        }
    }

    private void connect(Socket client) throws IOException {
        try {
            var server = new Socket(InetAddress.getLoopbackAddress(), targetPort);
            register(server);
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            prefixes.put(client, "");
            forward(client, server);
            forward(server, client);
        } catch (IOException _) {
            client.close();
        }
    }

    private void register(Closeable socket) throws IOException {
        sockets.add(socket);
        if (listener.isClosed()) {
            socket.close();
        }
    }

    private void forward(Socket from, Socket to) {
        var queue = new LinkedBlockingQueue<byte[]>(queuedChunks);
        var receiver = start(() -> receive(from, queue));
        start(
                () -> {
                    deliver(queue, to);
                    receiver.interrupt();
                });
    }

    private void receive(Socket from, BlockingQueue<byte[]> queue) {
        var buffer = new byte[chunkBytes];
        try {
            byte[] chunk;
            do {
                chunk = read(from, buffer);
                extendPrefix(from, chunk);
                queue.put(chunk);
            } while (chunk.length > 0);
        } catch (InterruptedException _) {
            // The other socket is closed, so nothing can be delivered.
        } finally {
            prefixes.remove(from);
        }
    }

    private void extendPrefix(Socket from, byte[] chunk) {
        var prefix = prefixes.get(from);
        if (prefix != null && prefix.length() < PREFIX_BYTES) {
            int length = Math.min(chunk.length, PREFIX_BYTES - prefix.length());
            prefixes.put(from, prefix + new String(chunk, 0, length, ISO_8859_1));
        }
    }

    private static byte[] read(Socket from, byte[] buffer) {
        try {
            int size = from.getInputStream().read(buffer);
            return size < 0 ? END : Arrays.copyOf(buffer, size);
        } catch (IOException _) {
            return END;
        }
    }

    private void deliver(BlockingQueue<byte[]> queue, Socket to) {
        long deliveredBytes = 0;
        long lateNs = 0;
        try (to) {
            for (var chunk = queue.take(); chunk.length > 0; chunk = queue.take()) {
                if (bytesUntilHold.addAndGet(-chunk.length) < 0) {
                    held.complete(null);
                    released.join();
                }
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
        } catch (IOException | InterruptedException _) {
            // The other direction ends when it finds the socket closed.
        }
    }

    private static Thread start(Runnable task) {
        return Thread.ofPlatform().name("tcp-proxy").daemon().start(task);
    }

    /// Closes all connections, and drops the bytes that are held.
    @Override
    public void close() {
        try {
            listener.close();
            for (var socket : sockets) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            release();
        }
    }
}
