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

/// A program: the least that a node can do. What comes is read from the socket straight into a
/// mapped file whose pages are there, and answered with 16 bytes; what is asked for goes from the
/// file's page cache to the socket (sendfile). No checks, no index, no protocol but a length.
///
/// Arguments: a file, written over; the path of one that [#PRODUCE_NEW_PAGES] makes. Prints the
/// port, then serves one connection after the other until it is stopped. A connection's first int
/// says what it wants: [#PRODUCE], [#PRODUCE_NEW_PAGES] or [#FETCH].
public final class BaselineServer {

    public static final int PRODUCE = 1;
    public static final int FETCH = 2;

    /// As [#PRODUCE], into pages that are not there yet.
    public static final int PRODUCE_NEW_PAGES = 3;

    /// Of an acknowledgement.
    static final int ACK_BYTES = 16;

    /// The file goes round in it: larger than the CPU's caches, small enough to stay in memory.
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

    /// Serves.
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
                    // The client has what it wanted.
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

    /// Where the next batch goes.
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

    /// @return where the next `length` bytes are
    private int advance(int length) {
        var at = position + length > RING_BYTES ? 0 : position;
        position = at + length;
        return at;
    }

    private static int readInt(SocketChannel socket, ByteBuffer intBuffer) throws IOException {
        readFully(socket, intBuffer.clear());
        return intBuffer.getInt(0);
    }

    /// Fills the buffer.
    ///
    /// @throws EOFException the other side has closed
    static void readFully(SocketChannel socket, ByteBuffer buffer) throws IOException {
        while (buffer.hasRemaining()) {
            if (socket.read(buffer) < 0) {
                throw new EOFException();
            }
        }
    }

    /// Empties the buffer.
    static void writeFully(SocketChannel socket, ByteBuffer buffer) throws IOException {
        while (buffer.hasRemaining()) {
            socket.write(buffer);
        }
    }
}
