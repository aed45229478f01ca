// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.object;

import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.weir.testkit.Await;

import org.apache.kafka.common.protocol.ApiKeys;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/// A client for one broker, Kafka or Weir, that holds the connections and the [SymbolTable] of one
/// request sequence. Connections are named and opened on first use. Not thread-safe.
final class BrokerClient implements AutoCloseable {

    /// The only field of the placeholder for a missing response. Its value says whether the
    /// connection was closed or timed out.
    static final String CONNECTION = "connection";

    static final String CLOSED = "closed";

    private static final Duration TIMEOUT =
            Duration.ofSeconds(Long.getLong("differential.timeout.seconds", 60));
    private static final String CONTROL = "control";

    private final InetSocketAddress address;
    private final SymbolTable symbols = new SymbolTable();
    private final Map<String, Socket> sockets = new HashMap<>();
    private int nextCorrelationId;

    /// A request whose response has not been read yet.
    record InFlight(String connection, GeneratedRequest request, int correlationId) {}

    BrokerClient(InetSocketAddress address) {
        this.address = address;
    }

    InetSocketAddress address() {
        return address;
    }

    SymbolTable symbols() {
        return symbols;
    }

    InFlight send(String connection, GeneratedRequest request) {
        var sent = new InFlight(connection, request, nextCorrelationId++);
        var socket = sockets.computeIfAbsent(connection, _ -> connect());
        try {
            socket.getOutputStream()
                    .write(KafkaJsonCodec.encode(request, sent.correlationId(), symbols));
        } catch (IOException _) {
            // The broker has closed the connection, which the next read reports.
        }
        return sent;
    }

    /// Returns the response, or an object with only the field [#CONNECTION] if there is none.
    ObjectNode receive(InFlight sent) {
        var socket = sockets.get(sent.connection());
        if (socket == null) {
            return object(CONNECTION, CLOSED);
        }
        try {
            var in = new DataInputStream(socket.getInputStream());
            var frame = new byte[in.readInt()];
            in.readFully(frame);
            return KafkaJsonCodec.decode(
                    sent.request(), sent.correlationId(), ByteBuffer.wrap(frame));
        } catch (IOException e) {
            disconnect(sent.connection());
            return object(CONNECTION, e instanceof SocketTimeoutException ? "timed out" : CLOSED);
        }
    }

    /// Returns whether a response has started to arrive.
    boolean hasResponse(InFlight sent) {
        try {
            return sockets.get(sent.connection()).getInputStream().available() > 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Sends a request that is not compared, and returns its response.
    ObjectNode call(ApiKeys api, int version, ObjectNode body) {
        return receive(send(CONTROL, new GeneratedRequest(api, version, body)));
    }

    /// Polls until the condition holds.
    void await(String description, BooleanSupplier condition) {
        Await.await(description + " on " + address).atMost(TIMEOUT).until(condition::getAsBoolean);
    }

    private Socket connect() {
        try {
            var socket = new Socket(address.getAddress(), address.getPort());
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.setTcpNoDelay(true);
            return socket;
        } catch (IOException e) {
            throw new UncheckedIOException("failed to connect to " + address, e);
        }
    }

    private void disconnect(String connection) {
        try {
            sockets.remove(connection).close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        List.copyOf(sockets.keySet()).forEach(this::disconnect);
    }
}
