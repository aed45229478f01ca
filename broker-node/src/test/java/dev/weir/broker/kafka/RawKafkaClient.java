// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/// A minimal Kafka protocol client on a plain socket, for sending requests and bytes that a real
/// client would not send.
public final class RawKafkaClient implements AutoCloseable {

    private static final int TIMEOUT_MS = 20_000;

    private final Socket socket;
    private int nextCorrelationId;

    RawKafkaClient(int port) {
        this(port, InetAddress.getLoopbackAddress());
    }

    /// Connects from the local address `from`.
    public RawKafkaClient(int port, InetAddress from) {
        try {
            socket = new Socket("127.0.0.1", port, from, 0);
            socket.setSoTimeout(TIMEOUT_MS);
            socket.setTcpNoDelay(true);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Uses a socket that is already connected, for example with TLS.
    public RawKafkaClient(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(TIMEOUT_MS);
        socket.setTcpNoDelay(true);
    }

    /// The bytes of a response, without the length prefix.
    public record Response(ByteBuffer bytes) {

        int correlationId() {
            return bytes.getInt(0);
        }

        /// Parses the response into `message`, which must be an empty message of the right type.
        public <T extends ApiMessage> T as(T message, KafkaApi api, int version) {
            var accessor = new ByteBufferAccessor(bytes.duplicate());
            var _ = new ResponseHeaderData(accessor, api.responseHeaderVersion(version));
            message.read(accessor, (short) version);
            if (accessor.remaining() > 0) {
                throw new IllegalStateException(
                        accessor.remaining() + " unexpected bytes after the response");
            }
            return message;
        }
    }

    /// Returns a request frame, including its length prefix.
    public static byte[] frame(KafkaApi api, int version, int correlationId, ApiMessage body) {
        var header =
                new RequestHeaderData()
                        .setRequestApiKey(api.key())
                        .setRequestApiVersion((short) version)
                        .setCorrelationId(correlationId)
                        .setClientId("raw");
        var cache = new ObjectSerializationCache();
        short headerVersion = api.requestHeaderVersion(version);
        int size = header.size(cache, headerVersion) + body.size(cache, (short) version);
        var bytes = ByteBuffer.allocate(4 + size).putInt(size);
        var accessor = new ByteBufferAccessor(bytes);
        header.write(accessor, cache, headerVersion);
        body.write(accessor, cache, (short) version);
        return bytes.array();
    }

    /// Sends a request and returns its correlation id. The ids count up from 0.
    public int send(KafkaApi api, int version, ApiMessage body) {
        sendBytes(frame(api, version, nextCorrelationId, body));
        return nextCorrelationId++;
    }

    /// Sends requests with one write. Their responses must fit the socket's buffers.
    public void sendAll(KafkaApi api, int version, List<? extends ApiMessage> bodies) {
        var frames = new ByteArrayOutputStream();
        bodies.forEach(body -> frames.writeBytes(frame(api, version, nextCorrelationId++, body)));
        sendBytes(frames.toByteArray());
    }

    void sendBytes(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Reads the next response.
    ///
    /// @throws UncheckedIOException if the node closed the connection or the read timed out
    public Response receive() {
        try {
            var in = new DataInputStream(socket.getInputStream());
            var bytes = new byte[in.readInt()];
            in.readFully(bytes);
            return new Response(ByteBuffer.wrap(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Sends a request, waits for its response, and parses the response into `empty`.
    public <T extends ApiMessage> T call(KafkaApi api, int version, ApiMessage body, T empty) {
        int id = send(api, version, body);
        var response = receive();
        if (response.correlationId() != id) {
            throw new IllegalStateException(
                    "expected correlation id " + id + ", but received " + response.correlationId());
        }
        return response.as(empty, api, version);
    }

    /// Sends all requests before it reads their responses, which must fit the socket's buffers.
    public <T extends ApiMessage> List<T> callAll(
            KafkaApi api, int version, List<? extends ApiMessage> bodies, Supplier<T> empty) {
        for (ApiMessage body : bodies) {
            send(api, version, body);
        }
        var responses = new ArrayList<T>();
        while (responses.size() < bodies.size()) {
            responses.add(receive().as(empty.get(), api, version));
        }
        return responses;
    }

    /// Reads responses until the one with `correlationId` arrives. If nothing arrives for 500 ms,
    /// shuts down the output, so that a node that is waiting for the rest of a request must close
    /// the connection.
    ///
    /// @return true if the response arrived or the node closed the connection; false if the
    ///   responses were out of order or the read timed out
    boolean readUntil(int correlationId) {
        int before = -1;
        try {
            socket.setSoTimeout(500);
            while (true) {
                int id;
                try {
                    id = receive().correlationId();
                } catch (UncheckedIOException e) {
                    if (!(e.getCause() instanceof SocketTimeoutException)
                            || socket.isOutputShutdown()) {
                        return !(e.getCause() instanceof SocketTimeoutException);
                    }
                    socket.setSoTimeout(TIMEOUT_MS);
                    socket.shutdownOutput();
                    continue;
                }
                if (id == correlationId) {
                    return true;
                }
                if (id <= before) {
                    return false;
                }
                before = id;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns whether the node closes the connection without sending any more bytes.
    boolean isClosed() {
        try {
            return socket.getInputStream().read() < 0;
        } catch (SocketTimeoutException _) {
            return false;
        } catch (IOException _) {
            return true;
        }
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
