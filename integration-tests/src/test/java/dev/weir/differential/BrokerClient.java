// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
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
import java.util.function.Predicate;
import java.util.function.Supplier;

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
    private final Map<Integer, InetSocketAddress> nodes = new HashMap<>();
    private final Map<String, InetSocketAddress> routes = new HashMap<>();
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

    /// Looks up the other nodes of the broker's cluster, and returns the number of all nodes.
    int discoverNodes() {
        for (var node : call(ApiKeys.METADATA, 12, object("topics", list())).path("brokers")) {
            nodes.put(
                    node.path("node_id").asInt(),
                    new InetSocketAddress(node.path("host").asText(), node.path("port").asInt()));
        }
        return nodes.size();
    }

    /// Returns whether the broker or a discovered node listens on this port.
    boolean hasPort(int port) {
        return port == address.getPort()
                || nodes.values().stream().anyMatch(node -> node.getPort() == port);
    }

    /// Returns the name of the connection to a discovered node.
    String connectionTo(int node) {
        assertThat(nodes).containsKey(node);
        var connection = "node" + node;
        routes.put(connection, nodes.get(node));
        return connection;
    }

    InFlight send(String connection, GeneratedRequest request) {
        var sent = new InFlight(connection, request, nextCorrelationId++);
        var socket =
                sockets.computeIfAbsent(
                        connection, _ -> connect(routes.getOrDefault(connection, address)));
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

    /// Like [#call(ApiKeys, int, ObjectNode)], for a discovered node.
    ObjectNode call(int node, ApiKeys api, int version, ObjectNode body) {
        return receive(send(connectionTo(node), new GeneratedRequest(api, version, body)));
    }

    /// Repeats a call until its response satisfies the condition, and returns that response.
    ObjectNode poll(String description, Supplier<ObjectNode> call, Predicate<JsonNode> condition) {
        return Await.await(description + " on " + address)
                .atMost(TIMEOUT)
                .until(call::get, condition);
    }

    /// Polls until the condition holds.
    void await(String description, BooleanSupplier condition) {
        Await.await(description + " on " + address).atMost(TIMEOUT).until(condition::getAsBoolean);
    }

    private static Socket connect(InetSocketAddress address) {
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

    /// Closes all connections. The next requests open new ones.
    void disconnectAll() {
        List.copyOf(sockets.keySet()).forEach(this::disconnect);
    }

    @Override
    public void close() {
        disconnectAll();
    }
}
