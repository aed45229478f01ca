// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.MethodDescriptor;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.List;

import javax.net.ssl.SSLException;

/// A gRPC client that writes raw HTTP/2 frames, so that it can leave a message incomplete. It
/// observes flow control and responds to pings, but only while one of its methods runs. Every call
/// stays open, but only the latest one can send.
///
/// Not thread-safe.
final class RawGrpcConnection {

    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int WINDOW_UPDATE = 8;
    private static final int ACK = 1;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;
    private static final int INITIAL_WINDOW_SIZE = 4;
    private static final int DEFAULT_WINDOW_BYTES = 65_535;

    /// With its header, a frame fills one TLS record.
    private static final int FRAME_BYTES = 16_000;

    private final Socket socket;
    private final DataInputStream in;
    private boolean hasSettings;
    private int initialWindowBytes = DEFAULT_WINDOW_BYTES;
    private long connectionWindowBytes = DEFAULT_WINDOW_BYTES;
    private long streamWindowBytes;
    private int streamId = -1;
    private boolean isStreamEnded;

    /// Exchanges the preface.
    RawGrpcConnection(Socket socket) throws IOException {
        this.socket = socket;
        in = new DataInputStream(socket.getInputStream());
        socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        writeFrame(SETTINGS, 0, 0, new byte[0]);
        while (!hasSettings) {
            readFrame();
        }
    }

    /// Starts a call, and sends the first `sentBytes` of a message of `announcedBytes`.
    ///
    /// @return false if the node has ended the call
    boolean startMessage(MethodDescriptor<?, ?> method, int announcedBytes, int sentBytes)
            throws IOException {
        streamId += 2;
        streamWindowBytes = initialWindowBytes;
        isStreamEnded = false;
        writeFrame(HEADERS, END_HEADERS, streamId, headers(method));
        send(ByteBuffer.allocate(5).putInt(1, announcedBytes).array());
        for (int left = sentBytes; left > 0 && !isStreamEnded; left -= FRAME_BYTES) {
            send(new byte[Math.min(left, FRAME_BYTES)]);
        }
        return !isStreamEnded;
    }

    /// Responds to pings until the node ends the latest call.
    void awaitEndOfCall() throws IOException {
        while (!isStreamEnded) {
            readFrame();
        }
    }

    /// Responds to pings until the node closes the connection.
    void awaitClose() throws IOException {
        try {
            while (!socket.isClosed()) {
                readFrame();
            }
        } catch (EOFException | SocketException | SSLException _) {
            // The node has closed or reset the connection.
        }
    }

    private void send(byte[] bytes) throws IOException {
        while (!isStreamEnded
                && (in.available() > 0
                        || bytes.length > Math.min(streamWindowBytes, connectionWindowBytes))) {
            readFrame();
        }
        if (!isStreamEnded) {
            streamWindowBytes -= bytes.length;
            connectionWindowBytes -= bytes.length;
            writeFrame(DATA, 0, streamId, bytes);
        }
    }

    private void readFrame() throws IOException {
        int lengthAndType = in.readInt();
        int flags = in.readUnsignedByte();
        int stream = in.readInt();
        var payload = new byte[lengthAndType >>> 8];
        in.readFully(payload);
        var fields = ByteBuffer.wrap(payload);
        switch (lengthAndType & 0xff) {
            case SETTINGS -> {
                if ((flags & ACK) == 0) {
                    applySettings(fields);
                }
            }
            case PING -> {
                if ((flags & ACK) == 0) {
                    writeFrame(PING, ACK, 0, payload);
                }
            }
            case WINDOW_UPDATE -> {
                if (stream == 0) {
                    connectionWindowBytes += fields.getInt();
                } else if (stream == streamId) {
                    streamWindowBytes += fields.getInt();
                }
            }
            case RST_STREAM -> isStreamEnded |= stream == streamId;
            case HEADERS -> isStreamEnded |= stream == streamId && (flags & END_STREAM) != 0;
            default -> {}
        }
    }

    private void applySettings(ByteBuffer settings) throws IOException {
        while (settings.hasRemaining()) {
            int id = settings.getShort();
            int value = settings.getInt();
            if (id == INITIAL_WINDOW_SIZE) {
                streamWindowBytes += value - initialWindowBytes;
                initialWindowBytes = value;
            }
        }
        hasSettings = true;
        writeFrame(SETTINGS, ACK, 0, new byte[0]);
    }

    /// Returns the request headers as HPACK literals.
    private static byte[] headers(MethodDescriptor<?, ?> method) {
        var block = new ByteArrayOutputStream();
        for (var field :
                List.of(
                        ":method POST",
                        ":scheme https",
                        ":path /" + method.getFullMethodName(),
                        ":authority localhost",
                        "content-type application/grpc",
                        "te trailers")) {
            block.write(0);
            for (var part : field.split(" ", 2)) {
                block.write(part.length());
                block.writeBytes(part.getBytes(US_ASCII));
            }
        }
        return block.toByteArray();
    }

    private void writeFrame(int type, int flags, int stream, byte[] payload) throws IOException {
        var frame = ByteBuffer.allocate(9 + payload.length).putInt(payload.length << 8 | type);
        socket.getOutputStream().write(frame.put((byte) flags).putInt(stream).put(payload).array());
    }
}
