// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

import javax.net.ssl.SSLSocket;

/// An HTTP/2 client that writes raw frames.
final class Http2Peer implements AutoCloseable {
    static final int DATA = 0;
    static final int HEADERS = 1;
    static final int RST_STREAM = 3;
    static final int SETTINGS = 4;
    static final int PING = 6;
    static final int GOAWAY = 7;
    static final int CONTINUATION = 9;
    static final int END_STREAM = 1;
    static final int END_HEADERS = 4;

    private final SSLSocket socket;
    private final List<Frame> received = new ArrayList<>();

    /// @param payload has one character for each byte
    record Frame(int type, int streamId, String payload) {}

    /// Connects, and exchanges the preface.
    Http2Peer(TlsPeer peer, int port) throws IOException {
        this(peer.open(port, "h2"));
    }

    /// Exchanges the preface.
    Http2Peer(SSLSocket socket) throws IOException {
        this.socket = socket;
        write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        write(frame(SETTINGS, 0, 0, new byte[0]));
        var _ = await(frame -> frame.type() == SETTINGS);
    }

    /// Returns the first matching frame that the node has sent, and waits for it if necessary.
    Frame await(Predicate<Frame> wanted) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        for (int i = 0; ; i++) {
            if (i == received.size()) {
                int lengthAndType = in.readInt();
                in.skipNBytes(1);
                int streamId = in.readInt();
                var payload =
                        new String(in.readNBytes(lengthAndType >>> 8), StandardCharsets.ISO_8859_1);
                received.add(new Frame(lengthAndType & 0xff, streamId, payload));
            }
            if (wanted.test(received.get(i))) {
                return received.get(i);
            }
        }
    }

    static byte[] frame(int type, int flags, int streamId, byte[] payload) {
        return ByteBuffer.allocate(9 + payload.length)
                .putInt(payload.length << 8 | type)
                .put((byte) flags)
                .putInt(streamId)
                .put(payload)
                .array();
    }

    /// Returns the frame that starts a gRPC health check.
    static byte[] healthCheck(int streamId, int flags) {
        return headers(
                streamId,
                flags,
                List.of(
                        ":method POST",
                        ":scheme https",
                        ":path /grpc.health.v1.Health/Check",
                        ":authority localhost",
                        "content-type application/grpc",
                        "te trailers"));
    }

    /// Returns a HEADERS frame. Each field is a name, a space and a value of less than 127 bytes.
    static byte[] headers(int streamId, int flags, List<String> fields) {
        var block = new ByteArrayOutputStream();
        for (var field : fields) {
            block.write(0);
            for (var part : field.split(" ", 2)) {
                block.write(part.length());
                block.writeBytes(part.getBytes(StandardCharsets.US_ASCII));
            }
        }
        return frame(HEADERS, flags, streamId, block.toByteArray());
    }

    void write(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    /// Writes the frames of `count` steps, and waits until the node closes the connection.
    void flood(int count, java.util.function.IntFunction<byte[]> step) throws IOException {
        var frames = new ByteArrayOutputStream();
        IntStream.range(0, count).forEach(i -> frames.writeBytes(step.apply(i)));
        try {
            write(frames.toByteArray());
        } catch (IOException _) {
            // The node has closed the connection already.
        }
        TlsPeer.readToEnd(socket);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
