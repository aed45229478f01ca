// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.testkit.Await;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;

/// A socket that sends Kafka requests of one API to one node, and reads a response only when
/// [#receive] is called. Its receive buffer is small, so unread responses stay in the node's
/// memory.
final class RawKafkaConnection implements AutoCloseable {

    private final Socket socket = new Socket();
    private final RequestHeader header;

    RawKafkaConnection(ClusterNodeProcess node, ApiKeys api, int version) throws IOException {
        this(node.host(), node.port(), api, version);
    }

    RawKafkaConnection(String host, int port, ApiKeys api, int version) throws IOException {
        header = new RequestHeader(api, (short) version, "socket", 0);
        socket.setReceiveBufferSize(64 << 10);
        socket.setSoTimeout(Math.toIntExact(Await.TIMEOUT.toMillis()));
        socket.connect(new InetSocketAddress(host, port));
    }

    void send(ApiMessage request) throws IOException {
        var bytes =
                RequestUtils.serialize(
                        header.data(), header.headerVersion(), request, header.apiVersion());
        var frame = ByteBuffer.allocate(Integer.BYTES + bytes.remaining());
        socket.getOutputStream().write(frame.putInt(bytes.remaining()).put(bytes).array());
    }

    <T extends ApiMessage> T receive(Class<T> type) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        var bytes = new byte[in.readInt()];
        in.readFully(bytes);
        return type.cast(AbstractResponse.parseResponse(ByteBuffer.wrap(bytes), header).data());
    }

    /// Waits until a response starts to arrive or the node closes the connection. Reads one byte,
    /// so [#receive] must not follow. Only the test's own timeout limits the wait.
    void awaitResponseOrClose() throws IOException {
        socket.setSoTimeout(0);
        try {
            var _ = socket.getInputStream().read();
        } catch (SocketException _) {
            // The node has reset the connection.
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
