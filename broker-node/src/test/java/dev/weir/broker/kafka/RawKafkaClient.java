// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;

/// A connection that says what no real client would, as bytes.
final class RawKafkaClient implements AutoCloseable {

    private static final int TIMEOUT_MS = 20_000;

    private final Socket socket;
    private int nextCorrelationId;

    RawKafkaClient(int port) {
        try {
            socket = new Socket("127.0.0.1", port);
            socket.setSoTimeout(TIMEOUT_MS);
            socket.setTcpNoDelay(true);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// An answer's bytes, behind the length.
    record Response(ByteBuffer bytes) {

        int correlationId() {
            return bytes.getInt(0);
        }

        /// Reads it into an empty message of its kind.
        <T extends ApiMessage> T as(T message, KafkaApi api, int version) {
            var accessor = new ByteBufferAccessor(bytes.duplicate());
            var _ = new ResponseHeaderData(accessor, api.responseHeaderVersion(version));
            message.read(accessor, (short) version);
            if (accessor.remaining() > 0) {
                throw new IllegalStateException(accessor.remaining() + " bytes too many");
            }
            return message;
        }
    }

    /// A request with its length. Its number is that of the requests before it.
    static byte[] frame(KafkaApi api, int version, int correlationId, ApiMessage body) {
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

    /// Sends a request and gives its number.
    int send(KafkaApi api, int version, ApiMessage body) {
        sendBytes(frame(api, version, nextCorrelationId, body));
        return nextCorrelationId++;
    }

    void sendBytes(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// The next answer.
    ///
    /// @throws UncheckedIOException if the node closed the connection
    Response receive() {
        try {
            var in = new DataInputStream(socket.getInputStream());
            var bytes = new byte[in.readInt()];
            in.readFully(bytes);
            return new Response(ByteBuffer.wrap(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Asks and waits for the answer.
    <T extends ApiMessage> T call(KafkaApi api, int version, ApiMessage body, T empty) {
        int id = send(api, version, body);
        var response = receive();
        if (response.correlationId() != id) {
            throw new IllegalStateException("answer " + response.correlationId() + " to " + id);
        }
        return response.as(empty, api, version);
    }

    /// Reads answers in order.
    ///
    /// @return whether the answer with this number came, or the node ended the connection; it must
    ///   do so where the client has said all, in the middle of a request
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

    /// Whether the node closes the connection, and says nothing before.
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
