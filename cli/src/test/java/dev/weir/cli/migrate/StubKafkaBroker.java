// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.address.HostPort;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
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
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.RequestHeader;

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
import java.util.function.Supplier;

import javax.net.ServerSocketFactory;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;

/// A stub Kafka broker that leads the only partition of one topic and returns scripted Fetch
/// responses, including those that Weir never sends.
final class StubKafkaBroker implements AutoCloseable {

    private final ServerSocket server;
    private final String topic;
    private final Queue<FetchResponseData> responses;

    /// Creates the SASL server for a connection.
    volatile Supplier<SaslServer> logins = () -> null;

    /// The port that metadata responses advertise.
    volatile int advertisedPort;

    /// Starts the broker on a free loopback port.
    ///
    /// @param responses the Fetch responses to return, in order; the last one is repeated
    StubKafkaBroker(String topic, FetchResponseData... responses) {
        this(listen(ServerSocketFactory.getDefault()), topic, responses);
    }

    /// Starts the broker on `server`, which may use TLS.
    StubKafkaBroker(ServerSocket server, String topic, FetchResponseData... responses) {
        this.server = server;
        this.topic = topic;
        this.responses = new ArrayDeque<>(List.of(responses));
        advertisedPort = server.getLocalPort();
        Thread.ofVirtual().start(this::accept);
    }

    static ServerSocket listen(ServerSocketFactory factory) {
        try {
            return factory.createServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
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
            socket.setTcpNoDelay(true);
            var login = logins.get();
            while (true) {
                var request = ByteBuffer.wrap(in.readNBytes(in.readInt()));
                var header = RequestHeader.parse(request);
                short version = header.apiVersion();
                var response =
                        header.apiKey() == ApiKeys.SASL_AUTHENTICATE
                                ? authenticate(
                                        login,
                                        new SaslAuthenticateRequestData(
                                                new ByteBufferAccessor(request), version))
                                : respond(header.apiKey());
                socket.getOutputStream()
                        .write(
                                bytes(
                                        header.correlationId(),
                                        header.apiKey().responseHeaderVersion(version),
                                        response,
                                        version));
            }
        } catch (IOException e) {
            // The client has disconnected.
        }
    }

    private static ApiMessage authenticate(SaslServer login, SaslAuthenticateRequestData request) {
        var response = new SaslAuthenticateResponseData();
        try {
            return response.setAuthBytes(login.evaluateResponse(request.authBytes()));
        } catch (SaslException e) {
            return response.setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
                    .setErrorMessage("invalid credentials");
        }
    }

    private synchronized ApiMessage respond(ApiKeys api) {
        return switch (api) {
            case API_VERSIONS -> versions();
            case SASL_HANDSHAKE -> new SaslHandshakeResponseData();
            case DESCRIBE_CONFIGS -> configs();
            case METADATA -> metadata();
            case LIST_OFFSETS -> firstOffset();
            case FETCH -> responses.size() > 1 ? responses.remove() : responses.element();
            default -> throw new IllegalStateException("unsupported API: " + api);
        };
    }

    private static ApiVersionsResponseData versions() {
        var versions = new ApiVersionsResponseData();
        for (var api : ApiKeys.clientApis()) {
            versions.apiKeys()
                    .add(
                            new ApiVersionsResponseData.ApiVersion()
                                    .setApiKey(api.id)
                                    .setMinVersion(api.oldestVersion())
                                    .setMaxVersion(api.latestVersion()));
        }
        return versions;
    }

    private static ListOffsetsResponseData firstOffset() {
        var partition = new ListOffsetsPartitionResponse().setOffset(0);
        return new ListOffsetsResponseData()
                .setTopics(
                        List.of(new ListOffsetsTopicResponse().setPartitions(List.of(partition))));
    }

    /// Returns the retention as Kafka reports it with `log.retention.hours=-1`.
    private DescribeConfigsResponseData configs() {
        var retention =
                new DescribeConfigsResourceResult()
                        .setName("retention.ms")
                        .setValue("-1")
                        .setConfigSource(ConfigSource.DEFAULT_CONFIG.id());
        var result =
                new DescribeConfigsResult()
                        .setResourceType(ConfigResource.Type.TOPIC.id())
                        .setResourceName(topic)
                        .setConfigs(List.of(retention));
        return new DescribeConfigsResponseData().setResults(List.of(result));
    }

    private MetadataResponseData metadata() {
        var response = new MetadataResponseData().setClusterId("stub");
        response.brokers()
                .add(
                        new MetadataResponseBroker()
                                .setNodeId(1)
                                .setHost("127.0.0.1")
                                .setPort(advertisedPort));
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
