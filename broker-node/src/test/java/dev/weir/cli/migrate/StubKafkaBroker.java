// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.broker.config.HostPort;
import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/// A stub Kafka broker that leads the only partition of one topic and returns scripted Fetch
/// responses, including those that Weir never sends.
final class StubKafkaBroker implements AutoCloseable {

    private final ServerSocket server;
    private final String topic;
    private final Queue<FetchResponseData> responses;

    /// Starts the broker on a free loopback port.
    ///
    /// @param responses the Fetch responses to return, in order; the last one is repeated
    StubKafkaBroker(String topic, FetchResponseData... responses) {
        this.topic = topic;
        this.responses = new ArrayDeque<>(List.of(responses));
        try {
            server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Thread.ofVirtual().start(this::accept);
    }

    HostPort address() {
        return new HostPort("127.0.0.1", server.getLocalPort());
    }

    /// Returns a Fetch response with one partition.
    static FetchResponseData with(PartitionData partition) {
        return new FetchResponseData()
                .setResponses(
                        List.of(new FetchableTopicResponse().setPartitions(List.of(partition))));
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                var socket = server.accept();
                Thread.ofVirtual().start(() -> serve(socket));
            } catch (IOException e) {
                return; // The server socket was closed.
            }
        }
    }

    private void serve(Socket socket) {
        try (socket;
                var in = new DataInputStream(socket.getInputStream())) {
            while (true) {
                var request = ByteBuffer.wrap(in.readNBytes(in.readInt()));
                short key = request.getShort();
                short version = request.getShort();
                int correlationId = request.getInt();
                var api = KafkaApi.find(key).orElseThrow();
                socket.getOutputStream()
                        .write(
                                bytes(
                                        correlationId,
                                        api.responseHeaderVersion(version),
                                        respond(api),
                                        version));
            }
        } catch (IOException e) {
            // The client has disconnected.
        }
    }

    private synchronized ApiMessage respond(KafkaApi api) {
        return switch (api) {
            case API_VERSIONS -> versions();
            case METADATA -> metadata();
            case LIST_OFFSETS -> firstOffset();
            case FETCH -> responses.size() > 1 ? responses.remove() : responses.element();
            default -> throw new IllegalStateException("unsupported API: " + api);
        };
    }

    private static ApiVersionsResponseData versions() {
        var versions = new ApiVersionsResponseData();
        for (var api : KafkaApi.values()) {
            versions.apiKeys()
                    .add(
                            new ApiVersionsResponseData.ApiVersion()
                                    .setApiKey(api.key())
                                    .setMinVersion(api.minVersion())
                                    .setMaxVersion(api.maxVersion()));
        }
        return versions;
    }

    private static ListOffsetsResponseData firstOffset() {
        var partition = new ListOffsetsPartitionResponse().setOffset(0);
        return new ListOffsetsResponseData()
                .setTopics(
                        List.of(new ListOffsetsTopicResponse().setPartitions(List.of(partition))));
    }

    private MetadataResponseData metadata() {
        var response = new MetadataResponseData().setClusterId("stub");
        response.brokers()
                .add(
                        new MetadataResponseBroker()
                                .setNodeId(1)
                                .setHost("127.0.0.1")
                                .setPort(server.getLocalPort()));
        response.topics()
                .add(
                        new MetadataResponseTopic()
                                .setName(topic)
                                .setPartitions(
                                        List.of(new MetadataResponsePartition().setLeaderId(1))));
        return response;
    }

    private static byte[] bytes(
            int correlationId, short headerVersion, ApiMessage body, short version) {
        var header = new ResponseHeaderData().setCorrelationId(correlationId);
        var cache = new ObjectSerializationCache();
        var size = new MessageSizeAccumulator();
        header.addSize(size, cache, headerVersion);
        body.addSize(size, cache, version);
        var bytes = ByteBuffer.allocate(4 + size.totalSize()).putInt(size.totalSize());
        var accessor = new ByteBufferAccessor(bytes);
        header.write(accessor, cache, headerVersion);
        body.write(accessor, cache, version);
        return bytes.array();
    }

    @Override
    public void close() {
        try {
            server.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
