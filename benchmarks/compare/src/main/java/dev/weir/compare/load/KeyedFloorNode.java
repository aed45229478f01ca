// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.zip.CRC32C;

/// A minimal server that shows the least that a node can spend on the messages and flushes of small
/// replicated writes. It has no partitions or segments, and parses no protocol.
///
/// It computes the checksum of a produce request, sends the request to its followers, and writes it
/// to a journal that is flushed at most every 2 ms. Once all replicas have flushed it, the node
/// answers the producer and sends the request to the consumer. A message has its length and then
/// its type, as a Kafka request has.
///
/// The argument is the journal's path. The node prints its port, reads the ports of its followers
/// from its first connection, and serves until it is stopped.
public final class KeyedFloorNode {

    /// The type of the message with which the consumer asks for a request.
    public static final short FETCH = 1;

    private static final short PRODUCE = 0;
    private static final short PUSH = -1;
    private static final short ACK = -2;

    private static final int HEADER_BYTES = Integer.BYTES + Short.BYTES;
    private static final int JOURNAL_BYTES = 64 << 20;
    private static final int BUFFER_BYTES = 8 << 20;
    private static final int MAX_WRITES_PER_FLUSH = 1_000;
    private static final int PAGE_BYTES = 4_096;
    private static final long FLUSH_INTERVAL_NS = 2_000_000;
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    /// @param missing the number of replicas that have not flushed the request
    private record Request(SocketChannel producer, ByteBuffer body, AtomicInteger missing) {}

    private record Write(ByteBuffer body, Runnable onDurable) {}

    private final Selector selector = Selector.open();

    /// The requests that each follower has yet to acknowledge, oldest first.
    private final Map<SocketChannel, Queue<Request>> followers = new HashMap<>();

    private final BlockingQueue<Write> unflushed = new LinkedBlockingQueue<>();
    private volatile @Nullable SocketChannel consumer;

    private KeyedFloorNode() throws IOException {}

    /// Runs the node with the argument described in the class comment.
    public static void main(String[] arguments) throws IOException {
        Thread.setDefaultUncaughtExceptionHandler(
                (_, failure) -> {
                    failure.printStackTrace();
                    System.exit(1);
                });
        var node = new KeyedFloorNode();
        var path = Files.write(Path.of(arguments[0]), new byte[JOURNAL_BYTES]);
        try (var journal = FileChannel.open(path, StandardOpenOption.WRITE);
                var listener = ServerSocketChannel.open().bind(address(0))) {
            journal.force(true);
            IO.println(listener.socket().getLocalPort());
            var ports = listener.accept().socket().getInputStream().readAllBytes();
            for (var port : new String(ports, StandardCharsets.US_ASCII).split(" ", -1)) {
                var follower = node.watch(SocketChannel.open(address(Integer.parseInt(port))));
                node.followers.put(follower, new ArrayDeque<>());
            }
            Thread.ofPlatform().daemon().start(() -> node.flushForever(journal));
            node.serve(listener);
        }
    }

    private static InetSocketAddress address(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    private SocketChannel watch(SocketChannel channel) throws IOException {
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true)
                .configureBlocking(false)
                .register(selector, SelectionKey.OP_READ, ByteBuffer.allocateDirect(BUFFER_BYTES));
        return channel;
    }

    private void serve(ServerSocketChannel listener) throws IOException {
        listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
        while (true) {
            selector.select();
            for (var key : selector.selectedKeys()) {
                if (key.isAcceptable()) {
                    watch(listener.accept());
                } else {
                    read((SocketChannel) key.channel(), (ByteBuffer) key.attachment());
                }
            }
            selector.selectedKeys().clear();
        }
    }

    private void read(SocketChannel from, ByteBuffer in) throws IOException {
        if (from.read(in) < 0) {
            from.close();
            return;
        }
        in.flip();
        while (in.remaining() >= HEADER_BYTES
                && in.remaining() >= Integer.BYTES + in.getInt(in.position())) {
            var body = new byte[in.getInt() - Short.BYTES];
            short type = in.getShort();
            in.get(body);
            new CRC32C().update(body);
            handle(from, type, ByteBuffer.wrap(body));
        }
        in.compact();
    }

    private void handle(SocketChannel from, short type, ByteBuffer body) {
        switch (type) {
            case PRODUCE -> {
                var request = new Request(from, body, new AtomicInteger(followers.size() + 1));
                followers.forEach(
                        (follower, pending) -> {
                            pending.add(request);
                            send(follower, PUSH, body);
                        });
                unflushed.add(new Write(body, () -> confirm(request)));
            }
            case PUSH -> unflushed.add(new Write(body, () -> send(from, ACK, EMPTY)));
            case ACK -> confirm(Objects.requireNonNull(followers.get(from)).remove());
            case FETCH -> consumer = from;
            default -> throw new IllegalArgumentException("unknown message type " + type);
        }
    }

    private void confirm(Request request) {
        if (request.missing().decrementAndGet() == 0) {
            send(request.producer(), ACK, EMPTY);
            send(Objects.requireNonNull(consumer), FETCH, request.body());
        }
    }

    private void flushForever(FileChannel journal) {
        var frame = ByteBuffer.allocateDirect(BUFFER_BYTES);
        var writes = new ArrayList<Write>();
        try {
            while (true) {
                writes.add(unflushed.take());
                long nextNs = System.nanoTime() + FLUSH_INTERVAL_NS;
                unflushed.drainTo(writes, MAX_WRITES_PER_FLUSH);
                frame.clear();
                writes.forEach(write -> frame.put(write.body().duplicate()));
                frame.limit(Math.ceilDiv(frame.position(), PAGE_BYTES) * PAGE_BYTES).position(0);
                if (journal.position() + frame.limit() > JOURNAL_BYTES) {
                    journal.position(0);
                }
                while (frame.hasRemaining()) {
                    journal.write(frame);
                }
                journal.force(false);
                writes.forEach(write -> write.onDurable().run());
                writes.clear();
                while (nextNs - System.nanoTime() > 0) {
                    LockSupport.parkNanos(nextNs - System.nanoTime());
                }
            }
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void send(SocketChannel to, short type, ByteBuffer body) {
        var message = ByteBuffer.allocate(HEADER_BYTES + body.remaining());
        message.putInt(Short.BYTES + body.remaining()).putShort(type).put(body.duplicate()).flip();
        synchronized (to) {
            try {
                BaselineServer.writeFully(to, message);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
