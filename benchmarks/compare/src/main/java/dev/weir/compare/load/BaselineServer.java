// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A minimal benchmark server that shows the lowest possible cost of storing and serving batches,
/// as a baseline for a Weir node.
///
/// It reads produced data from the socket directly into a mapped file whose pages are resident, and
/// acknowledges with 16 bytes. It serves fetches from the page cache with `sendfile`. There is no
/// validation, no index, and no protocol other than a length prefix.
///
/// Arguments: a file to overwrite, and the path of the file that [#PRODUCE_NEW_PAGES] creates.
/// Prints its port, then serves one connection at a time until it is stopped. The first int on a
/// connection selects the operation: [#PRODUCE], [#PRODUCE_NEW_PAGES] or [#FETCH].
public final class BaselineServer {

    public static final int PRODUCE = 1;
    public static final int FETCH = 2;

    /// Like [#PRODUCE], but into a growing file whose pages must first be allocated.
    public static final int PRODUCE_NEW_PAGES = 3;

    /// The size of an acknowledgement.
    static final int ACK_BYTES = 16;

    /// The size of the file, which is used as a ring buffer. It exceeds the CPU caches but is small
    /// enough to stay in memory.
    static final int RING_BYTES = 256 * 1024 * 1024;

    private static final int PAGE_BYTES = 4096;

    private final FileChannel file;
    private final MappedByteBuffer ring;
    private final Path newFile;
    private int position;

    private BaselineServer(FileChannel file, Path newFile) throws IOException {
        this.file = file;
        this.newFile = newFile;
        ring = file.map(FileChannel.MapMode.READ_WRITE, 0, RING_BYTES);
        for (var i = 0; i < RING_BYTES; i += PAGE_BYTES) {
            ring.put(i, (byte) (i / PAGE_BYTES));
        }
    }

    /// Runs the server with the arguments described in the class comment.
    public static void main(String[] arguments) throws IOException {
        try (var file =
                        FileChannel.open(
                                Path.of(arguments[0]),
                                StandardOpenOption.CREATE,
                                StandardOpenOption.READ,
                                StandardOpenOption.WRITE);
                var listener = ServerSocketChannel.open()) {
            var server = new BaselineServer(file, Path.of(arguments[1]));
            listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            System.out.println(((InetSocketAddress) listener.getLocalAddress()).getPort());
            while (true) {
                try (var socket = listener.accept()) {
                    server.serve(socket);
                } catch (EOFException e) {
                    // The client has finished.
                }
            }
        }
    }

    private void serve(SocketChannel socket) throws IOException {
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
        var intBuffer = ByteBuffer.allocateDirect(Integer.BYTES);
        switch (readInt(socket, intBuffer)) {
            case PRODUCE ->
                    serveProduce(socket, intBuffer, length -> ring.slice(advance(length), length));
            case PRODUCE_NEW_PAGES -> {
                try (var pages = new GrowingMappedFile(newFile)) {
                    serveProduce(socket, intBuffer, pages::next);
                }
            }
            default -> serveFetch(socket, intBuffer);
        }
    }

    /// Supplies the buffer for the next batch.
    private interface BufferSource {
        ByteBuffer next(int length) throws IOException;
    }

    private static void serveProduce(
            SocketChannel socket, ByteBuffer intBuffer, BufferSource buffers) throws IOException {
        var ack = ByteBuffer.allocateDirect(ACK_BYTES);
        while (true) {
            readFully(socket, buffers.next(readInt(socket, intBuffer)));
            writeFully(socket, ack.clear());
        }
    }

    private void serveFetch(SocketChannel socket, ByteBuffer intBuffer) throws IOException {
        while (true) {
            var length = readInt(socket, intBuffer);
            long from = advance(length);
            for (var end = from + length; from < end; ) {
                from += file.transferTo(from, end - from, socket);
            }
        }
    }

    /// Reserves the next `length` bytes of the ring and returns their position.
    private int advance(int length) {
        var at = position + length > RING_BYTES ? 0 : position;
        position = at + length;
        return at;
    }

    private static int readInt(SocketChannel socket, ByteBuffer intBuffer) throws IOException {
        readFully(socket, intBuffer.clear());
        return intBuffer.getInt(0);
    }

    /// Reads until the buffer is full.
    ///
    /// @throws EOFException if the peer has closed the connection
    static void readFully(SocketChannel socket, ByteBuffer buffer) throws IOException {
        while (buffer.hasRemaining()) {
            if (socket.read(buffer) < 0) {
                throw new EOFException();
            }
        }
    }

    /// Writes all remaining bytes of the buffer.
    static void writeFully(SocketChannel socket, ByteBuffer buffer) throws IOException {
        while (buffer.hasRemaining()) {
            socket.write(buffer);
        }
    }
}
